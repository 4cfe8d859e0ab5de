package io.lumeo.alerts.metrics;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The metrics that Lumeo exposes, each with its type, labels and help text. Names must stay
/// stable: others' dashboards and rules use them.
public enum Metric {
  HOST_UP("host", "1 if the host responded to the last poll."),
  SCRAPE_DURATION_SECONDS("host", "Duration of the last poll of the host."),
  INVENTORY_AGE_SECONDS("host", "Time since the host's pools and volumes were last read."),
  SCRAPE_AGE_SECONDS("", "Age of the values on this page, which are collected in the background."),
  AUDIT_LOG_BROKEN("", "1 if the audit log fails verification or cannot be written."),
  COMPONENT_FAILED("component", "1 for each component of the server that has failed or is stuck."),
  UNFINISHED_PLANS("host", "Number of interrupted changes."),
  PROBLEM("host code object", "A problem found by a health check: 1 if minor, otherwise 2."),
  VG_SIZE_BYTES("host vg", "Capacity of the volume group."),
  VG_FREE_BYTES("host vg", "Free space of the volume group: neither used nor reserved."),
  VG_MISSING_PVS("host vg", "Number of missing devices in the volume group."),
  VG_EXTENSION_STEP_BYTES(
      "host vg",
      "Free space needed for the largest upcoming extension in the volume group, including"
          + " the headroom that must stay free."),
  THIN_POOL_INFO(Type.INFO, "host vg pool uuid kind", "The pool's identity."),
  THIN_POOL_DATA_SIZE_BYTES("host vg pool", "Current data size of the pool, without replicas."),
  THIN_POOL_DATA_USED_BYTES("host vg pool", "Used space: it holds data. Without replicas."),
  THIN_POOL_DATA_RESERVED_BYTES(
      "host vg pool",
      "Reserved space: set aside for thick volumes and still empty. Without replicas."),
  THIN_POOL_DATA_ALLOCATED_BYTES(
      "host vg pool", "Used plus reserved space. The rest of the capacity is free."),
  THIN_POOL_METADATA_SIZE_BYTES("host vg pool", "Size of the pool's metadata."),
  THIN_POOL_METADATA_USED_BYTES("host vg pool", "The pool's metadata in use."),
  THIN_POOL_DATA_CAPACITY_BYTES(
      "host vg pool",
      "Capacity: the data that the pool can hold, counting the disk under it and its own growth. Without replicas."),
  THIN_POOL_METADATA_CAPACITY_BYTES(
      "host vg pool",
      "Metadata that the pool can hold, counting the disk under it and its own growth."),
  THIN_POOL_DISK_USED_RATIO(
      "host vg pool",
      "How full the disk under the pool's files is, relative to their size if that is smaller."),
  THIN_POOL_IO_ERRORS_TOTAL(
      Type.COUNTER,
      "host vg pool op",
      "Failed reads, writes and flushes of the disk under a Lumeo pool, since they were cleared."),
  THIN_POOL_METADATA_NEEDED_BYTES(
      "host vg pool", "Projected metadata usage when the pool's data is full at its current size."),
  THIN_POOL_CHUNK_SIZE_BYTES("host vg pool", "Allocation unit of the pool."),
  THIN_POOL_VIRTUAL_BYTES(
      "host vg pool scope",
      "Provisioned space: the total size of the pool's volumes. Scope 'all' includes snapshots."),
  THIN_POOL_STATE("host vg pool state", "1 for the state the pool is in, 0 for the others."),
  THIN_POOL_AUTOEXTEND_MISCONFIGURED(
      "host vg pool",
      "1 if the pool should auto-extend but is not configured or monitored for it."),
  THIN_POOL_EXTENSION_OVER_LIMIT(
      "host vg pool",
      "1 if the pool's next auto-extension would exceed the limits of its growth rule."),
  THIN_POOL_TIME_TO_FULL_SECONDS(
      Type.SUMMARY,
      "host vg pool resource",
      "Forecast time until the pool is full, by quantile; +Inf for never."),
  THIN_POOL_BURN_TIME_TO_FULL_SECONDS(
      "host vg pool", "Time until the pool is full at the current rate; +Inf for never."),
  LV_INFO(
      Type.INFO, "host vg pool lv uuid kind origin", "Identifies the volume through its labels."),
  LV_SIZE_BYTES("host vg pool lv", "Size of the volume."),
  LV_MAPPED_BYTES(
      "host vg pool lv",
      "Used space of a thin or cluster volume, including shared blocks. Without replicas."),
  LV_BACKUP_TIMESTAMP_SECONDS(
      "host vg pool lv",
      "Time of the snapshot in the volume's last good backup; 0 if it has none."),
  SNAPSHOT_CREATED_TIMESTAMP_SECONDS("host vg pool lv", "Creation time of the snapshot."),
  SNAPSHOT_COW_USED_RATIO(
      "host vg pool lv", "Used fraction of a classic snapshot's copy-on-write space, 0 to 1."),
  SNAPSHOT_COW_TIME_TO_FULL_SECONDS(
      Type.SUMMARY,
      "host vg pool lv",
      "Forecast time until a classic snapshot's copy-on-write store is full, by quantile;"
          + " +Inf for never."),
  SNAPSHOT_COW_BURN_TIME_TO_FULL_SECONDS(
      "host vg pool lv",
      "Time until the snapshot store is full at the current rate; +Inf for never."),
  SNAPSHOT_INVALID("host vg pool lv", "1 if the snapshot overflowed and is lost."),
  FILESYSTEM_SIZE_BYTES("host vg pool lv mountpoint", "Size of a mounted file system on a volume."),
  FILESYSTEM_AVAIL_BYTES(
      "host vg pool lv mountpoint", "Free space of a mounted file system on a volume."),
  FILESYSTEM_TIME_TO_FULL_SECONDS(
      Type.SUMMARY,
      "host vg pool lv mountpoint",
      "Forecast time until the file system is full, by quantile; +Inf for never."),
  FILESYSTEM_BURN_TIME_TO_FULL_SECONDS(
      "host vg pool lv mountpoint",
      "Time until the file system is full at the current rate; +Inf for never."),
  VOLUME_IOPS("host vg pool lv", "Operations per second on the volume between the last two polls."),
  VOLUME_READ_IOPS("host vg pool lv", "Reads per second on the volume between the last two polls."),
  VOLUME_WRITE_IOPS(
      "host vg pool lv", "Writes per second on the volume between the last two polls."),
  VOLUME_READ_BYTES_PER_SECOND(
      "host vg pool lv", "Read bandwidth of the volume between the last two polls."),
  VOLUME_WRITE_BYTES_PER_SECOND(
      "host vg pool lv", "Write bandwidth of the volume between the last two polls."),
  VOLUME_IOPS_DROP_RATIO(
      "host vg pool lv", "Drop in IOPS of a busy volume relative to its baseline, 0 to 1."),
  VOLUME_LATENCY_SECONDS(
      "host vg pool lv",
      "Mean latency of the volume between the last two polls, or the wait of a request that"
          + " hangs."),
  POLICY_LAST_SUCCESS_TIMESTAMP_SECONDS(
      "host policy", "Time of the policy's last fully successful run."),
  POLICY_OVERDUE(
      "host policy",
      "1 if the last successful run is older than 1.5 schedule intervals plus the grace period."),
  POLICY_VOLUMES("policy", "Volumes that the policy selects, on all hosts together."),
  GROWTH_RULE_OBJECTS("rule", "Pools and volumes that the growth rule selects, across all hosts."),
  POLICY_FAILED("host policy", "1 if the policy's last run failed fully or partly."),
  POLICY_SNAPSHOTS("host policy", "Snapshots that the policy keeps."),
  SNAPSHOTS_LEFT_BEHIND(
      "host policy",
      "Number of snapshots whose policy is no longer configured, excluding held snapshots."),
  POLICY_RUNS_TOTAL(Type.COUNTER, "host policy result", "Runs of the policy."),
  CLEANUP_FAILED("host policy", "1 if expired snapshots could not be removed."),
  VERIFY_LAST_SUCCESS_TIMESTAMP_SECONDS(
      "host policy",
      "Time of the policy's last snapshot verification, or the policy's start time if"
          + " nothing has been verified yet."),
  VERIFICATION_FAILED(
      "host policy", "1 if the last verification failed; unverifiable snapshots do not count."),
  COPIED_UP_TO_TIMESTAMP_SECONDS(
      "host policy target",
      "Time up to which the policy's snapshots are replicated to the target, or the start"
          + " time of replication if nothing has been copied yet."),
  COPY_FAILED(
      "host policy target",
      "1 as long as a snapshot of the policy cannot be copied to the target."),
  RECEIVED_UP_TO_TIMESTAMP_SECONDS(
      "host sender replica",
      "Time of the newest snapshot of the volume that the sender has added."),
  BACKED_UP_TO_TIMESTAMP_SECONDS(
      "host policy target",
      "The oldest of the last good backups of the policy's volumes; a volume without one counts from when it was first due."),
  BACKUP_FAILED(
      "host policy target", "1 as long as a backup, verification, prune or drill cannot run."),
  BACKUP_VERIFICATION_FAILED(
      "host policy target", "1 if the last verification, prune or drill found a damaged backup."),
  BACKUP_OTHER_WRITER(
      "host policy target",
      "1 if another installation has backups of the policy's volumes in its repository."),
  BACKUP_HOLDS_POOL_USED_RATIO(
      "host policy target",
      "Used share of the fullest pool with expired snapshots that are held for the backups; otherwise 0."),
  EXTENSION_FAILED("host target", "1 if the last extension of the target failed."),
  OPERATIONS_TOTAL(Type.COUNTER, "op result", "Operations on storage."),
  OPERATION_DURATION_SECONDS(Type.HISTOGRAM, "op", "How long operations on storage took."),
  TRIM_RECLAIMED_BYTES_TOTAL(
      Type.COUNTER, "host", "Space that trims unmapped, including what snapshots still hold."),
  ALERTS_SENT_TOTAL(Type.COUNTER, "channel result", "Attempts to deliver a message."),
  ALERT_CHANNEL_FAILING("channel", "1 if the last attempt on the channel failed."),
  BUILD_INFO(Type.INFO, "version", "The running version of Lumeo.");

  /// The Prometheus metric type.
  public enum Type {
    GAUGE,
    COUNTER,
    /// Values by the label `quantile`.
    SUMMARY,
    /// Counts by the label `le`. Its observations are named with `_bucket` and `_sum`.
    HISTOGRAM,
    /// Always 1: what matters is in the labels.
    INFO
  }

  private final String id = "lumeo_" + name().toLowerCase(Locale.ROOT);
  private final Type type;
  private final String labels;
  private final String help;

  Metric(String labels, String help) {
    this(Type.GAUGE, labels, help);
  }

  Metric(Type type, String labels, String help) {
    this.type = type;
    this.labels = labels;
    this.help = help;
  }

  /// Its name in Prometheus: `lumeo_host_up`.
  public String id() {
    return id;
  }

  public Type type() {
    return type;
  }

  /// The labels of its series.
  public List<String> labels() {
    return labels.isEmpty() ? List.of() : List.of(labels.split(" "));
  }

  /// The metric's description, in one sentence.
  public String help() {
    return help;
  }

  /// Creates a sample of this metric.
  public MetricSample of(Map<String, String> series, double value) {
    return MetricSample.of(id, series, value);
  }

  /// A sample of a flag: 1 or 0.
  public MetricSample of(Map<String, String> series, boolean isSet) {
    return of(series, isSet ? 1 : 0);
  }
}
