package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.thin.Progress;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.io.OutputStream;

/// What is done with the metadata file or device of a pool alone, while nobody has it open. Each
/// method locks it, and throws [StorageException.Busy] if somebody else has. See [Recovery] for
/// repair and restore.
public final class MetadataTools {
  private MetadataTools() {}

  /// Checks the structure, and the reference counts of metadata and of data. Writes nothing.
  public static CheckReport check(PoolFiles files, Progress progress) throws IOException {
    try (var device = files.open(files.metadata(), FileDevice.Access.READ_ONLY)) {
      device.lockExclusively();
      return new MetadataCheck(device, progress).run();
    }
  }

  /// As [#check(PoolFiles, Progress)], of a device that the caller has open and locked.
  public static CheckReport check(BlockDevice metadata, Progress progress) throws IOException {
    return new MetadataCheck(metadata, progress).run();
  }

  /// Checks and, if there is no problem, clears the needs-check flag and rebuilds stale hints.
  /// Returns what holds afterwards.
  public static CheckReport clearNeedsCheck(PoolFiles files, Progress progress) throws IOException {
    try (var device = files.open(files.metadata(), FileDevice.Access.READ_WRITE)) {
      device.lockExclusively();
      var found = new MetadataCheck(device, progress).run();
      if (!found.problems().isEmpty() || (!found.needsCheck() && found.staleHints() == 0)) {
        return found;
      }
      PoolMetadata.clearNeedsCheck(device);
      return new MetadataCheck(device, progress).run();
    }
  }

  /// Writes the XML of `thin_dump`, every mapping spelled out, and flushes `out`.
  ///
  /// @throws StorageException.Damaged at the first damage; the XML then has no end
  public static void dump(PoolFiles files, OutputStream out, Progress progress) throws IOException {
    try (var device = files.open(files.metadata(), FileDevice.Access.READ_ONLY)) {
      device.lockExclusively();
      new MetadataDump(device, out, progress).run();
    }
  }
}
