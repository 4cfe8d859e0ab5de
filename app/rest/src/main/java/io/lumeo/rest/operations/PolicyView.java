package io.lumeo.rest.operations;

import io.lumeo.agent.runs.PolicyStatus;
import io.lumeo.agent.runs.UpcomingPolicyRun;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.problem.Message;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A policy with its volumes and schedule.
///
/// @param title defaults to the ID
/// @param selectors the volume selectors, such as `db*:vg0/pg-* [production]`
/// @param volumes the currently selected volumes, such as `db1: vg0/pg-main`
/// @param selected the same volumes, with the system and the name in separate fields
/// @param lastRun the latest run on any system, or null
/// @param next the next ten runs
/// @param classicSnapshots null if the policy takes none
/// @param warnings about the location of a new repository; empty except in the response to an edit
public record PolicyView(
    String id,
    String title,
    boolean enabled,
    String schedule,
    String zone,
    long jitterSeconds,
    RetentionView retention,
    List<String> selectors,
    List<String> volumes,
    List<SelectedVolume> selected,
    PolicyStatus.@Nullable LastRun lastRun,
    List<ReplicationView> copies,
    List<PolicyBackupsView> backups,
    List<UpcomingPolicyRun> next,
    int perOrigin,
    SnapshotSettings.@Nullable OriginGrowth onOriginGrowth,
    @Nullable ClassicSnapshotsView classicSnapshots,
    List<Message> warnings) {

  /// A volume that a policy selects.
  public record SelectedVolume(String system, String name) {}

  /// The write cost of a policy's classic snapshots.
  ///
  /// @param volumes the volumes that get classic snapshots
  /// @param kept the most that are kept of each volume
  /// @param writes the most disk writes that the first write to a block then causes
  public record ClassicSnapshotsView(List<String> volumes, int kept, int writes) {}

  /// The replication status from one system to another.
  ///
  /// @param upTo the time up to which all snapshots are replicated; null if none is
  public record ReplicationView(
      String system, String target, @Nullable String pool, @Nullable Instant upTo) {}

  /// The backups of a policy in one repository.
  ///
  /// @param problems the open failures of its backups, verifications, prunes and drills
  public record PolicyBackupsView(
      String repository,
      RetentionView retention,
      List<String> problems,
      List<VolumeBackupState> volumes) {}

  /// The last good backup of one of a policy's volumes in one repository.
  ///
  /// @param backedUpAt null if there is none
  /// @param overdue whether it is older than the policy's `maximumAge`
  public record VolumeBackupState(
      String system, String name, @Nullable Instant backedUpAt, boolean overdue) {}

  /// The number of snapshots that each rule keeps; 0 disables a rule.
  ///
  /// @param deletedVolumeDays the age at which the snapshots of deleted volumes expire, rounded up
  public record RetentionView(
      @Nullable Integer hourly,
      @Nullable Integer daily,
      @Nullable Integer weekly,
      @Nullable Integer monthly,
      @Nullable Integer quarterly,
      @Nullable Integer yearly,
      @Nullable Integer last,
      @Nullable Integer minKeep,
      @Nullable Integer deletedVolumeDays) {}
}
