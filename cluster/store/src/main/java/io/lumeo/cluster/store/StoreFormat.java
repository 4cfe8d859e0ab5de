package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.security.SecureRandom;

/// The size parameters for formatting a new store.
///
/// @param capacityBytes rounded down to whole blocks
record StoreFormat(long capacityBytes, ExtentGeometry geometry, long logBytes) {
  private static final int MIN_BLOCK_BYTES = 64 << 10;

  /// Sizes the log at 1/64 of the capacity, between 16 and 128 MiB.
  static StoreFormat of(long capacityBytes, ExtentGeometry geometry)
      throws StorageException.InvalidArgument {
    int block = geometry.blockBytes();
    if (block <= 0 || block % MIN_BLOCK_BYTES != 0 || block > StoreEncoding.ZEROES.byteSize()) {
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
    return new StoreFormat(blocks * block, geometry, logMebibytes << 20);
  }

  /// The size of a new file, with its label.
  long fileBytes(StoreFileType part) {
    return part.contentOffset
        + switch (part) {
          case LOG -> logBytes;
          case DATA -> capacityBytes;
          case CHECKSUMS -> ChecksummedDevice.checksumBytes(capacityBytes);
          case METADATA -> StoreSpaceManager.METADATA_STEP_BYTES;
          case EXTENTS -> 0;
        };
  }

  /// Durably formats an empty store. The files must have their final sizes and contain only holes.
  void write(StoreFileSet files) throws IOException {
    files.get(StoreFileType.LOG).allocate(0, logBytes);
    files.get(StoreFileType.METADATA).allocate(0, StoreSpaceManager.METADATA_STEP_BYTES);
    var label =
        new StoreFileLabel(
            new SecureRandom().nextLong(), geometry, (int) (logBytes / StoreEncoding.SECTOR), 0, 0);
    var journal =
        new StoreJournal(
            files, label, Runnable::run, new StoreHealth(files.get(StoreFileType.LOG).name()));
    ThinPool.format(
        new JournaledDevice(journal, StoreFileType.METADATA),
        new JournaledDevice(journal, StoreFileType.DATA),
        geometry.blockBytes());
    journal.seal();
    journal.commit();
    journal.checkpoint();
  }
}
