package io.lumeo.service.pool;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.pools.PoolProperties;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/// The format and properties of a new pool.
///
/// @param dataSize in bytes; null for that of an existing file, or most of the free space
/// @param metadataBytes 0 to derive it from the data size
public record PoolSpec(
    @Nullable Long dataSize, long metadataBytes, long blockBytes, PropertyValues properties) {

  /// The minimum for a pool in its own directory. The file is sparse, so it costs no space.
  private static final long MIN_DATA_BYTES = 16L << 30;

  private static final long MIN_BLOCK_BYTES = 64 << 10;

  private static final long MAX_BLOCK_BYTES = 1 << 30;

  /// A sparse pool about as large as the free space.
  public static final PoolSpec DEFAULT =
      new PoolSpec(null, 0, MIN_BLOCK_BYTES, PropertyValues.NONE);

  /// Computes the format of a new pool in `files`.
  ///
  /// @throws IOException if a size or setting is invalid, or the data file cannot be read
  public ThinVolumeManager.FormatOptions format(PoolFiles files) throws IOException {

    if (blockBytes < MIN_BLOCK_BYTES
        || blockBytes > MAX_BLOCK_BYTES
        || blockBytes % MIN_BLOCK_BYTES != 0) {
      throw new StorageException.InvalidArgument(
          "invalid data block size %s: expected 64 KiB to 1 GiB in steps of 64 KiB"
              .formatted(HumanFormat.bytes(blockBytes)));
    }
    var dataBytes = dataBytes(files);
    return new ThinVolumeManager.FormatOptions(
        blockBytes,
        dataBytes,
        metadataBytes,
        PoolProperties.initial(properties, dataBytes, blockBytes));
  }

  private long dataBytes(PoolFiles files) throws IOException {
    if (dataSize != null) {
      return dataSize;
    }
    var data = files.data();
    if (Files.exists(data)) {
      try (var device = files.open(data, FileDevice.AccessMode.READ_ONLY)) {
        return device.sizeBytes();
      }
    }
    var free = NewPoolValidator.existingDirectory(data).toFile().getUsableSpace();
    var sizeBytes = Math.max(MIN_DATA_BYTES, free / 10 * 9);
    return sizeBytes - sizeBytes % blockBytes;
  }
}
