package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Access to the content of the volumes of a [StorageSystem], for copies, backups and inspections.
/// Thread-safe.
public interface VolumeDataAccess {
  /// Computes the ranges in which a thin snapshot may differ from another of the same volume.
  ///
  /// @param snapshot its UUID
  /// @param base the other snapshot's UUID, or null to compare with an empty volume
  /// @throws StorageException.Unsupported if the system cannot compute it, as for a classic
  ///   snapshot
  SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException;

  /// One page of [#delta]: its first `limit` extents that end after byte `begin`.
  ///
  /// @throws StorageException.Unsupported if the system cannot compute the delta
  default SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var all = delta(snapshot, base);
    var page =
        Stream.concat(all.written().stream(), all.emptied().stream())
            .filter(extent -> extent.end() > begin)
            .sorted(Comparator.comparingLong(VolumeRange::offset))
            .limit(limit)
            .collect(Collectors.toSet());
    return new SnapshotDelta(
        all.written().stream().filter(page::contains).toList(),
        all.emptied().stream().filter(page::contains).toList());
  }

  /// The ranges of a snapshot that are guaranteed not to have been written or discarded by any
  /// program since it was created. A read-only flag that an administrator can toggle is no such
  /// guarantee. Incremental copies verify all other ranges of their base, so a driver may always
  /// omit ranges.
  ///
  /// @param snapshot its UUID
  /// @return disjoint ranges in ascending order
  default List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return List.of();
  }

  /// Whether the mappings of a thin snapshot or copy show that it was written to when it was
  /// complete, even if it is read-only again. False on a system whose snapshots cannot be made
  /// writable.
  ///
  /// @param snapshot its UUID
  default boolean wasWritten(String snapshot) throws StorageException {
    return false;
  }

  /// A digest of the checksums against which the system verifies each read of these ranges. If two
  /// volumes have the same, a read of either returns the same data or fails. It reads no data, so
  /// it does not see damage below the system.
  ///
  /// @param volume its UUID
  /// @param ranges one of [VolumeRange#batches]
  /// @return empty unless all of the data has such checksums
  default Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
      throws StorageException {
    return Optional.empty();
  }

  /// The logical sector size of a pool's volumes, in bytes.
  ///
  /// @param pool its uuid
  default int sectorBytes(String pool) throws StorageException {
    return UnitFormat.SECTOR_BYTES;
  }

  /// Opens ranges of a volume for a transfer from or to another system. The volume is in use until
  /// the result is closed.
  ///
  /// @param volume its UUID
  /// @param extents ascending, disjoint and aligned to 512 bytes
  /// @param writable allowed only for a volume created by [io.lumeo.storage.plan.Change.BeginCopy]
  /// @throws StorageException.Refused if write access is requested for any other volume
  VolumeRangeChannel open(String volume, List<VolumeRange> extents, boolean writable)
      throws StorageException;

  /// Inspects a snapshot through a private, temporary clone or read-only view.
  ///
  /// @throws StorageException if the inspection cannot be run; failed checks are reported in the
  ///   result
  SnapshotInspectionReport inspect(SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException;
}
