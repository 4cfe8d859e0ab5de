package io.lumeo.alerts;

import static io.lumeo.alerts.Quantity.COUNT;
import static io.lumeo.alerts.Quantity.FLAG;
import static io.lumeo.alerts.Quantity.SECONDS;
import static io.lumeo.alerts.Rule.Direction.ABOVE;
import static io.lumeo.alerts.Rule.Direction.BELOW;
import static io.lumeo.alerts.Severity.CRITICAL;
import static io.lumeo.alerts.Severity.WARNING;

import io.lumeo.alerts.Measure.Absent;
import io.lumeo.alerts.Measure.Age;
import io.lumeo.alerts.Measure.Gauge;
import io.lumeo.alerts.Measure.Ratio;
import io.lumeo.alerts.Rule.Step;
import io.lumeo.storage.Advice;
import io.lumeo.storage.Trouble;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The one table of what can be wrong: for each [Trouble] its severity, thresholds, meaning and
/// next steps. The doctor evaluates it once, the agent at every poll, and
/// `docs/prometheus/lumeo.rules.yaml` is written from it.
///
/// A rule is measured, or it is checked: then it fires on a [io.lumeo.storage.Symptom], which
/// brings its own advice.
///
/// Where a figure is asked for between warning and critical (a snapshot at 80 %, a pool at 85 %),
/// it is a step of its own: passing it is announced again.
public final class Rules {
  private static final double DAY = 86_400;
  private static final String ONE_IN_TEN =
      "By its growth so far there is one chance in ten that it is full by then.";

  /// For alerts that come through Prometheus, which cannot plan a change, or are read late.
  private static final String DOCTOR = look("lumeo doctor --host {host}");

  private static final List<Rule> ALL =
      Stream.of(Trouble.values()).map(trouble -> row(trouble).rule(trouble)).toList();

  private Rules() {}

  /// Every rule, with its defaults, in the order that they are listed to people.
  public static List<Rule> defaults() {
    return ALL;
  }

  /// The used share at which each rule on a ratio first fires, for [io.lumeo.storage.Advisor].
  public static Map<Trouble, Double> usageLimits(List<Rule> rules) {
    var limits = new EnumMap<Trouble, Double>(Trouble.class);
    for (var rule : rules) {
      if (rule.quantity() == Quantity.RATIO) {
        limits.put(rule.trouble(), rule.usedShare(rule.steps().getFirst()));
      }
    }
    return limits;
  }

  /// The row of a trouble.
  @SuppressWarnings("EnumOrdinal") // the list is in the order of the enum
  public static Rule of(Trouble trouble) {
    return ALL.get(trouble.ordinal());
  }

  /// A table, hence long.
  private static Entry row(Trouble trouble) {
    return switch (trouble) {
      case POOL_FAILED ->
          poolState("failed")
              .says(
                  "{Term} {vg}/{pool} on {host} has failed",
                  "No volume of the pool can be read or written.",
                  DOCTOR,
                  "Before a repair, copy the metadata: it is small, and a second repair may lose what the first kept.");
      case POOL_READ_ONLY ->
          poolState("ro")
              .says(
                  "{Term} {vg}/{pool} on {host} is read-only",
                  "Writes to every volume of the pool fail; most often its metadata is full or could not be written.",
                  DOCTOR);
      case POOL_OUT_OF_SPACE ->
          poolState("out_of_data")
              .says(
                  "{Term} {vg}/{pool} on {host} has no free data space",
                  "Writes that need new space wait, and fail after a time-out unless the pool is extended; file systems on it may then turn read-only.",
                  "Extend the pool, or remove snapshots you can spare.",
                  DOCTOR);
      case POOL_NEEDS_CHECK ->
          poolState("needs_check")
              .says(
                  "{Term} {vg}/{pool} on {host} needs its metadata checked",
                  "The kernel found an error in the pool's metadata and takes no changes of it until it has been checked; volumes may be read-only now or after the next activation.",
                  DOCTOR);
      case TRANSACTION_ID_MISMATCH ->
          criticalCheck(
              "LVM's metadata and a pool's own are of different moments: {object} on {host}",
              "LVM will refuse every change of the pool and, once it is inactive, to start it again; most often a vgcfgrestore did this. Keep it active and copy the data off first.");
      case DEVICE_MISSING ->
          new Row(new Gauge(Metric.VG_MISSING_PVS), COUNT)
              .above(critical(1))
              .says(
                  "{Group} {vg} on {host} misses {value} of its devices",
                  "Volumes on them are lost or without redundancy, and the group can hardly be changed.",
                  look("pvs -o+pv_missing,pv_uuid"),
                  "Bring the device back (cable, multipath, power). If a label was overwritten, see \"A group's metadata is lost\" in the handbook.",
                  DOCTOR,
                  "Do not take it out of the group before you know what lies there.");
      case DEVICE_DUPLICATE ->
          criticalCheck(
              "Two devices say that they are the same physical volume: {object} on {host}",
              "LVM changes nothing in their group, and may choose the other one at the next start.");
      case DEVICE_SHRUNK ->
          criticalCheck(
              "A device is smaller than its physical volume: {object} on {host}",
              "What lies beyond its end cannot be read, and volumes that reach there do not start.");
      case DEVICE_MISMATCH ->
          criticalCheck(
              "An active volume runs on another device than the one LVM finds: {object} on {host}",
              "After its next activation it shows what is on the other device, which may be old.");
      case DEVICE_ORPHANED ->
          criticalCheck(
              "A device belongs to a group whose metadata are not found: {object} on {host}",
              "It looks free and is not: its volumes cannot be reached.");
      case DEVICE_OFFLINE ->
          criticalCheck(
              "A device below a group is offline, blocked or suspended: {object} on {host}",
              "What has no other copy or path waits or fails.");
      case DEVICE_READ_ONLY ->
          criticalCheck(
              "A device below a group takes no writes: {object} on {host}",
              "Its volumes cannot be started for writing, and its group cannot be changed.");
      case DEVICE_FILE_DELETED ->
          criticalCheck(
              "The file of a loop device below a group was deleted: {object} on {host}",
              "All that is on it is lost when the loop device is detached or the host stops.");
      case GROUP_METADATA_DAMAGED ->
          criticalCheck(
              "A device's copy of LVM's metadata cannot be read: {object} on {host}",
              "The disk fails, or something else writes to it. With the last good copy its group is lost.");
      case VOLUME_FAILED ->
          criticalCheck(
              "A volume has failed: {object} on {host}",
              "What it holds cannot be read in full, or writes to it fail.");
      case MERGE_FAILED ->
          criticalCheck(
              "A snapshot could not be merged into its origin: {object} on {host}",
              "The origin may be half of one moment and half of another: restore it from elsewhere.");
      case SNAPSHOT_INVALID ->
          flag(Metric.SNAPSHOT_INVALID, CRITICAL)
              .says(
                  "Snapshot {vg}/{lv} on {host} is invalid",
                  "Its store overflowed: what it held is lost and cannot be brought back. The origin is not harmed, but there is no way back to that moment.",
                  look("lvs -o+lv_snapshot_invalid,origin {vg}/{lv}"),
                  "Take a new snapshot with a larger store.");
      case POOL_METADATA_FULL ->
          share(
                  new Ratio(
                      Metric.THIN_POOL_METADATA_USED_BYTES, Metric.THIN_POOL_METADATA_SIZE_BYTES))
              .above(warning(0.70), critical(0.85), critical(0.90))
              .says(
                  "Metadata of {term} {vg}/{pool} on {host} is {value} full",
                  "When it is full, the whole pool turns read-only and needs a repair, however much data space is free.",
                  DOCTOR,
                  "Each snapshot takes metadata as it departs from its origin: remove what you can spare.");
      case POOL_DATA_FULL ->
          share(new Ratio(Metric.THIN_POOL_DATA_USED_BYTES, Metric.THIN_POOL_DATA_SIZE_BYTES))
              .above(warning(0.80), warning(0.85), critical(0.90))
              .says(
                  "Data of {term} {vg}/{pool} on {host} is {value} full",
                  "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room.",
                  "Extend the pool, trim its file systems, or remove snapshots you can spare.",
                  DOCTOR);
      case SNAPSHOT_FULL ->
          share(new Gauge(Metric.SNAPSHOT_COW_USED_RATIO))
              .above(warning(0.70), warning(0.80), critical(0.90))
              .says(
                  "Snapshot {vg}/{lv} on {host} has used {value} of its store",
                  "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed.",
                  "Extend it, or remove it if it is no longer needed.",
                  DOCTOR);
      case FILE_SYSTEM_FULL ->
          share(new Ratio(Metric.FILESYSTEM_AVAIL_BYTES, Metric.FILESYSTEM_SIZE_BYTES))
              .below(warning(0.10), critical(0.05))
              .says(
                  "File system {mountpoint} on {host} has only {value} left",
                  "Programs that write there will fail, even if the pool below has room.",
                  look("df -h {mountpoint}"),
                  DOCTOR);
      case VOLUME_SUSPENDED ->
          criticalCheck(
              "A volume is suspended: {object} on {host}",
              "Every write to it waits, and LVM's commands behind it.");
      case VOLUME_DEGRADED ->
          warningCheck(
              "A copy of a mirrored volume is gone, or lags: {object} on {host}",
              "The next failure takes all that is on it.");
      case ARRAY_DEGRADED ->
          warningCheck(
              "An MD RAID below a group lacks a disk: {object} on {host}",
              "The next failure may take all that is on it, and LVM sees nothing until then.");
      case PATH_FAILED ->
          warningCheck(
              "A multipath device below a group has lost a path: {object} on {host}",
              "When the last one fails, all I/O to it waits or fails.");
      case DEVICE_RETURNED ->
          warningCheck(
              "A device is back, and its group was changed without it: {object} on {host}",
              "LVM goes on treating it as missing, or it holds old metadata and perhaps the only copy of volumes that were removed with it.");
      case GROUP_METADATA_STALE ->
          warningCheck(
              "A device's copy of LVM's metadata, or its header, is old: {object} on {host}",
              "If the device was put back to an earlier state, its data are as old.");
      case GROUP_NAME_DUPLICATE ->
          warningCheck(
              "Several groups have one name: {object} on {host}",
              "Neither is changed by that name, and the wrong one may be activated at the next start.");
      case DEVICES_FILE_STALE ->
          warningCheck(
              "LVM's devices file lists a device that is not found: {object} on {host}",
              "If the disk has only got another id, as in a cloned machine, LVM no longer sees its group.");
      case MONITOR_NOT_RUNNING ->
          warningCheck(
              "LVM is to extend things and dmeventd does not run, or is told of nothing: {host}",
              "Nothing that is activated from now on is extended, whatever the thresholds say.");
      case POOL_NOT_WATCHED ->
          flag(Metric.THIN_POOL_AUTOEXTEND_MISCONFIGURED, WARNING)
              .says(
                  "{Term} {vg}/{pool} on {host} is to be extended by LVM, and LVM will not do it",
                  "LVM extends a pool only if its profile tells it to and dmeventd monitors it: this one will fill to the end.",
                  look("lvs -o+lv_profile,seg_monitor {vg}/{pool}"),
                  look("systemctl status lvm2-monitor"),
                  DOCTOR);
      case POOL_NOT_EXTENDED ->
          warningCheck(
              "A {term} is over its threshold and was not extended: {object} on {host}",
              "The extension has failed or dmeventd does not see the pool; it will fill.");
      case GROUP_CANNOT_EXTEND ->
          share(new Ratio(Metric.VG_FREE_BYTES, Metric.VG_EXTENSION_STEP_BYTES))
              .below(warning(1))
              .hysteresis(0.1)
              .says(
                  "{Group} {vg} on {host} has free only {value} of what its next extension needs",
                  "The next automatic extension in this group, which leaves the reserve alone, will be smaller than its step or fail, and its pool or snapshot will then fill.",
                  look("vgs {vg}"),
                  DOCTOR);
      case POOL_OVER_PROVISIONED ->
          noteOrWarningCheck(
              "A {term} has promised more than it has: {object} on {host}",
              "Unless somebody extends it in time, it is full before its volumes are.");
      // This needs no filling, so it fires at the first poll of a host.
      case POOL_METADATA_FILLS_FIRST ->
          share(
                  new Ratio(
                      Metric.THIN_POOL_METADATA_SIZE_BYTES, Metric.THIN_POOL_METADATA_NEEDED_BYTES))
              .below(warning(1))
              .hysteresis(0.1)
              .minutes(5, 5)
              .says(
                  "Metadata of {term} {vg}/{pool} on {host} suffice for only {value} of its data",
                  "They are full before the data are, and then the whole pool turns read-only, however much data space is free.",
                  "Extend the metadata.",
                  DOCTOR);
      case NO_METADATA_SPARE ->
          warningCheck(
              "A group has no place to repair a pool's metadata into: {object} on {host}",
              "When the metadata must be repaired, a group that is full has nowhere to put them.");
      case SNAPSHOTS_REFUSED ->
          warningCheck(
              "LVM would refuse the next thin snapshot: {object} on {host}",
              "The next snapshot, by hand or by a policy, fails.");
      case SNAPSHOT_NOT_EXTENDED ->
          noteCheck(
              "Nothing extends a classic snapshot's store: {object} on {host}",
              "It is lost once more of its origin has changed than its store holds.");
      case FILE_SYSTEM_BEHIND ->
          warningCheck(
              "A volume is larger than its file system: {object} on {host}",
              "The volume was extended and what lies on it was not: the difference is of no use.");
      case EXTENSION_BLOCKED ->
          warningCheck(
              "A volume fills and cannot be extended, as it has classic snapshots: {object} on {host}",
              "When it must grow, the snapshots have to go first, or what uses it has to stop.");
      case MERGE_WAITING ->
          warningCheck(
              "A merge waits for its origin to be closed: {object} on {host}",
              "Until it is, the origin goes on with what it has, and what is written to it now is thrown away when the merge takes effect: at the next activation that finds it closed.");
      case MOVE_UNFINISHED ->
          warningCheck(
              "A move of data is going on, or was cut: {object} on {host}",
              "If no pvmove runs now, one was cut short, and the volumes that it moves are locked.");
      case CLASSIC_SNAPSHOT_OF_THIN ->
          warningCheck(
              "A thin volume has a classic snapshot: {object} on {host}",
              "It copies what is overwritten and can overflow, where a thin one would do neither; a size given to lvcreate made it so.");
      case TOO_MANY_CLASSIC_SNAPSHOTS ->
          warningCheck(
              "A volume has many classic snapshots: {object} on {host}",
              "Each write to a new place is copied for each of them.");
      case SNAPSHOT_OLD ->
          noteOrWarningCheck(
              "A snapshot is old, and nobody holds it: {object} on {host}",
              "It keeps every block that its origin has changed since; a classic one also slows each write to its origin.");
      case SNAPSHOT_FROM_THE_FUTURE ->
          warningCheck(
              "A snapshot is dated in the future: {object} on {host}",
              "The clock was wrong then or is now; retention leaves such a snapshot alone.");
      case AMBIGUOUS_AT_BOOT ->
          warningCheck(
              "A volume and its snapshot or clone look alike at boot: {object} on {host}",
              "The host may mount that one in its place, with the data of an earlier time.");
      case ACTIVATION_SKIPPED ->
          warningCheck(
              "A volume will not be there after the next start: {object} on {host}",
              "It is not there after the next start, and activating it by LVM says success and does nothing.");
      case SIGNATURES_AMBIGUOUS ->
          warningCheck(
              "A volume bears the signatures of several file systems: {object} on {host}",
              "What is mounted or grown there is a guess; neither mount nor Lumeo takes it.");
      case MOUNTED_READ_ONLY ->
          noteCheck(
              "A volume that could be written is mounted read-only: {object} on {host}",
              "If nobody wanted that, the file system met an error and turned itself off: see the kernel's log, unmount and check it.");
      case GROUP_FULL ->
          noteOrWarningCheck(
              "A group has no extent free: {object} on {host}",
              "Nothing in it can be extended, and no classic snapshot made; thin pools and snapshots in it then fill.");
      case GROUP_METADATA_FULL ->
          warningCheck(
              "LVM's own record of a group fills its place: {object} on {host}",
              "Each volume and snapshot takes some of it; when it is full, every change is refused.");
      case GROUP_NAME_TOO_LONG ->
          warningCheck(
              "A group's name leaves no room for the names of snapshots: {object} on {host}",
              "No policy can take a snapshot in it.");
      case BACKUPS_OFF ->
          warningCheck(
              "LVM keeps no backups of its metadata: {host}",
              "When the labels of a group's devices are overwritten, nothing says where its volumes were.");
      case BACKUP_OUTDATED ->
          warningCheck(
              "The backup of a group's metadata is older than the group: {object} on {host}",
              "What was made since cannot be found again if the labels of its devices are overwritten. LVM renews it by itself, unless that folder is full or cannot be written.");
      case ARCHIVE_CROWDED ->
          noteCheck(
              "LVM's archive of old metadata has thousands of files: {object} on {host}",
              "LVM adds two with each change and reads all their names; its retain_min and retain_days keep at least so many, never at most.");
      case GROUP_NOT_USABLE ->
          noteCheck(
              "A group is exported, or another host's: {object} on {host}",
              "Nothing in it is used or looked after here.");
      case DEVICE_GROWN ->
          noteCheck(
              "A device is larger than LVM knows: {object} on {host}",
              "The device was made larger, and its group does not know.");
      case DEVICE_NOT_ALLOCATABLE ->
          noteCheck(
              "A group counts free space that it may not use: {object} on {host}",
              "The group has less to give than it says.");
      case DISCARDS_IGNORED ->
          noteCheck(
              "What file systems free never comes back to their pool: {object} on {host}",
              "What file systems on it free never comes back, so that it only ever fills; to change that it must be inactive.");
      case METADATA_SNAPSHOT_HELD ->
          noteCheck(
              "Somebody has reserved a metadata snapshot and not given it back: {object} on {host}",
              "Metadata blocks that are replaced stay in use until it is released. If no thin_delta or thin_ls runs now, one was cut short.");
      case POOL_INACTIVE ->
          noteCheck(
              "A {term} is inactive: {object} on {host}",
              "How full it is cannot be seen, and whether it would start neither.");
      case TRASH_EXPIRED ->
          noteCheck(
              "A volume is in the trash past its time: {object} on {host}",
              "It holds its space until it is purged.");
      case INSPECTION_LEFT ->
          noteCheck(
              "The clone of an inspection was left behind: {object} on {host}",
              "If none runs now, one was cut short: it holds blocks of its snapshot.");
      case REPAIR_COPY_KEPT ->
          noteCheck(
              "The metadata of before a repair are still there: {object} on {host}",
              "It is the only way back. Keep it until everything on the pool has been checked.");
      case TOOL_WARNING ->
          noteOrWarningCheck(
              "A tool of the host complains: {host}", "One of the host's own tools says so.");
      case NO_MAJORITY ->
          criticalCheck(
              "The masters of a cluster have no majority: {host}",
              "Nothing can be changed or repaired, and a volume stops as soon as it needs a decision.");
      case MASTERS_ROLLED_BACK ->
          criticalCheck(
              "The masters of a cluster were rolled back: {host}",
              "The cluster serves nothing and deletes nothing until the masters are restored.");
      case DATA_UNAVAILABLE ->
          criticalCheck(
              "Data has no current replica that is up: {object} on {host}",
              "It can be neither read nor written until one of its datanodes is back.");
      case NODE_DOWN ->
          warningCheck(
              "A node of a cluster is down: {object} on {host}",
              "The others do its work, and the cluster survives one failure less.");
      case DISK_FAILED ->
          warningCheck(
              "A disk of a datanode has failed: {object} on {host}",
              "Its space is gone, and its replicas are made again on other disks.");
      case REPLICAS_MISSING ->
          warningCheck(
              "Data lacks replicas, and repair cannot go on: {object} on {host}",
              "The next failure may take the last replica.");
      case REPLICA_DAMAGED ->
          warningCheck(
              "A replica fails its checksums and is not mended yet: {object} on {host}",
              "Damaged blocks are never returned, and are lost if no other replica has them.");
      case REPLICAS_CROWDED ->
          warningCheck(
              "Replicas share a zone or a host: {object} on {host}",
              "The failure of that zone or host takes two of them at once.");
      case ZONES_TOO_FEW ->
          warningCheck(
              "A cluster has too few zones for a rule of erasure coding: {object} on {host}",
              "If one zone fails, coded files cannot be read until it is back.");
      case CODING_STALLED ->
          warningCheck(
              "Files cannot be erasure-coded: {object} on {host}",
              "They stay replicated, and take more space than their rule is meant to.");
      case RESTORE_UNFINISHED ->
          warningCheck(
              "A restore has left something to decide: {object} on {host}",
              "Data that may be newer than the backup is kept, and nobody can use it or its space.");
      case WAL_ASYNC ->
          noteCheck(
              "Flushes do not wait for the disks of a datanode: {object} on {host}",
              "A power cut of the whole cluster may lose the last seconds of flushed writes, and damage file systems.");
      case CLUSTER_SLOW ->
          noteCheck(
              "Something slows a cluster down: {object} on {host}",
              "A write takes as long as its slowest replica.");
      case DISK_NEARLY_FULL ->
          warningCheck(
              "A disk of a cluster is nearly full: {object} on {host}",
              "When one disk is full, writes that need it wait or fail, however much room the others have.");
      case TOO_FEW_REPLICAS ->
          warningCheck(
              "A pool keeps too few replicas: {object} on {host}",
              "With two, or with writes to one, a single failure during a repair loses data.");
      case FLAG_LEFT_SET ->
          warningCheck(
              "A flag for maintenance is set: {object} on {host}",
              "While it is set, the cluster does not mend, check or serve as it otherwise would.");
      case CLOCKS_DIFFER ->
          warningCheck(
              "The clocks of a cluster differ: {object} on {host}",
              "Its nodes may lose their majority, and refuse the tickets of clients.");
      case VERSIONS_MIXED ->
          noteCheck(
              "The nodes of a cluster run several versions: {object} on {host}",
              "That is meant only for the hours of an upgrade.");
      case CLUSTER_ATTENTION ->
          noteOrWarningCheck(
              "The masters of a cluster call for attention: {object} on {host}",
              "They tell of something that no other rule covers.");
      case SNAPSHOTS_HOLD_SPACE ->
          noteCheck(
              "The snapshots of a volume hold much of its pool: {object} on {host}",
              "They keep every block that it has changed since they were taken.");
      case VOLUME_UNUSED ->
          noteCheck(
              "Nobody has used a volume for months: {object} on {host}",
              "It takes space, and may have been forgotten.");
      // Such snapshots live for hours: a week's horizon would alert on ones gone tomorrow.
      case SNAPSHOT_STORE_FULL_SOON ->
          fullSoon(Metric.SNAPSHOT_COW_TIME_TO_FULL_SECONDS, DAY)
              .says(
                  "The store of snapshot {vg}/{lv} on {host} may be full in {value}",
                  "By its growth so far there is one chance in ten that it is full by then. The snapshot is lost then; its origin is not harmed.",
                  "Extend it, or remove it if it is no longer needed.",
                  DOCTOR);
      case SNAPSHOT_STORE_FILLING_FAST ->
          fillingFast(Metric.SNAPSHOT_COW_BURN_TIME_TO_FULL_SECONDS)
              .says(
                  "The store of snapshot {vg}/{lv} on {host} is full in {value} at the rate of the last minutes",
                  "Something writes much faster than usual; when the store is full, the snapshot is lost.",
                  "Extend it at once.",
                  DOCTOR);
      case SNAPSHOT_CLEAN_UP_FAILED ->
          flag(Metric.CLEANUP_FAILED, WARNING)
              .says(
                  "Policy {policy} could not remove its expired snapshots on {host}",
                  "Old snapshots go on holding space, and the pool fills sooner than foreseen.",
                  look("lumeo audit list --actor policy:{policy}"),
                  "A snapshot that is mounted or exported cannot be removed: unmount it, and the next run removes it.");
      case EXTENSION_FAILED ->
          flag(Metric.EXTENSION_FAILED, CRITICAL)
              .says(
                  "{target} on {host} could not be extended",
                  "It was to grow and did not, so that it goes on filling towards its end.",
                  look("lumeo grow explain --host {host}"),
                  DOCTOR,
                  "Add space or extend by hand; the next attempt is made after the cool-down.");
      case SELF_EXTENSION_BEYOND_LIMIT ->
          flag(Metric.THIN_POOL_EXTENSION_OVER_LIMIT, WARNING)
              .says(
                  "LVM's next extension of {term} {vg}/{pool} on {host} passes the limits of its growth rule",
                  "LVM knows neither a maximum nor a reserve: its next step makes the pool larger than its maximum, takes of the group's reserve, or finds no room in the group.",
                  look("lumeo grow explain --host {host}"),
                  "Give the group another device, raise the maximum, or let Lumeo extend it within its limits with 'mode: managed'.");
      case POOL_FULL_SOON ->
          fullSoon(Metric.THIN_POOL_TIME_TO_FULL_SECONDS, 7 * DAY)
              .says(
                  "{Term} {vg}/{pool} on {host} may be full in {value} ({resource})",
                  ONE_IN_TEN,
                  look("lumeo forecast {vg}/{pool} --host {host}"),
                  "Plan an extension, or remove what is no longer needed.");
      case POOL_FILLING_FAST ->
          fillingFast(Metric.THIN_POOL_BURN_TIME_TO_FULL_SECONDS)
              .says(
                  "{Term} {vg}/{pool} on {host} is full in {value} at the rate of the last minutes",
                  "Something writes much faster than usual; when the pool is full, writes to all of its volumes fail.",
                  look("iostat -x 5 3"),
                  "Find and stop the writer, or extend at once.");
      case FILE_SYSTEM_FULL_SOON ->
          fullSoon(Metric.FILESYSTEM_TIME_TO_FULL_SECONDS, 7 * DAY)
              .says(
                  "File system {mountpoint} on {host} may be full in {value}",
                  ONE_IN_TEN,
                  look("df -h {mountpoint}"),
                  "Plan an extension, or remove what is no longer needed.");
      case FILE_SYSTEM_FILLING_FAST ->
          fillingFast(Metric.FILESYSTEM_BURN_TIME_TO_FULL_SECONDS)
              .says(
                  "File system {mountpoint} on {host} is full in {value} at the rate of the last minutes",
                  "Something writes much faster than usual; when it is full, programs that write there fail.",
                  look("lsof -w +D {mountpoint}"),
                  "Find and stop the writer, or extend at once.");
      case POLICY_MATCHES_NOTHING ->
          new Row(new Gauge(Metric.POLICY_VOLUMES), COUNT)
              .below(warning(1))
              .minutes(15, 0)
              .says(
                  "Policy {policy} selects no volume of any host",
                  "It protects nothing: a name in it is wrong, or what it was for is gone or is called otherwise now.",
                  look("lumeo policy show {policy}"),
                  look("lumeo volume list"),
                  "Correct the policy's volumes, or turn it off with 'enabled: false'.");
      case GROWTH_RULE_MATCHES_NOTHING ->
          new Row(new Gauge(Metric.GROWTH_RULE_OBJECTS), COUNT)
              .below(warning(1))
              .minutes(15, 0)
              .says(
                  "Growth rule {rule} lets nothing grow on any host",
                  "What it was for fills to its end: a name in it is wrong, its file system is not mounted or is locked, or an earlier rule holds for it.",
                  look("lumeo grow explain"),
                  look("lumeo host show"));
      case SNAPSHOTS_LEFT_BEHIND ->
          new Row(new Gauge(Metric.SNAPSHOTS_LEFT_BEHIND), COUNT)
              .above(warning(1))
              .minutes(15, 0)
              .says(
                  "Nobody deletes the {value} snapshots that policy {policy} has left on {host}",
                  "Their policy is no longer in the configuration: they hold their space until somebody removes them.",
                  look("lumeo retention explain --host {host}"),
                  "If the policy goes on under another id, give it the old one: snapshots belong to it.",
                  "If they are not needed, prune them; a dry run shows what would go.",
                  look("lumeo snapshot prune {policy} --host {host} --dry-run"));
      case SNAPSHOT_RUN_FAILED ->
          flag(Metric.POLICY_FAILED, WARNING)
              .says(
                  "Policy {policy} on {host} did not take all of its snapshots",
                  "What changed since the run before is in no snapshot; the next run comes by the policy's schedule.",
                  look("lumeo audit list --actor policy:{policy}"),
                  "Mend what it names, then run the policy; a dry run shows whether it would work.",
                  look("lumeo policy run {policy} --dry-run"));
      case POLICY_OVERDUE ->
          flag(Metric.POLICY_OVERDUE, WARNING)
              .says(
                  "Policy {policy} on {host} has not succeeded for more than one and a half of its periods",
                  "The newest snapshot is older than was promised: a mishap now loses more work than it should.",
                  look("lumeo policy show {policy}"),
                  "Look into the audit record for the reason of the last run.");
      case VERIFICATION_FAILED ->
          flag(Metric.VERIFICATION_FAILED, CRITICAL)
              .says(
                  "Snapshots of policy {policy} on {host} could not be proven readable",
                  "The newest of them may be worthless, and the volume they were taken of may be damaged as well: do not count on them before one is proven again.",
                  look("lumeo audit list --actor policy:{policy} --verb snapshot.verify"),
                  "Put a hold on the older snapshots, and verify them by hand.");
      case VERIFICATION_OLD ->
          new Row(new Age(Metric.VERIFY_LAST_SUCCESS_TIMESTAMP_SECONDS), SECONDS)
              .above(warning(8 * DAY))
              .minutes(0, 0)
              .says(
                  "No snapshot of policy {policy} on {host} has been verified for {value}",
                  "Nobody knows whether its snapshots could be restored.",
                  "Verify one by hand, and look into the audit record for why the last verification failed or did not run.");
      // A line is cut now and then, and copying goes on by itself.
      case COPY_FAILED ->
          new Row(new Gauge(Metric.COPY_FAILED), FLAG)
              .above(warning(1))
              .minutes(15, 0)
              .says(
                  "Snapshots of policy {policy} on {host} cannot be copied to {target}",
                  "What is newer than the last copy is lost if its host is. Copying is tried again at least every hour, and goes on from where it was.",
                  look("lumeo audit list --actor policy:{policy} --verb snapshot.copy"),
                  "Mend what it names; to try it at once, copy a snapshot by hand.");
      case COPY_OLD ->
          new Row(new Age(Metric.COPIED_UP_TO_TIMESTAMP_SECONDS), SECONDS)
              .above(warning(2 * DAY))
              .minutes(0, 0)
              .says(
                  "The newest copies on {target} of policy {policy}'s snapshots on {host} are {value} old",
                  "If that host is lost, so is all that was written since.",
                  look("lumeo policy show {policy}"),
                  "If no snapshots were made, mend that first; else see why copying fails or takes so long.",
                  look("lumeo audit list --verb snapshot.copy"));
      case HOST_DOWN ->
          new Row(new Gauge(Metric.HOST_UP), FLAG)
              .below(critical(1))
              .minutes(2, 1)
              .says(
                  "Host {host} does not answer",
                  "Nothing on it is watched, snapshotted or extended; its other alerts stand as they were.",
                  look("lumeo host show --host {host}"));
      case INVENTORY_OLD ->
          new Row(new Gauge(Metric.INVENTORY_AGE_SECONDS), SECONDS)
              .above(warning(15 * 60))
              .minutes(0, 0)
              .says(
                  "What is known of host {host} is {value} old",
                  "Alerts and forecasts of it speak of the past.",
                  look("lumeo host show --host {host}"),
                  "A command that hangs there often waits for a dead device.",
                  look("ps -eo state,pid,args | grep ^D"));
      case METRIC_ABSENT ->
          new Row(new Absent(Metric.HOST_UP), FLAG)
              .above(critical(1))
              .minutes(5, 0)
              .says(
                  "No host is being watched",
                  "Nothing is measured, so that no other alert can come.",
                  look("systemctl status lumeo-agent"),
                  look("journalctl -u lumeo-agent -n 50"));
      case IOPS_DROPPED ->
          share(new Gauge(Metric.VOLUME_IOPS_DROP_RATIO))
              .above(warning(0.5))
              .hysteresis(0.1)
              .minutes(5, 5)
              .says(
                  "Volume {vg}/{lv} on {host} does {value} fewer operations than usual at this time",
                  "It is asked for work and gets less done than its baseline: a slow device, a rebuild, or too many snapshots.",
                  look("iostat -x 5 3"),
                  DOCTOR);
      case LATENCY_HIGH ->
          new Row(new Gauge(Metric.VOLUME_LATENCY_SECONDS), SECONDS)
              .above(warning(0.100))
              .hysteresis(0.020)
              .minutes(5, 5)
              .says(
                  "Operations on volume {vg}/{lv} on {host} take {value}",
                  "Whatever waits for this volume is slow.",
                  look("iostat -x 5 3"),
                  DOCTOR);
      case PLAN_UNFINISHED ->
          new Row(new Gauge(Metric.UNFINISHED_PLANS), COUNT)
              .above(warning(1))
              .minutes(15, 0)
              .says(
                  "{value} changes on {host} were begun and not ended",
                  "A volume may be larger than its file system, or a step half done.",
                  "Look into the audit record for the plan and its last step.",
                  "The agent finishes or undoes it when it can; it cannot while the host is busy or unreachable.");
      case RECORD_BROKEN ->
          flag(Metric.RECORD_BROKEN, CRITICAL)
              .says(
                  "The record of what was done is broken, or cannot be written",
                  "Where it was changed, cut or put together anew, nobody can rely on it; while it cannot be written, nothing is changed on any host.",
                  look("lumeo audit verify"),
                  "See whether the disk that holds the record is full.");
      case CHANNEL_FAILING ->
          new Row(new Gauge(Metric.ALERT_CHANNEL_FAILING), FLAG)
              .above(warning(1))
              .minutes(5, 0)
              .says(
                  "Channel {channel} takes no messages",
                  "Whoever listens there hears of no trouble.",
                  look("lumeo audit list --verb message.deliver"),
                  "That lists the messages that were given up, and why.",
                  "Test the channel once it is mended.");
    };
  }

  private static Entry criticalCheck(String title, String meaning) {
    return checked(title, meaning, critical(1));
  }

  private static Entry warningCheck(String title, String meaning) {
    return checked(title, meaning, warning(1));
  }

  private static Entry noteCheck(String title, String meaning) {
    return checked(title, meaning, new Step(Severity.INFO, 1));
  }

  private static Entry noteOrWarningCheck(String title, String meaning) {
    return checked(title, meaning, new Step(Severity.INFO, 1), warning(2));
  }

  /// It waits for a second check: a volume is also suspended for a moment while a snapshot is made.
  private static Entry checked(String title, String meaning, Step... steps) {
    return trouble ->
        new Row(new Gauge(Metric.TROUBLE, Map.of("code", trouble.code())), FLAG)
            .above(steps)
            .minutes(2, 5)
            .says(title, meaning, DOCTOR)
            .rule(trouble);
  }

  private static Row poolState(String state) {
    return new Row(new Gauge(Metric.THIN_POOL_STATE, Map.of("state", state)), FLAG)
        .above(critical(1));
  }

  private static Row flag(Metric metric, Severity severity) {
    return new Row(new Gauge(metric), FLAG).above(new Step(severity, 1));
  }

  private static Row share(Measure measure) {
    return new Row(measure, Quantity.RATIO).hysteresis(0.02);
  }

  /// A matter for working hours: by the growth of days.
  private static Row fullSoon(Metric metric, double seconds) {
    return new Row(new Gauge(metric, Map.of("quantile", "0.1")), SECONDS)
        .below(warning(seconds))
        .hysteresis(seconds / 7)
        .minutes(5, 60);
  }

  /// What wakes people: by the rate of minutes.
  private static Row fillingFast(Metric metric) {
    return new Row(new Gauge(metric), SECONDS).below(critical(30 * 60)).hysteresis(15 * 60);
  }

  private static Step warning(double threshold) {
    return new Step(WARNING, threshold);
  }

  private static Step critical(double threshold) {
    return new Step(CRITICAL, threshold);
  }

  private static String look(String command) {
    return Advice.look(command).line();
  }

  /// A rule that lacks only its trouble.
  private interface Entry {
    Rule rule(Trouble trouble);
  }

  /// Builds a [Rule]. By default it fires at once, has no hysteresis and clears after five minutes.
  private static final class Row {
    private final Measure measure;
    private final Quantity quantity;
    private Rule.Direction direction = ABOVE;
    private List<Step> steps = List.of();
    private double hysteresis;
    private Duration hold = Duration.ZERO;
    private Duration clearAfter = Duration.ofMinutes(5);

    Row(Measure measure, Quantity quantity) {
      this.measure = measure;
      this.quantity = quantity;
    }

    Row above(Step... thresholds) {
      steps = List.of(thresholds);
      return this;
    }

    Row below(Step... thresholds) {
      direction = BELOW;
      return above(thresholds);
    }

    Row hysteresis(double margin) {
      hysteresis = margin;
      return this;
    }

    Row minutes(int toFire, int toClear) {
      hold = Duration.ofMinutes(toFire);
      clearAfter = Duration.ofMinutes(toClear);
      return this;
    }

    Entry says(String title, String meaning, String... next) {
      return trouble ->
          new Rule(
              trouble,
              measure,
              direction,
              steps,
              hysteresis,
              quantity,
              hold,
              clearAfter,
              title,
              meaning,
              List.of(next),
              Map.of());
    }
  }
}
