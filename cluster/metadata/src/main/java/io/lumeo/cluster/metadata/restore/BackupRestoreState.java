package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.problem.RemedyAction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The state of a running backup, of a restore in progress, and of the last completed restore.
public final class BackupRestoreState {
  /// The id of the running data backup, or null. While it runs, no extent up to [#maxHeldPid] is
  /// deleted.
  public @Nullable String activeBackup;

  public long maxHeldPid;

  /// The parts received so far of the snapshot being restored.
  public final List<String> loadedParts = new ArrayList<>();

  /// The attempt whose file rows the store has.
  public long loadAttempt;

  /// The restored state, once its last part has arrived. Not persisted, because it takes over
  /// immediately.
  public @Nullable ClusterMetadataTables replacement;

  /// Null unless this state comes from a backup.
  public @Nullable Instant restoredAt;

  /// The datanodes that took part in the restore or joined empty afterwards.
  public final TreeSet<String> admitted = new TreeSet<>();

  public final List<MasterRestoreReport.ChangedVolume> changedVolumes = new ArrayList<>();
  public final List<String> missingFiles = new ArrayList<>();

  /// The segments of the backup that the datanodes no longer had.
  public final TreeSet<Long> lostSegments = new TreeSet<>();

  /// Whether nothing may be deleted because of its age. A restore sets this, since retention may
  /// have been extended after the backup, and only an administrator clears it.
  public boolean isExpiryPaused;

  public final TreeMap<Long, OrphanExtent> orphans = new TreeMap<>();

  /// Whether a datanode must keep an extent that is not in the extent table.
  public boolean shouldKeep(long pid, String node) {
    var extent = orphans.get(pid);
    return pid <= maxHeldPid || (extent != null && extent.nodes().contains(node));
  }

  /// Whether a segment must not be written, compacted, erasure-coded or deleted. Either it may
  /// contain files unknown to the masters, until the operator discards them, or it is lost, until
  /// its spans are relinked or deleted.
  public boolean isHeld(FileSegmentRow segment) {
    return (segment.spanCount > 0 && lostSegments.contains(segment.id))
        || (!changedVolumes.isEmpty()
            && changedVolumes.contains(
                new MasterRestoreReport.ChangedVolume(segment.volume(), 1, 0)));
  }

  /// Checks a command against [#isExpiryPaused].
  ///
  /// @throws ClusterException `REFUSED` if it deletes by age while expiry is paused
  public void checkExpiry(ClusterMetadataCommand command) throws ClusterException {
    if (isExpiryPaused && deletesByAge(command)) {
      throw new ClusterException(
          ClusterException.Code.REFUSED,
          "expiry is paused because the masters were restored from a backup",
          RemedyAction.RESUME_EXPIRY.of().withInstruction("resume it with '{command}'"));
    }
  }

  private static boolean deletesByAge(ClusterMetadataCommand command) {
    return switch (command) {
      case ClusterMetadataCommand.ExpireDueVersions _ -> true;
      case ClusterMetadataCommand.ChangeFiles c ->
          switch (c.change()) {
            case ClusterFileChange.ExpireVersions _, ClusterFileChange.ExpireObject _ -> true;
            case ClusterFileChange.AbortUpload abort -> abort.ifIdle();
            default -> false;
          };
      default -> false;
    };
  }

  void discard(String id) {
    orphans.values().removeIf(extent -> extent.group().equals(id));
    changedVolumes.removeIf(it -> FileSegment.isHidden(id) && it.name().equals(id));
  }

  /// Returns the orphan extents by [OrphanExtent#group].
  public SortedMap<String, List<OrphanExtent>> orphanGroups() {
    return orphans.values().stream()
        .collect(Collectors.groupingBy(OrphanExtent::group, TreeMap::new, Collectors.toList()));
  }
}
