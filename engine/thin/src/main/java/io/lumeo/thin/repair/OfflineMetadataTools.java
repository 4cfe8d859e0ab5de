package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.io.OutputStream;

/// Check and dump operations on the metadata of a closed pool. Each method locks the metadata, and
/// throws [io.lumeo.block.StorageException.Busy] if it is already locked. See
/// [PoolMetadataRecovery] for repair and restore.
public final class OfflineMetadataTools {
  private OfflineMetadataTools() {}

  /// Checks the structure and the metadata and data reference counts. Writes nothing.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if the pool is open
  /// @throws IOException if the metadata cannot be read or the check is canceled
  public static PoolMetadataCheckReport check(PoolFiles files, PoolProgressMonitor progress)
      throws IOException {
    try (var device = files.open(files.metadata(), FileDevice.AccessMode.READ_ONLY)) {
      device.lockExclusively();
      return new PoolMetadataChecker(device, progress).run();
    }
  }

  /// Like [#check(PoolFiles, PoolProgressMonitor)], for a device that the caller has opened and
  /// locked.
  ///
  /// @throws IOException if the device cannot be read or the check is canceled
  public static PoolMetadataCheckReport check(BlockDevice metadata, PoolProgressMonitor progress)
      throws IOException {
    return new PoolMetadataChecker(metadata, progress).run();
  }

  /// Runs a check and, if it finds no problem, clears the needs-check flag and rebuilds stale
  /// hints. Returns a report of the resulting state.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if the pool is open
  /// @throws IOException if an I/O error occurs or the check is canceled
  public static PoolMetadataCheckReport clearNeedsCheck(
      PoolFiles files, PoolProgressMonitor progress) throws IOException {
    try (var device = files.open(files.metadata(), FileDevice.AccessMode.READ_WRITE)) {
      device.lockExclusively();
      var found = new PoolMetadataChecker(device, progress).run();
      if (!found.problems().isEmpty() || (!found.needsCheck() && found.staleHints() == 0)) {
        return found;
      }
      PoolMetadata.clearNeedsCheck(device);
      return new PoolMetadataChecker(device, progress).run();
    }
  }

  /// Writes the XML of `thin_dump`, with all mappings in full, and flushes `out`.
  ///
  /// @throws io.lumeo.block.StorageException.Damaged at the first damage; the XML is then left
  ///   unterminated
  public static void dump(PoolFiles files, OutputStream out, PoolProgressMonitor progress)
      throws IOException {
    try (var device = files.open(files.metadata(), FileDevice.AccessMode.READ_ONLY)) {
      device.lockExclusively();
      new PoolMetadataDumper(device, out, progress).run();
    }
  }
}
