package io.lumeo.thin.metadata;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;

/// Validates and converts data block sizes.
public final class DataBlockSize {
  static final int MIN_SECTORS = 128;
  public static final int MAX_SECTORS = 2_097_152;

  private DataBlockSize() {}

  public static boolean isValidSectors(long sectors) {
    return sectors >= MIN_SECTORS && sectors <= MAX_SECTORS && sectors % MIN_SECTORS == 0;
  }

  /// Converts a data block size to sectors.
  ///
  /// @throws StorageException.InvalidArgument unless 64 KiB to 1 GiB in steps of 64 KiB
  public static int sectorsOf(long dataBlockBytes) throws StorageException {
    long sectors = dataBlockBytes / BlockDevice.SECTOR_BYTES;
    if (dataBlockBytes % BlockDevice.SECTOR_BYTES != 0 || !isValidSectors(sectors)) {
      throw new StorageException.InvalidArgument(
          "invalid data block size of %d bytes: expected 64 KiB to 1 GiB in steps of 64 KiB"
              .formatted(dataBlockBytes));
    }
    return (int) sectors;
  }
}
