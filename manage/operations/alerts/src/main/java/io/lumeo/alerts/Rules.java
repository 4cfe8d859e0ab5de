package io.lumeo.alerts;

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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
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
  private static final Duration AT_ONCE = Duration.ZERO;
  private static final Duration FIVE_MINUTES = Duration.ofMinutes(5);
  private static final double DAY = 86_400;
  private static final List<Step> IT_IS_CRITICAL = List.of(new Step(CRITICAL, 1));
  private static final List<Step> IT_IS_A_WARNING = List.of(new Step(WARNING, 1));
  private static final List<Step> IT_IS_A_NOTE = List.of(new Step(Severity.INFO, 1));
  private static final List<Step> NOTE_OR_WARNING =
      List.of(new Step(Severity.INFO, 1), new Step(WARNING, 2));

  /// For alerts that come through Prometheus, which cannot plan a change, or are read late.
  private static final String DOCTOR = look("lumeo doctor --host {host}");

  private static final Map<Trouble, Rule> ROWS =
      Stream.of(Trouble.values())
          .collect(Collectors.toUnmodifiableMap(trouble -> trouble, Rules::row));

  private Rules() {}

  /// Every rule, with its defaults, in the order that they are listed to people.
  public static List<Rule> defaults() {
    return Stream.of(Trouble.values()).map(Rules::of).toList();
  }

  /// The row of a trouble.
  public static Rule of(Trouble trouble) {
    return Objects.requireNonNull(ROWS.get(trouble));
  }

  /// A table, hence long.
  private static Rule row(Trouble trouble) {
    return switch (trouble) {
      case POOL_FAILED ->
          poolState(
              "PoolFailed",
              "failed",
              "has failed",
              "No volume of the pool can be read or written.",
              List.of(
                  look("dmesg | grep -i thin"),
                  DOCTOR,
                  "Before a repair, copy the metadata: it is small, and a second repair may lose"
                      + " what the first kept."));
      case POOL_READ_ONLY ->
          poolState(
              "PoolReadOnly",
              "ro",
              "is read-only",
              "Writes to every volume of the pool fail; most often its metadata is full or could not"
                  + " be written.",
              List.of(look("dmesg | grep -i thin"), DOCTOR));
      case POOL_OUT_OF_SPACE ->
          poolState(
              "PoolOutOfSpace",
              "out_of_data",
              "has no free data space",
              "Writes that need new space wait, and fail after a minute unless the pool is extended;"
                  + " file systems on it may then turn read-only.",
              List.of("Extend the pool, or remove snapshots you can spare.", DOCTOR));
      case POOL_NEEDS_CHECK ->
          poolState(
              "PoolNeedsCheck",
              "needs_check",
              "needs its metadata checked",
              "The kernel found an error in the pool's metadata and takes no changes of it until it"
                  + " has been checked; volumes may be read-only now or after the next activation.",
              List.of(look("dmesg | grep -i thin"), DOCTOR));
      case TRANSACTION_ID_MISMATCH ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "LVM's metadata and a pool's own are of different moments: {object} on {host}",
              "LVM will refuse every change of the pool and, once it is inactive, to start it again; most often a vgcfgrestore did this. Keep it active and copy the data off first.");
      case DEVICE_MISSING -> deviceMissing();
      case DEVICE_DUPLICATE ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "Two devices say that they are the same physical volume: {object} on {host}",
              "LVM changes nothing in their group, and may choose the other one at the next start.");
      case DEVICE_SHRUNK ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A device is smaller than its physical volume: {object} on {host}",
              "What lies beyond its end cannot be read, and volumes that reach there do not start.");
      case DEVICE_MISMATCH ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "An active volume runs on another device than the one LVM finds: {object} on {host}",
              "After its next activation it shows what is on the other device, which may be old.");
      case DEVICE_ORPHANED ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A device belongs to a group whose metadata are not found: {object} on {host}",
              "It looks free and is not: its volumes cannot be reached.");
      case DEVICE_OFFLINE ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A device below a group is offline, blocked or suspended: {object} on {host}",
              "What has no other copy or path waits or fails.");
      case DEVICE_READ_ONLY ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A device below a group takes no writes: {object} on {host}",
              "Its volumes cannot be started for writing, and its group cannot be changed.");
      case DEVICE_FILE_DELETED ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "The file of a loop device below a group was deleted: {object} on {host}",
              "All that is on it is lost when the loop device is detached or the host stops.");
      case GROUP_METADATA_DAMAGED ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A device's copy of LVM's metadata cannot be read: {object} on {host}",
              "The disk fails, or something else writes to it. With the last good copy its group is lost.");
      case VOLUME_FAILED ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A volume has failed: {object} on {host}",
              "What it holds cannot be read in full, or writes to it fail.");
      case MERGE_FAILED ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A snapshot could not be merged into its origin: {object} on {host}",
              "The origin may be half of one moment and half of another: restore it from elsewhere.");
      case SNAPSHOT_INVALID -> snapshotInvalid();
      case POOL_METADATA_FULL -> poolMetadataFull();
      case POOL_DATA_FULL -> poolDataFull();
      case SNAPSHOT_FULL -> snapshotStoreFull();
      case FILE_SYSTEM_FULL -> fileSystemFull();
      case VOLUME_SUSPENDED ->
          checked(
              trouble,
              IT_IS_CRITICAL,
              "A volume is suspended: {object} on {host}",
              "Every write to it waits, and LVM's commands behind it.");
      case VOLUME_DEGRADED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A copy of a mirrored volume is gone, or lags: {object} on {host}",
              "The next failure takes all that is on it.");
      case ARRAY_DEGRADED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "An MD RAID below a group lacks a disk: {object} on {host}",
              "The next failure may take all that is on it, and LVM sees nothing until then.");
      case PATH_FAILED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A multipath device below a group has lost a path: {object} on {host}",
              "When the last one fails, all I/O to it waits or fails.");
      case DEVICE_RETURNED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A device is back, and its group was changed without it: {object} on {host}",
              "LVM goes on treating it as missing, or it holds old metadata and perhaps the only copy of volumes that were removed with it.");
      case GROUP_METADATA_STALE ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A device's copy of LVM's metadata, or its header, is old: {object} on {host}",
              "If the device was put back to an earlier state, its data are as old.");
      case GROUP_NAME_DUPLICATE ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "Several groups have one name: {object} on {host}",
              "Neither is changed by that name, and the wrong one may be activated at the next start.");
      case DEVICES_FILE_STALE ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "LVM's devices file lists a device that is not found: {object} on {host}",
              "If the disk has only got another id, as in a cloned machine, LVM no longer sees its group.");
      case MONITOR_NOT_RUNNING ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "LVM is to extend things and dmeventd does not run, or is told of nothing: {host}",
              "Nothing that is activated from now on is extended, whatever the thresholds say.");
      case POOL_NOT_WATCHED -> autoextendMisconfigured();
      case POOL_NOT_EXTENDED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A pool is over its threshold and was not extended: {object} on {host}",
              "The extension has failed or dmeventd does not see the pool; it will fill.");
      case GROUP_CANNOT_EXTEND -> groupCannotExtend();
      case POOL_OVER_PROVISIONED ->
          checked(
              trouble,
              NOTE_OR_WARNING,
              "A pool has promised more than it has: {object} on {host}",
              "Unless somebody extends it in time, it is full before its volumes are.");
      case POOL_METADATA_FILLS_FIRST -> poolMetadataTooSmall();
      case NO_METADATA_SPARE ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A group has no place to repair a pool's metadata into: {object} on {host}",
              "When the metadata must be repaired, a group that is full has nowhere to put them.");
      case SNAPSHOTS_REFUSED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "LVM would refuse the next thin snapshot: {object} on {host}",
              "The next snapshot, by hand or by a policy, fails.");
      case SNAPSHOT_NOT_EXTENDED ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "Nothing extends a classic snapshot's store: {object} on {host}",
              "It is lost once more of its origin has changed than its store holds.");
      case FILE_SYSTEM_BEHIND ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A volume is larger than its file system: {object} on {host}",
              "The volume was extended and what lies on it was not: the difference is of no use.");
      case EXTENSION_BLOCKED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A volume fills and cannot be extended, as it has classic snapshots: {object} on {host}",
              "When it must grow, the snapshots have to go first, or what uses it has to stop.");
      case MERGE_WAITING ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A merge waits for its origin to be closed: {object} on {host}",
              "Until it is, the origin goes on with what it has, and what is written to it now is thrown away when the merge takes effect: at the next activation that finds it closed.");
      case MOVE_UNFINISHED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A move of data is going on, or was cut: {object} on {host}",
              "If no pvmove runs now, one was cut short, and the volumes that it moves are locked.");
      case CLASSIC_SNAPSHOT_OF_THIN ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A thin volume has a classic snapshot: {object} on {host}",
              "It copies what is overwritten and can overflow, where a thin one would do neither; a size given to lvcreate made it so.");
      case TOO_MANY_CLASSIC_SNAPSHOTS ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A volume has many classic snapshots: {object} on {host}",
              "Each write to a new place is copied for each of them.");
      case SNAPSHOT_OLD ->
          checked(
              trouble,
              NOTE_OR_WARNING,
              "A snapshot is old, and nobody holds it: {object} on {host}",
              "It keeps every block that its origin has changed since; a classic one also slows each write to its origin.");
      case SNAPSHOT_FROM_THE_FUTURE ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A snapshot is dated in the future: {object} on {host}",
              "The clock was wrong then or is now; retention leaves such a snapshot alone.");
      case AMBIGUOUS_AT_BOOT ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A volume and its snapshot or clone look alike at boot: {object} on {host}",
              "The host may mount that one in its place, with the data of an earlier time.");
      case ACTIVATION_SKIPPED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A volume will not be there after the next start: {object} on {host}",
              "It is not there after the next start, and activating it by LVM says success and does nothing.");
      case SIGNATURES_AMBIGUOUS ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A volume bears the signatures of several file systems: {object} on {host}",
              "What is mounted or grown there is a guess; neither mount nor Lumeo takes it.");
      case MOUNTED_READ_ONLY ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "A volume that could be written is mounted read-only: {object} on {host}",
              "If nobody wanted that, the file system met an error and turned itself off: see the kernel's log, unmount and check it.");
      case GROUP_FULL ->
          checked(
              trouble,
              NOTE_OR_WARNING,
              "A group has no extent free: {object} on {host}",
              "Nothing in it can be extended, and no classic snapshot made; thin pools and snapshots in it then fill.");
      case GROUP_METADATA_FULL ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "LVM's own record of a group fills its place: {object} on {host}",
              "Each volume and snapshot takes some of it; when it is full, every change is refused.");
      case GROUP_NAME_TOO_LONG ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "A group's name leaves no room for the names of snapshots: {object} on {host}",
              "No policy can take a snapshot in it.");
      case BACKUPS_OFF ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "LVM keeps no backups of its metadata: {host}",
              "When the labels of a group's devices are overwritten, nothing says where its volumes were.");
      case BACKUP_OUTDATED ->
          checked(
              trouble,
              IT_IS_A_WARNING,
              "The backup of a group's metadata is older than the group: {object} on {host}",
              "What was made since cannot be found again if the labels of its devices are overwritten. LVM renews it by itself, unless that folder is full or cannot be written.");
      case ARCHIVE_CROWDED ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "LVM's archive of old metadata has thousands of files: {object} on {host}",
              "LVM adds two with each change and reads all their names; its retain_min and retain_days keep at least so many, never at most.");
      case GROUP_NOT_USABLE ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "A group is exported, or another host's: {object} on {host}",
              "Nothing in it is used or looked after here.");
      case DEVICE_GROWN ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "A device is larger than LVM knows: {object} on {host}",
              "The device was made larger, and its group does not know.");
      case DEVICE_NOT_ALLOCATABLE ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "A group counts free space that it may not use: {object} on {host}",
              "The group has less to give than it says.");
      case DISCARDS_IGNORED ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "What file systems free never comes back to their pool: {object} on {host}",
              "What file systems on it free never comes back, so that it only ever fills; to change that it must be inactive.");
      case METADATA_SNAPSHOT_HELD ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "Somebody has reserved a metadata snapshot and not given it back: {object} on {host}",
              "Metadata blocks that are replaced stay in use until it is released. If no thin_delta or thin_ls runs now, one was cut short.");
      case POOL_INACTIVE ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "A pool is inactive: {object} on {host}",
              "How full it is cannot be seen, and whether it would start neither.");
      case TRASH_EXPIRED ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "A volume is in the trash past its time: {object} on {host}",
              "It holds its space until it is purged.");
      case INSPECTION_LEFT ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "The clone of an inspection was left behind: {object} on {host}",
              "If none runs now, one was cut short: it holds blocks of its snapshot.");
      case REPAIR_COPY_KEPT ->
          checked(
              trouble,
              IT_IS_A_NOTE,
              "The metadata of before a repair are still there: {object} on {host}",
              "It is the only way back. Keep it until everything on the pool has been checked.");
      case TOOL_WARNING ->
          checked(
              trouble,
              NOTE_OR_WARNING,
              "A tool of the host complains: {host}",
              "One of the host's own tools says so.");
      case SNAPSHOT_STORE_FULL_SOON -> snapshotStoreFullSoon();
      case SNAPSHOT_STORE_FILLING_FAST -> snapshotStoreFillingFast();
      case SNAPSHOT_CLEAN_UP_FAILED -> snapshotCleanUpFailed();
      case EXTENSION_FAILED -> extensionFailed();
      case SELF_EXTENSION_BEYOND_LIMIT -> selfExtensionBeyondLimit();
      case POOL_FULL_SOON -> poolFullSoon();
      case POOL_FILLING_FAST -> poolFillingFast();
      case FILE_SYSTEM_FULL_SOON -> fileSystemFullSoon();
      case FILE_SYSTEM_FILLING_FAST -> fileSystemFillingFast();
      case POLICY_MATCHES_NOTHING -> policyMatchesNothing();
      case GROWTH_RULE_MATCHES_NOTHING -> growthRuleMatchesNothing();
      case SNAPSHOTS_LEFT_BEHIND -> snapshotsLeftBehind();
      case SNAPSHOT_RUN_FAILED -> snapshotRunFailed();
      case POLICY_OVERDUE -> policyOverdue();
      case VERIFICATION_FAILED -> verificationFailed();
      case VERIFICATION_OLD -> verificationOld();
      case COPY_FAILED -> copyFailed();
      case COPY_OLD -> copyOld();
      case HOST_DOWN -> hostDown();
      case INVENTORY_OLD -> inventoryOld();
      case METRIC_ABSENT -> metricAbsent();
      case IOPS_DROPPED -> iopsDropped();
      case LATENCY_HIGH -> latencyHigh();
      case PLAN_UNFINISHED -> planUnfinished();
      case RECORD_BROKEN -> recordBroken();
      case CHANNEL_FAILING -> channelFailing();
    };
  }

  private static Rule snapshotStoreFull() {
    return share(
        "SnapshotFull",
        new Gauge("lumeo_snapshot_cow_used_ratio"),
        List.of(new Step(WARNING, 0.70), new Step(WARNING, 0.80), new Step(CRITICAL, 0.90)),
        "Snapshot {vg}/{lv} on {host} has used {value} of its store",
        "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed.",
        List.of("Extend it, or remove it if it is no longer needed.", DOCTOR));
  }

  /// Such snapshots live for hours: a week's horizon would alert on ones gone tomorrow.
  private static Rule snapshotStoreFullSoon() {
    return fullSoon(
        "SnapshotStoreFullSoon",
        "lumeo_snapshot_cow_time_to_full_seconds",
        DAY,
        "The store of snapshot {vg}/{lv} on {host} may be full in {value}",
        " The snapshot is lost then; its origin is not harmed.",
        List.of("Extend it, or remove it if it is no longer needed.", DOCTOR));
  }

  private static Rule snapshotStoreFillingFast() {
    return fillingFast(
        "SnapshotStoreFillingFast",
        "lumeo_snapshot_cow_burn_time_to_full_seconds",
        "The store of snapshot {vg}/{lv} on {host} is full in {value} at the rate of the last"
            + " minutes",
        "when the store is full, the snapshot is lost.",
        List.of("Extend it at once.", DOCTOR));
  }

  private static Rule snapshotInvalid() {
    return flag(
        "SnapshotInvalid",
        new Gauge("lumeo_snapshot_invalid"),
        IT_IS_CRITICAL,
        "Snapshot {vg}/{lv} on {host} is invalid",
        "Its store overflowed: what it held is lost and cannot be brought back. The origin is not"
            + " harmed, but there is no way back to that moment.",
        List.of(
            look("lvs -o+lv_snapshot_invalid,origin {vg}/{lv}"),
            "Take a new snapshot with a larger store."));
  }

  private static Rule snapshotCleanUpFailed() {
    return flag(
        "SnapshotCleanUpFailed",
        new Gauge("lumeo_cleanup_failed"),
        IT_IS_A_WARNING,
        "Policy {policy} could not remove its expired snapshots on {host}",
        "Old snapshots go on holding space, and the pool fills sooner than foreseen.",
        List.of(
            look("lumeo audit list --actor policy:{policy}"),
            "A snapshot that is mounted or exported cannot be removed: unmount it, and the next run"
                + " removes it."));
  }

  private static Rule poolDataFull() {
    return share(
        "PoolDataFull",
        new Ratio("lumeo_thin_pool_data_used_bytes", "lumeo_thin_pool_data_size_bytes"),
        List.of(new Step(WARNING, 0.80), new Step(WARNING, 0.85), new Step(CRITICAL, 0.90)),
        "Data of pool {vg}/{pool} on {host} is {value} full",
        "When it is full, writes to every volume of the pool wait and then fail, although the"
            + " volumes look as if they had room.",
        List.of(
            "Extend the pool, trim its file systems, or remove snapshots you can spare.", DOCTOR));
  }

  private static Rule poolMetadataFull() {
    return share(
        "PoolMetadataFull",
        new Ratio("lumeo_thin_pool_metadata_used_bytes", "lumeo_thin_pool_metadata_size_bytes"),
        List.of(new Step(WARNING, 0.70), new Step(CRITICAL, 0.85), new Step(CRITICAL, 0.90)),
        "Metadata of pool {vg}/{pool} on {host} is {value} full",
        "When it is full, the whole pool turns read-only and needs a repair, however much data"
            + " space is free.",
        List.of(
            DOCTOR,
            "Each snapshot takes metadata as it departs from its origin: remove what you can"
                + " spare."));
  }

  /// This needs no filling, so it fires at the first poll of a host.
  private static Rule poolMetadataTooSmall() {
    return new Rule(
        "PoolMetadataFillsFirst",
        new Ratio("lumeo_thin_pool_metadata_size_bytes", "lumeo_thin_pool_metadata_needed_bytes"),
        BELOW,
        List.of(new Step(WARNING, 1)),
        0.1,
        Quantity.RATIO,
        FIVE_MINUTES,
        FIVE_MINUTES,
        "Metadata of pool {vg}/{pool} on {host} suffice for only {value} of its data",
        "They are full before the data are, and then the whole pool turns read-only, however much"
            + " data space is free.",
        List.of("Extend the metadata.", DOCTOR));
  }

  private static Rule poolState(
      String name, String state, String what, String meaning, List<String> next) {
    return flag(
        name,
        new Gauge("lumeo_thin_pool_state", Map.of("state", state)),
        IT_IS_CRITICAL,
        "Pool {vg}/{pool} on {host} " + what,
        meaning,
        next);
  }

  private static Rule extensionFailed() {
    return flag(
        "ExtensionFailed",
        new Gauge("lumeo_extension_failed"),
        IT_IS_CRITICAL,
        "{target} on {host} could not be extended",
        "It was to grow and did not, so that it goes on filling towards its end.",
        List.of(
            look("lumeo grow explain --host {host}"),
            DOCTOR,
            "Add space or extend by hand; the next attempt is" + " made after the cool-down."));
  }

  private static Rule groupCannotExtend() {
    return new Rule(
        "GroupCannotExtend",
        new Ratio("lumeo_vg_free_bytes", "lumeo_vg_extension_step_bytes"),
        BELOW,
        List.of(new Step(WARNING, 1)),
        0.1,
        Quantity.RATIO,
        AT_ONCE,
        FIVE_MINUTES,
        "Volume group {vg} on {host} has free only {value} of what its next extension needs",
        "The next automatic extension in this group, which leaves the reserve alone, will be"
            + " smaller than its step or fail, and its pool or snapshot will then fill.",
        List.of(look("vgs {vg}"), DOCTOR));
  }

  private static Rule autoextendMisconfigured() {
    return flag(
        "PoolNotWatched",
        new Gauge("lumeo_thin_pool_autoextend_misconfigured"),
        IT_IS_A_WARNING,
        "Pool {vg}/{pool} on {host} is to be extended by LVM, and LVM will not do it",
        "LVM extends a pool only if its profile tells it to and dmeventd monitors it: this one will"
            + " fill to the end.",
        List.of(
            look("lvs -o+lv_profile,seg_monitor {vg}/{pool}"),
            look("systemctl status lvm2-monitor"),
            DOCTOR));
  }

  private static Rule selfExtensionBeyondLimit() {
    return flag(
        "SelfExtensionBeyondLimit",
        new Gauge("lumeo_thin_pool_extension_over_limit"),
        IT_IS_A_WARNING,
        "LVM's next extension of pool {vg}/{pool} on {host} passes the limits of its growth rule",
        "LVM knows neither a maximum nor a reserve: its next step makes the pool larger than its"
            + " maximum, takes of the group's reserve, or finds no room in the group.",
        List.of(
            look("lumeo grow explain --host {host}"),
            "Give the group another device, raise the maximum, or let Lumeo extend it within its limits with 'mode:"
                + " managed'."));
  }

  private static Rule poolFullSoon() {
    return fullSoon(
        "PoolFullSoon",
        "lumeo_thin_pool_time_to_full_seconds",
        7 * DAY,
        "Pool {vg}/{pool} on {host} may be full in {value} ({resource})",
        "",
        List.of(
            look("lumeo forecast {vg}/{pool} --host {host}"),
            "Plan an extension, or remove what is no longer needed."));
  }

  private static Rule poolFillingFast() {
    return fillingFast(
        "PoolFillingFast",
        "lumeo_thin_pool_burn_time_to_full_seconds",
        "Pool {vg}/{pool} on {host} is full in {value} at the rate of the last minutes",
        "when the pool is full, writes to all of its volumes fail.",
        List.of(look("iostat -x 5 3"), "Find and stop the writer, or extend at once."));
  }

  /// A matter for working hours: by the growth of days.
  private static Rule fullSoon(
      String name,
      String metric,
      double seconds,
      String title,
      String consequence,
      List<String> next) {
    return new Rule(
        name,
        new Gauge(metric, Map.of("quantile", "0.1")),
        BELOW,
        List.of(new Step(WARNING, seconds)),
        seconds / 7,
        Quantity.SECONDS,
        FIVE_MINUTES,
        Duration.ofHours(1),
        title,
        "By its growth so far there is one chance in ten that it is full by then." + consequence,
        next);
  }

  /// What wakes people: by the rate of minutes.
  private static Rule fillingFast(
      String name, String metric, String title, String consequence, List<String> next) {
    return new Rule(
        name,
        new Gauge(metric),
        BELOW,
        List.of(new Step(CRITICAL, 30 * 60)),
        15 * 60,
        Quantity.SECONDS,
        AT_ONCE,
        FIVE_MINUTES,
        title,
        "Something writes much faster than usual; " + consequence,
        next);
  }

  private static Rule fileSystemFull() {
    return new Rule(
        "FileSystemFull",
        new Ratio("lumeo_filesystem_avail_bytes", "lumeo_filesystem_size_bytes"),
        BELOW,
        List.of(new Step(WARNING, 0.10), new Step(CRITICAL, 0.05)),
        0.02,
        Quantity.RATIO,
        AT_ONCE,
        FIVE_MINUTES,
        "File system {mountpoint} on {host} has only {value} left",
        "Programs that write there will fail, even if the pool below has room.",
        List.of(look("df -h {mountpoint}"), DOCTOR));
  }

  private static Rule fileSystemFullSoon() {
    return fullSoon(
        "FileSystemFullSoon",
        "lumeo_filesystem_time_to_full_seconds",
        7 * DAY,
        "File system {mountpoint} on {host} may be full in {value}",
        "",
        List.of(
            look("df -h {mountpoint}"), "Plan an extension, or remove what is no longer needed."));
  }

  private static Rule fileSystemFillingFast() {
    return fillingFast(
        "FileSystemFillingFast",
        "lumeo_filesystem_burn_time_to_full_seconds",
        "File system {mountpoint} on {host} is full in {value} at the rate of the last minutes",
        "when it is full, programs that write there fail.",
        List.of(look("lsof -w +D {mountpoint}"), "Find and stop the writer, or extend at once."));
  }

  private static Rule policyMatchesNothing() {
    return new Rule(
        "PolicyMatchesNothing",
        new Gauge("lumeo_policy_volumes"),
        BELOW,
        List.of(new Step(WARNING, 1)),
        0,
        Quantity.COUNT,
        Duration.ofMinutes(15),
        AT_ONCE,
        "Policy {policy} selects no volume of any host",
        "It protects nothing: a name in it is wrong, or what it was for is gone or is called"
            + " otherwise now.",
        List.of(
            look("lumeo policy show {policy}"),
            look("lumeo volume list"),
            "Correct the policy's volumes, or turn it off with 'enabled: false'."));
  }

  private static Rule growthRuleMatchesNothing() {
    return new Rule(
        "GrowthRuleMatchesNothing",
        new Gauge("lumeo_growth_rule_objects"),
        BELOW,
        List.of(new Step(WARNING, 1)),
        0,
        Quantity.COUNT,
        Duration.ofMinutes(15),
        AT_ONCE,
        "Growth rule {rule} lets nothing grow on any host",
        "What it was for fills to its end: a name in it is wrong, its file system is not mounted or is"
            + " locked, or an earlier rule holds for it.",
        List.of(look("lumeo grow explain"), look("lumeo host show")));
  }

  private static Rule snapshotsLeftBehind() {
    return new Rule(
        "SnapshotsLeftBehind",
        new Gauge("lumeo_snapshots_left_behind"),
        ABOVE,
        IT_IS_A_WARNING,
        0,
        Quantity.COUNT,
        Duration.ofMinutes(15),
        AT_ONCE,
        "Nobody deletes the {value} snapshots that policy {policy} has left on {host}",
        "Their policy is no longer in the configuration: they hold their space until somebody"
            + " removes them.",
        List.of(
            look("lumeo retention explain --host {host}"),
            "If the policy goes on under another id, give it the old one: snapshots belong to it.",
            "If they are not needed, prune them; a dry run shows what would go.",
            look("lumeo snapshot prune {policy} --host {host} --dry-run")));
  }

  private static Rule snapshotRunFailed() {
    return flag(
        "SnapshotRunFailed",
        new Gauge("lumeo_policy_failed"),
        IT_IS_A_WARNING,
        "Policy {policy} on {host} did not take all of its snapshots",
        "What changed since the run before is in no snapshot; the next run comes by the policy's"
            + " schedule.",
        List.of(
            look("lumeo audit list --actor policy:{policy}"),
            "Mend what it names, then run the policy; a dry run shows whether it would work.",
            look("lumeo policy run {policy} --dry-run")));
  }

  private static Rule policyOverdue() {
    return flag(
        "PolicyOverdue",
        new Gauge("lumeo_policy_overdue"),
        IT_IS_A_WARNING,
        "Policy {policy} on {host} has not succeeded for more than one and a half of its periods",
        "The newest snapshot is older than was promised: a mishap now loses more work than it"
            + " should.",
        List.of(
            look("lumeo policy show {policy}"),
            "Look into the audit record for the reason of the last run."));
  }

  private static Rule verificationFailed() {
    return flag(
        "VerificationFailed",
        new Gauge("lumeo_verification_failed"),
        IT_IS_CRITICAL,
        "Snapshots of policy {policy} on {host} could not be proven readable",
        "The newest of them may be worthless, and the volume they were taken of may be damaged as"
            + " well: do not count on them before one is proven again.",
        List.of(
            look("lumeo audit list --actor policy:{policy} --verb snapshot.verify"),
            "Put a hold on the older snapshots, and verify them by hand."));
  }

  private static Rule verificationOld() {
    return new Rule(
        "VerificationOld",
        new Age("lumeo_verify_last_success_timestamp_seconds"),
        ABOVE,
        List.of(new Step(WARNING, 8 * DAY)),
        0,
        Quantity.SECONDS,
        AT_ONCE,
        AT_ONCE,
        "No snapshot of policy {policy} on {host} has been verified for {value}",
        "Nobody knows whether its snapshots could be restored.",
        List.of(
            "Verify one by hand, and look into the audit record for why the last verification"
                + " failed or did not run."));
  }

  /// A line is cut now and then, and copying goes on by itself.
  private static Rule copyFailed() {
    return new Rule(
        "CopyFailed",
        new Gauge("lumeo_copy_failed"),
        ABOVE,
        IT_IS_A_WARNING,
        0,
        Quantity.FLAG,
        Duration.ofMinutes(15),
        AT_ONCE,
        "Snapshots of policy {policy} on {host} cannot be copied to {target}",
        "What is newer than the last copy is lost if its host is. Copying is tried again at least"
            + " every hour, and goes on from where it was.",
        List.of(
            look("lumeo audit list --actor policy:{policy} --verb snapshot.copy"),
            "Mend what it names; to try it at once, copy a snapshot by hand."));
  }

  private static Rule copyOld() {
    return new Rule(
        "CopyOld",
        new Age("lumeo_copied_up_to_timestamp_seconds"),
        ABOVE,
        List.of(new Step(WARNING, 2 * DAY)),
        0,
        Quantity.SECONDS,
        AT_ONCE,
        AT_ONCE,
        "The newest copies on {target} of policy {policy}'s snapshots on {host} are {value} old",
        "If that host is lost, so is all that was written since.",
        List.of(
            look("lumeo policy show {policy}"),
            "If no snapshots were made, mend that first; else see why copying fails or takes so"
                + " long.",
            look("lumeo audit list --verb snapshot.copy")));
  }

  private static Rule deviceMissing() {
    return new Rule(
        "DeviceMissing",
        new Gauge("lumeo_vg_missing_pvs"),
        ABOVE,
        IT_IS_CRITICAL,
        0,
        Quantity.COUNT,
        AT_ONCE,
        FIVE_MINUTES,
        "Volume group {vg} on {host} misses {value} of its devices",
        "Volumes on them are lost or without redundancy, and the group can hardly be changed.",
        List.of(
            look("pvs -o+pv_missing,pv_uuid"),
            "Bring the device back (cable, multipath, power). If a label was overwritten, see \"A group's metadata is lost\" in the handbook.",
            DOCTOR,
            "Do not take it out of the group before you know what lies there."));
  }

  private static Rule hostDown() {
    return new Rule(
        "HostDown",
        new Gauge("lumeo_host_up"),
        BELOW,
        List.of(new Step(CRITICAL, 1)),
        0,
        Quantity.FLAG,
        Duration.ofMinutes(2),
        Duration.ofMinutes(1),
        "Host {host} does not answer",
        "Nothing on it is watched, snapshotted or extended; its other alerts stand as they were.",
        List.of(look("lumeo host show --host {host}")));
  }

  private static Rule inventoryOld() {
    return new Rule(
        "InventoryOld",
        new Gauge("lumeo_inventory_age_seconds"),
        ABOVE,
        List.of(new Step(WARNING, 15 * 60)),
        0,
        Quantity.SECONDS,
        AT_ONCE,
        AT_ONCE,
        "What is known of host {host} is {value} old",
        "Alerts and forecasts of it speak of the past.",
        List.of(
            look("lumeo host show --host {host}"),
            "A command that hangs there often waits for a dead device.",
            look("ps -eo state,pid,args | grep ^D")));
  }

  private static Rule metricAbsent() {
    return new Rule(
        "MetricAbsent",
        new Absent("lumeo_host_up"),
        ABOVE,
        IT_IS_CRITICAL,
        0,
        Quantity.FLAG,
        FIVE_MINUTES,
        AT_ONCE,
        "No host is being watched",
        "Nothing is measured, so that no other alert can come.",
        List.of(look("systemctl status lumeo-agent"), look("journalctl -u lumeo-agent -n 50")));
  }

  private static Rule iopsDropped() {
    return new Rule(
        "IopsDropped",
        new Gauge("lumeo_volume_iops_drop_ratio"),
        ABOVE,
        List.of(new Step(WARNING, 0.5)),
        0.1,
        Quantity.RATIO,
        FIVE_MINUTES,
        FIVE_MINUTES,
        "Volume {vg}/{lv} on {host} does {value} fewer operations than usual at this time",
        "It is asked for work and gets less done than its baseline: a slow device, a rebuild, or"
            + " too many snapshots.",
        List.of(look("iostat -x 5 3"), look("lvs -a -o+sync_percent,snap_percent,devices {vg}")));
  }

  private static Rule latencyHigh() {
    return new Rule(
        "LatencyHigh",
        new Gauge("lumeo_volume_latency_seconds"),
        ABOVE,
        List.of(new Step(WARNING, 0.100)),
        0.020,
        Quantity.SECONDS,
        FIVE_MINUTES,
        FIVE_MINUTES,
        "Operations on volume {vg}/{lv} on {host} take {value}",
        "Whatever waits for this volume is slow.",
        List.of(look("iostat -x 5 3"), look("dmesg | tail -n 50")));
  }

  private static Rule planUnfinished() {
    return new Rule(
        "PlanUnfinished",
        new Gauge("lumeo_unfinished_plans"),
        ABOVE,
        IT_IS_A_WARNING,
        0,
        Quantity.COUNT,
        Duration.ofMinutes(15),
        AT_ONCE,
        "{value} changes on {host} were begun and not ended",
        "A volume may be larger than its file system, or a step half done.",
        List.of(
            "Look into the audit record for the plan and its last step.",
            "The agent finishes or undoes it when it can; it cannot while the host is busy or"
                + " unreachable."));
  }

  private static Rule recordBroken() {
    return flag(
        "RecordBroken",
        new Gauge("lumeo_record_broken"),
        IT_IS_CRITICAL,
        "The record of what was done is broken, or cannot be written",
        "Where it was changed, cut or put together anew, nobody can rely on it; while it cannot be"
            + " written, nothing is changed on any host.",
        List.of(look("lumeo audit verify"), look("df -h /var/log/lumeo")));
  }

  private static Rule channelFailing() {
    return new Rule(
        "ChannelFailing",
        new Gauge("lumeo_alert_channel_failing"),
        ABOVE,
        IT_IS_A_WARNING,
        0,
        Quantity.FLAG,
        FIVE_MINUTES,
        AT_ONCE,
        "Channel {channel} takes no messages",
        "Whoever listens there hears of no trouble.",
        List.of(look("journalctl -u lumeo-agent -n 50"), "Test the channel once it is mended."));
  }

  /// It waits for a second check: a volume is also suspended for a moment while a snapshot is made.
  private static Rule checked(Trouble trouble, List<Step> steps, String title, String meaning) {
    var measure = new Gauge(Observations.TROUBLE, Map.of("code", trouble.code()));
    return flag(trouble.ruleName(), measure, steps, title, meaning, List.of(DOCTOR))
        .withHold(Duration.ofMinutes(2));
  }

  private static String look(String command) {
    return Advice.look(command).line();
  }

  private static Rule share(
      String name,
      Measure measure,
      List<Step> steps,
      String title,
      String meaning,
      List<String> next) {
    return new Rule(
        name,
        measure,
        ABOVE,
        steps,
        0.02,
        Quantity.RATIO,
        AT_ONCE,
        FIVE_MINUTES,
        title,
        meaning,
        next);
  }

  private static Rule flag(
      String name,
      Measure measure,
      List<Step> steps,
      String title,
      String meaning,
      List<String> next) {
    return new Rule(
        name, measure, ABOVE, steps, 0, Quantity.FLAG, AT_ONCE, FIVE_MINUTES, title, meaning, next);
  }
}
