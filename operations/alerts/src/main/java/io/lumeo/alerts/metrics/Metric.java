package io.lumeo.alerts.metrics;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The metrics that Lumeo exposes, each with its type, labels and help text. Names must stay
/// stable: others' dashboards and rules use them.
public enum Metric {
  HOST_UP("host", "1 if the host answered the last time it was asked."),
  SCRAPE_DURATION_SECONDS("host", "How long the last look at a host took."),
  INVENTORY_AGE_SECONDS("host", "How old what is known of a host is."),
  SCRAPE_AGE_SECONDS("", "How old the values on this page are: they are collected beforehand."),
  RECORD_BROKEN("", "1 if the record of what was done is not as it was written, or cannot be."),
  UNFINISHED_PLANS("host", "Changes that were begun and not ended."),
  TROUBLE("host code object", "What a check has found: 1 for a mild case, else 2."),
  VG_SIZE_BYTES("host vg", "Size of the volume group."),
  VG_FREE_BYTES("host vg", "What the volume group has not given out."),
  VG_MISSING_PVS("host vg", "Devices of the group that are not there."),
  VG_EXTENSION_STEP_BYTES(
      "host vg",
      "What must be free for the largest extension that comes next in the group, with the reserve that it leaves."),
  THIN_POOL_INFO(Type.INFO, "host vg pool uuid kind", "The pool's identity."),
  THIN_POOL_DATA_SIZE_BYTES("host vg pool", "Size of the pool's data."),
  THIN_POOL_DATA_USED_BYTES("host vg pool", "The pool's data in use."),
  THIN_POOL_METADATA_SIZE_BYTES("host vg pool", "Size of the pool's metadata."),
  THIN_POOL_METADATA_USED_BYTES("host vg pool", "The pool's metadata in use."),
  THIN_POOL_METADATA_NEEDED_BYTES(
      "host vg pool",
      "What the pool's metadata take when its data are full, unless they are extended."),
  THIN_POOL_CHUNK_SIZE_BYTES("host vg pool", "The unit that the pool gives out."),
  THIN_POOL_VIRTUAL_BYTES(
      "host vg pool scope",
      "Sum of the sizes of the pool's volumes, with snapshots (all) or without."),
  THIN_POOL_STATE("host vg pool state", "1 for the state the pool is in, 0 for the others."),
  THIN_POOL_AUTOEXTEND_MISCONFIGURED(
      "host vg pool",
      "1 if the pool is to extend itself and will not: nothing told it to, or nothing watches."),
  THIN_POOL_EXTENSION_OVER_LIMIT(
      "host vg pool", "1 if the pool's own next extension passes the limits of its growth rule."),
  THIN_POOL_TIME_TO_FULL_SECONDS(
      Type.SUMMARY,
      "host vg pool resource",
      "When the pool will be full by its growth, by probability; +Inf for never."),
  THIN_POOL_BURN_TIME_TO_FULL_SECONDS(
      "host vg pool",
      "When the pool will be full at the rate of the last minutes; +Inf for never."),
  LV_INFO(Type.INFO, "host vg pool lv uuid kind origin", "The volume's identity."),
  LV_SIZE_BYTES("host vg pool lv", "Size of the volume."),
  LV_MAPPED_BYTES("host vg pool lv", "What a thin volume holds, shared or not."),
  SNAPSHOT_CREATED_TIMESTAMP_SECONDS("host vg pool lv", "When the snapshot was made."),
  SNAPSHOT_COW_USED_RATIO(
      "host vg pool lv", "The used share of a classic snapshot's store, 0 to 1."),
  SNAPSHOT_COW_TIME_TO_FULL_SECONDS(
      Type.SUMMARY,
      "host vg pool lv",
      "When a classic snapshot's store will be full by its growth, by probability; +Inf for never."),
  SNAPSHOT_COW_BURN_TIME_TO_FULL_SECONDS(
      "host vg pool lv",
      "When the store will be full at the rate of the last minutes; +Inf for never."),
  SNAPSHOT_INVALID("host vg pool lv", "1 if the snapshot overflowed and is lost."),
  FILESYSTEM_SIZE_BYTES("host vg pool lv mountpoint", "Size of a mounted file system on a volume."),
  FILESYSTEM_AVAIL_BYTES(
      "host vg pool lv mountpoint", "Free space of a mounted file system on a volume."),
  FILESYSTEM_TIME_TO_FULL_SECONDS(
      Type.SUMMARY,
      "host vg pool lv mountpoint",
      "When the file system will be full by its growth, by probability; +Inf for never."),
  FILESYSTEM_BURN_TIME_TO_FULL_SECONDS(
      "host vg pool lv mountpoint",
      "When the file system will be full at the rate of the last minutes; +Inf for never."),
  VOLUME_IOPS("host vg pool lv", "Operations per second on the volume."),
  VOLUME_READ_IOPS("host vg pool lv", "Reads per second on the volume."),
  VOLUME_WRITE_IOPS("host vg pool lv", "Writes per second on the volume."),
  VOLUME_READ_BYTES_PER_SECOND("host vg pool lv", "Read bandwidth of the volume."),
  VOLUME_WRITE_BYTES_PER_SECOND("host vg pool lv", "Write bandwidth of the volume."),
  VOLUME_IOPS_DROP_RATIO(
      "host vg pool lv",
      "The share of its usual operations that a volume in demand does not do, 0 to 1."),
  VOLUME_LATENCY_SECONDS("host vg pool lv", "Mean time of an operation on the volume."),
  POLICY_LAST_SUCCESS_TIMESTAMP_SECONDS("host policy", "When the policy last did all it is for."),
  POLICY_OVERDUE("host policy", "1 if that is more than one and a half periods and the grace ago."),
  POLICY_VOLUMES("policy", "Volumes that the policy selects, on all hosts together."),
  GROWTH_RULE_OBJECTS(
      "rule", "Pools and volumes that the growth rule lets grow, on all hosts together."),
  POLICY_FAILED("host policy", "1 if the policy's last run did not do all it was for."),
  POLICY_SNAPSHOTS("host policy", "Snapshots that the policy keeps."),
  SNAPSHOTS_LEFT_BEHIND(
      "host policy", "Snapshots of a policy that the configuration no longer has, held by nobody."),
  POLICY_RUNS_TOTAL(Type.COUNTER, "host policy result", "Runs of the policy."),
  CLEANUP_FAILED("host policy", "1 if expired snapshots could not be removed."),
  VERIFY_LAST_SUCCESS_TIMESTAMP_SECONDS(
      "host policy", "When a snapshot of the policy was last verified, or the policy began."),
  VERIFICATION_FAILED(
      "host policy", "1 if the last verification failed; what is not verifiable is no failure."),
  COPIED_UP_TO_TIMESTAMP_SECONDS(
      "host policy target",
      "Up to when the policy's snapshots are on the target too, or copying began."),
  COPY_FAILED(
      "host policy target",
      "1 as long as a snapshot of the policy cannot be copied to the target."),
  EXTENSION_FAILED("host target", "1 if the last extension of the target failed."),
  OPERATIONS_TOTAL(Type.COUNTER, "op result", "Operations on storage."),
  OPERATION_DURATION_SECONDS(Type.HISTOGRAM, "op", "How long operations on storage took."),
  TRIM_RECLAIMED_BYTES_TOTAL(Type.COUNTER, "host", "What trims gave back to their pools."),
  ALERTS_SENT_TOTAL(Type.COUNTER, "channel result", "Attempts to deliver a message."),
  ALERT_CHANNEL_FAILING("channel", "1 if the last attempt on the channel failed."),
  BUILD_INFO(Type.INFO, "version", "The version of Lumeo that runs.");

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

  /// The labels that its series carry.
  public List<String> labels() {
    return labels.isEmpty() ? List.of() : List.of(labels.split(" "));
  }

  /// One sentence.
  public String help() {
    return help;
  }

  /// A sample of it.
  public Observation of(Map<String, String> series, double value) {
    return Observation.of(id, series, value);
  }

  /// A sample of a flag: 1 or 0.
  public Observation of(Map<String, String> series, boolean isSet) {
    return of(series, isSet ? 1 : 0);
  }
}
