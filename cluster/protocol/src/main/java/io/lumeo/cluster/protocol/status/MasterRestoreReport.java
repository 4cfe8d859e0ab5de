package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.files.FileSegment;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The progress and result of restoring the masters from a backup.
///
/// @param finishedAt null until the cluster is serving again
/// @param waitReasons the reasons why the restore is waiting, each with advice
/// @param reportedDatanodes the datanodes that have reported their replicas
/// @param volumes the volumes whose state on the datanodes differs from the backup
/// @param missingFiles the first 1,000 paths with a version whose data is no longer where the
///   backup expects it
/// @param orphans extents that belong to no volume; kept until adopted or discarded
/// @param staleDatanodes datanodes that missed the restore and are excluded with their replicas
/// @param suspendedKeys the ids of restored S3 access keys that are not yet confirmed or revoked
/// @param lostSegments the segments that no datanode has, but files still refer to; since protocol
///   1.3
/// @param expiryPaused whether nothing is deleted by age; null before protocol 1.3
@RecordBuilder
public record MasterRestoreReport(
    @Nullable Instant finishedAt,
    List<String> waitReasons,
    List<String> reportedDatanodes,
    List<ChangedVolume> volumes,
    List<String> missingFiles,
    List<OrphanGroup> orphans,
    List<String> staleDatanodes,
    List<String> suspendedKeys,
    List<Long> lostSegments,
    @Nullable Boolean expiryPaused)
    implements MasterRestoreReportRecordBuilder.With {
  /// The maximum length of `missingFiles`.
  public static final int MAX_MISSING_FILES = 1000;

  /// Returns the volumes of segments that may have received files since the backup. Each is left
  /// untouched until it is discarded, which loses only those files.
  public List<String> heldSegments() {
    return volumes.stream().map(ChangedVolume::name).filter(FileSegment::isHidden).toList();
  }

  /// A volume, snapshot or [FileSegment] volume that has changed since the backup.
  ///
  /// @param newerExtents extents written since the backup, for which the datanodes' version is used
  /// @param missingExtents extents that no datanode has anymore, which are unreadable
  public record ChangedVolume(String name, int newerExtents, int missingExtents) {}

  /// A group of orphan extents that were written for the same volume.
  ///
  /// @param volume the volume's name, if known
  /// @param sizeBytes the volume's size
  /// @param mappedBytes the data in the extents, counting one replica each
  public record OrphanGroup(
      String id,
      OrphanCause kind,
      @Nullable String volume,
      int extents,
      long sizeBytes,
      long mappedBytes) {}

  /// The reason why extents belong to no volume.
  public enum OrphanCause {
    /// Their volume was created after the backup.
    NEW_VOLUME,
    /// Their volume has newer extents; these belong to snapshots taken after the backup.
    EARLIER_CONTENT,
    /// Their volume was rolled back after the backup and before they were written.
    ROLLED_BACK,
    /// They are erasure-coded fragments that the backup does not know.
    FRAGMENTS
  }
}
