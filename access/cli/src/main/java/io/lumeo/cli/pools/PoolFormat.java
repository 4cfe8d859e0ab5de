package io.lumeo.cli.pools;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Size;
import io.lumeo.cli.storage.PoolSettings;
import io.lumeo.pools.PoolOptionChanges;
import io.lumeo.thin.PoolFiles;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The format options of a new pool.
public final class PoolFormat {
  /// The minimum for a pool in its own directory. The file is sparse, so it costs no space.
  private static final long LEAST_DATA_BYTES = 16L << 30;

  private static final long LEAST_BLOCK_BYTES = 64 << 10;
  private static final long MOST_BLOCK_BYTES = 1 << 30;

  /// Made by picocli, which then fills it.
  public PoolFormat() {}

  @Option(
      names = "--data-size",
      paramLabel = "SIZE",
      description =
          "Size of the data (default: that of an existing file or device; else nine tenths of the"
              + " file system's free space, 16GiB at least, as a sparse file).")
  @Nullable Size dataSize;

  @Option(
      names = "--meta-size",
      paramLabel = "SIZE",
      description = "Size of the metadata (default: by the size of the data).")
  @Nullable Size metadataSize;

  @Option(
      names = "--block-size",
      paramLabel = "SIZE",
      defaultValue = "64K",
      description = "Size of a data block: 64K to 1G in steps of 64K (default: 64K).")
  Size blockSize = new Size(64 << 10);

  @Option(
      names = "--skip-block-zeroing",
      description = "The kernel's word for --zero-new-blocks false.")
  boolean skipBlockZeroing;

  @Mixin PoolSettings settings = new PoolSettings();

  /// Whether the pool is asked to be read-only.
  public boolean isReadOnly() {
    return settings.isReadOnly();
  }

  /// What to make in `files`.
  public Volumes.Format format(PoolFiles files) throws IOException {
    var blockBytes = blockSize.bytes();
    if (blockBytes < LEAST_BLOCK_BYTES
        || blockBytes > MOST_BLOCK_BYTES
        || blockBytes % LEAST_BLOCK_BYTES != 0) {
      throw new StorageException.InvalidArgument(
          "a data block of %s is not possible; choose 64 KiB to 1 GiB in steps of 64 KiB"
              .formatted(blockSize));
    }
    var dataBytes = dataBytes(files);
    PoolOptionChanges.requirePossible(settings.change(""), dataBytes);
    return new Volumes.Format(
        blockBytes, dataBytes, metadataSize == null ? 0 : metadataSize.bytes(), options());
  }

  private long dataBytes(PoolFiles files) throws IOException {
    if (dataSize != null) {
      return dataSize.bytes();
    }
    var data = files.data();
    if (Files.exists(data)) {
      try (var device = files.open(data, FileDevice.Access.READ_ONLY)) {
        return device.sizeBytes();
      }
    }
    var free = NewPool.existingFolder(data).toFile().getUsableSpace();
    var generous = Math.max(LEAST_DATA_BYTES, free / 10 * 9);
    return generous - generous % blockSize.bytes();
  }

  private PoolOptions options() throws StorageException {
    return PoolOptionChanges.apply(
        settings.change(""),
        PoolOptions.DEFAULT.withZeroNewBlocks(!skipBlockZeroing),
        blockSize.bytes());
  }
}
