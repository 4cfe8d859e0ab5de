package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.checksum.ChecksumCoverage;
import io.lumeo.thin.checksum.ChecksumFile;
import io.lumeo.thin.disk.DiskErrorLog;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.metadata.Superblock;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.util.Optional;

/// A pool's open checksum file.
record ChecksumStore(PoolDisk disk, ChecksumFile file) implements Closeable {
  private static final System.Logger LOG = System.getLogger(ChecksumStore.class.getName());

  /// Opens the checksums of a pool whose metadata is locked.
  @FunctionalInterface
  interface Opener {
    /// Returns nothing if the pool has to do without checksums until it is opened again.
    Optional<ChecksumStore> open(Superblock superblock, DiskErrorLog errors, boolean readOnly)
        throws IOException;
  }

  /// Uses the file beside the catalog, and creates it if necessary. A pool must open on a full or
  /// failing disk, so it does without a file that cannot be written.
  static Opener in(PoolFiles files, long regionBytes) {
    var name = String.valueOf(files.checksums().getFileName());
    return (superblock, errors, readOnly) -> {
      if (readOnly && Files.notExists(files.checksums())) {
        return Optional.empty();
      }
      try (var directory = TrustedDirectory.openParentOf(files.checksums())) {
        try {
          return on(openDevice(directory, name, readOnly), regionBytes)
              .open(superblock, errors, readOnly);
        } catch (IOException e) {
          if (e instanceof StorageException && !(e instanceof StorageException.OutOfSpace)) {
            throw e;
          }
          LOG.log(Level.WARNING, "the pool opens without checksums: {0}", e.getMessage());
          if (!readOnly && directory.exists(name)) {
            directory.delete(name); // the next write would make it wrong
            directory.flush();
          }
          return Optional.empty();
        }
      }
    };
  }

  /// Takes ownership of a device, and formats it unless it belongs to the pool's last commit.
  static Opener on(BlockDevice device, long regionBytes) {
    return (superblock, errors, readOnly) -> {
      var disk = new PoolDisk(device, errors, false);
      try {
        var file = ChecksumFile.open(disk, superblock.checksumStamp());
        if (file.isEmpty() && !readOnly) {
          file = Optional.of(format(disk, superblock, regionBytes));
        }
        if (file.isEmpty()) {
          disk.close();
        }
        return file.map(valid -> new ChecksumStore(disk, valid));
      } catch (IOException | RuntimeException e) {
        try (disk) {
          throw e;
        }
      }
    };
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }

  private static ChecksumFile format(PoolDisk disk, Superblock superblock, long regionBytes)
      throws IOException {
    if (superblock.dataMap().allocatedCount() == 0) {
      return ChecksumFile.format(disk, regionBytes, ChecksumCoverage.COMPLETE);
    }
    LOG.log(Level.INFO, "the pool has no valid checksums; the next scrub computes them");
    return ChecksumFile.format(disk, regionBytes, ChecksumCoverage.NONE);
  }

  private static FileDevice openDevice(TrustedDirectory directory, String name, boolean readOnly)
      throws IOException {
    if (readOnly) {
      return directory.openDevice(name, FileDevice.AccessMode.READ_ONLY);
    }
    if (!directory.exists(name)) {
      // A checksum reveals whether a page has a known content.
      directory.create(name, TrustedDirectory.PRIVATE).close();
      directory.chownToOwner(name);
      directory.flush();
    }
    var device = directory.openDevice(name, FileDevice.AccessMode.READ_WRITE);
    device.disableCopyOnWrite();
    return device;
  }
}
