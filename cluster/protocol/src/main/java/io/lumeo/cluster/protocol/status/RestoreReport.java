package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.files.Segment;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// How far a restore of the masters from a backup is, and what it has found.
///
/// @param finishedAt null until the cluster serves again
/// @param waitsFor what keeps it from that, each with what to do
/// @param heard the datanodes that have told what they hold
/// @param volumes those of the backup that the datanodes know otherwise
/// @param missingFiles the first thousand files of the backup whose bytes are not where it has them
/// @param found what belongs to none of them; it is kept until it is adopted or discarded
/// @param latecomers datanodes that have missed the restore, and are kept out with what they hold
/// @param suspendedKeys the ids of the backup's S3 access keys that are not yet confirmed or
///   revoked
public record RestoreReport(
    @Nullable Instant finishedAt,
    List<String> waitsFor,
    List<String> heard,
    List<Changed> volumes,
    List<String> missingFiles,
    List<Found> found,
    List<String> latecomers,
    List<String> suspendedKeys) {
  /// The most that `missingFiles` has.
  public static final int MOST_FILES_TOLD = 1000;

  /// The volumes of the segments that may have got files since the backup. Each stays as it is
  /// until it is discarded, which gives up only those files.
  public List<String> heldSegments() {
    return volumes.stream().map(Changed::name).filter(Segment::isHidden).toList();
  }

  /// A volume or snapshot of the backup, or the hidden volume of a [Segment].
  ///
  /// @param newerExtents those that were written since, and are taken as the datanodes have them
  /// @param missingExtents those that no datanode has any more; they cannot be read
  public record Changed(String name, int newerExtents, int missingExtents) {}

  /// Extents that were written for one volume.
  ///
  /// @param volume its name, if the cluster knows it
  /// @param sizeBytes of that volume
  /// @param mappedBytes what the extents hold, of one replica each
  public record Found(
      String id,
      Kind kind,
      @Nullable String volume,
      int extents,
      long sizeBytes,
      long mappedBytes) {}

  /// Why extents belong to no volume.
  public enum Kind {
    /// Their volume was made after the backup.
    NEW_VOLUME,
    /// Their volume has newer ones: they are of snapshots that were taken after the backup.
    EARLIER_CONTENT,
    /// Their volume was rolled back between the backup and their writing.
    ROLLED_BACK,
    /// They are erasure-coded fragments of files that the backup does not have so.
    FRAGMENTS
  }
}
