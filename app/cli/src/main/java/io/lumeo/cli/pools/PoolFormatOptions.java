package io.lumeo.cli.pools;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.storage.PoolSettingOptions;
import io.lumeo.service.pool.PoolSpec;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The format options of a new pool.
public final class PoolFormatOptions {

  /// Called by picocli.
  public PoolFormatOptions() {}

  @Option(
      names = "--data-size",
      paramLabel = "SIZE",
      description =
          "Data size (default: the size of an existing file or device; otherwise a sparse"
              + " file of 90 percent of the free space, at least 16GiB).")
  @Nullable ByteSize dataSize;

  @Option(
      names = "--meta-size",
      paramLabel = "SIZE",
      description = "Metadata size (default: derived from the data size).")
  @Nullable ByteSize metadataSize;

  @Option(
      names = "--block-size",
      paramLabel = "SIZE",
      defaultValue = "64K",
      description = "Size of a data block: 64K to 1G in steps of 64K (default: 64K).")
  ByteSize blockSize = new ByteSize(64 << 10);

  @Option(names = "--skip-block-zeroing", description = "Same as --zero-new-blocks false.")
  boolean skipBlockZeroing;

  @Option(
      names = "--auto-extend-step",
      paramLabel = "SIZE",
      description = "Grow the data automatically by this size.")
  @Nullable ByteSize autoExtendStep;

  @Option(
      names = "--auto-extend-max",
      paramLabel = "SIZE",
      description = "Never grow beyond this size.")
  @Nullable ByteSize autoExtendMaximum;

  @Mixin PoolSettingOptions settings = new PoolSettingOptions();

  /// Whether the pool is asked to be read-only.
  public boolean isReadOnly() {
    return settings.isReadOnly();
  }

  public PoolSpec spec() {
    return new PoolSpec(
        dataSize == null ? null : dataSize.bytes(),
        metadataSize == null ? 0 : metadataSize.bytes(),
        blockSize.bytes(),
        skipBlockZeroing,
        settings.change(autoExtendStep, autoExtendMaximum));
  }
}
