package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.security.SecureRandom;

/// The size parameters for formatting a new store.
///
/// @param capacityBytes rounded down to whole blocks
record ExtentStoreFormat(long capacityBytes, ExtentGeometry geometry, long logBytes) {
  private static final int MIN_BLOCK_BYTES = 64 << 10;

  /// Sizes the log at 1/64 of the capacity, between 16 and 128 MiB.
  static ExtentStoreFormat of(long capacityBytes, ExtentGeometry geometry)
      throws StorageException.InvalidArgument {
    int block = geometry.blockBytes();
    if (block <= 0
        || block % MIN_BLOCK_BYTES != 0
        || block > ExtentStoreEncoding.ZEROES.byteSize()) {
      throw new StorageException.InvalidArgument(
          "invalid block size of %d bytes: expected a multiple of 64 KiB up to 1 MiB"
              .formatted(block));
    }
    long blocks = capacityBytes / block;
    if (blocks < 1 || blocks >= Integer.MAX_VALUE) {
      throw new StorageException.InvalidArgument(
          "invalid store capacity of %d bytes: must be between %d and %d bytes"
              .formatted(capacityBytes, block, (Integer.MAX_VALUE - 1L) * block));
    }
    long logMebibytes = Math.clamp((capacityBytes / 64) >> 20, 16, 128);
    return new ExtentStoreFormat(blocks * block, geometry, logMebibytes << 20);
  }

  /// The size of a new file, with its label.
  long fileBytes(ExtentStoreFileType part) {
    return part.contentOffset
        + switch (part) {
          case LOG -> logBytes;
          case DATA -> capacityBytes;
          case CHECKSUMS -> ChecksummedDevice.checksumBytes(capacityBytes);
          case METADATA -> ExtentStoreSpaceManager.METADATA_STEP_BYTES;
          case EXTENTS -> 0;
        };
  }

  /// Durably formats an empty store. The files must have their final sizes and contain only holes.
  void write(ExtentStoreFileSet files) throws IOException {
    files.get(ExtentStoreFileType.LOG).allocate(0, logBytes);
    files
        .get(ExtentStoreFileType.METADATA)
        .allocate(0, ExtentStoreSpaceManager.METADATA_STEP_BYTES);
    var label =
        new ExtentStoreFileLabel(
            new SecureRandom().nextLong(),
            geometry,
            (int) (logBytes / ExtentStoreEncoding.SECTOR),
            0,
            0);
    var journal =
        new ExtentStoreJournal(
            files,
            label,
            Runnable::run,
            new ExtentStoreHealth(files.get(ExtentStoreFileType.LOG).name()),
            System::nanoTime);
    ThinPool.format(
        new JournaledDevice(journal, ExtentStoreFileType.METADATA),
        new JournaledDevice(journal, ExtentStoreFileType.DATA),
        geometry.blockBytes());
    journal.seal();
    journal.commit();
    journal.checkpoint();
  }
}
