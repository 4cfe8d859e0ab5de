package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Reads and repairs the data of a [StorageSystem] that does not scrub itself. Needs a pool with
/// [StorageCapability#SCRUB]. Thread-safe.
public interface ScrubAccess {
  /// Visits the mappings of a thin volume or snapshot that overlap a range, in any order.
  void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException;

  /// Reads ranges of a thin volume or snapshot from the disk, bypassing caches.
  ///
  /// @param ranges as for [VolumeDataAccess#open]
  /// @return a checksum for each of their [units][io.lumeo.storage.content.DataChecksums#units]; a
  ///   read error yields [io.lumeo.storage.content.DataChecksums#UNREADABLE]
  List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException;

  /// Like [#checksums(String, List, int)], and passes the number of bytes read to `onRead`: for
  /// each unit if the driver can, and otherwise at the end.
  default List<String> checksums(
      String volume, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException {
    var checksums = checksums(volume, ranges, unitBytes);
    onRead.accept(VolumeRange.totalBytes(ranges));
    return checksums;
  }

  /// Reads the next stored data of a pool from the disk, whichever volumes share it. It records
  /// what does not match its checksums as damage, and computes those that are missing.
  ///
  /// @param offset in the pool's data: 0, or where an earlier step has stopped
  /// @throws StorageException.Unsupported unless the pool [has checksums][Pool#checksums]
  default VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    throw new StorageException.Unsupported("this system has no checksums of its data");
  }

  /// Records that a pool's data has been compared with its backups since its checksums were built.
  ///
  /// @throws StorageException.Unsupported unless the pool [has checksums][Pool#checksums]
  default void confirmChecksums(String pool) throws StorageException {
    throw new StorageException.Unsupported("this system has no checksums of its data");
  }

  /// Rewrites damaged sectors in place, for all volumes and snapshots that share them. Durable on
  /// return.
  ///
  /// @return false, with no effect, if the conditions of the repair do not hold
  /// @throws StorageException.Unsupported unless its pool has [StorageCapability#REPAIR_DATA]
  default boolean repair(String volume, DataRepair repair) throws StorageException {
    throw new StorageException.Unsupported("this system cannot repair data in place");
  }
}
