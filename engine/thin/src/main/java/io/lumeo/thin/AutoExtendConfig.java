package io.lumeo.thin;

import org.jspecify.annotations.Nullable;

/// The settings for extending a pool's data and metadata automatically, when free space is low or
/// runs out.
///
/// @param step when and by how much the data grows
/// @param maximumBytes the size limit of the data file, or [#UNLIMITED]
public record AutoExtendConfig(Step step, long maximumBytes) {
  /// The maximum of a pool that only its disk limits.
  public static final long UNLIMITED = Long.MAX_VALUE;

  /// A fixed data step would be far too large for metadata.
  private static final Proportional DEFAULT_METADATA_STEP = new Proportional(80, 20);

  public AutoExtendConfig {
    if (maximumBytes <= 0) {
      throw new IllegalArgumentException(
          "the auto-extend limit must be positive: %d bytes".formatted(maximumBytes));
    }
  }

  /// Settings with a [Fixed] step.
  public AutoExtendConfig(long stepBytes, long maximumBytes) {
    this(new Fixed(stepBytes), maximumBytes);
  }

  /// When and by how much a device grows.
  public sealed interface Step {
    /// The increment for a device of this size, before it is rounded up to whole blocks.
    long bytesAt(long sizeBytes);
  }

  /// Grows by a positive number of bytes at the pool's low-water mark.
  public record Fixed(long bytes) implements Step {
    public Fixed {
      if (bytes <= 0) {
        throw new IllegalArgumentException(
            "the auto-extend step must be positive: %d bytes".formatted(bytes));
      }
    }

    @Override
    public long bytesAt(long sizeBytes) {
      return bytes;
    }
  }

  /// Grows by a percentage of the current size when usage reaches a percentage of it, as LVM does.
  public record Proportional(int thresholdPercent, int stepPercent) implements Step {
    public Proportional {
      if (thresholdPercent < 1 || thresholdPercent > 99 || stepPercent < 1) {
        throw new IllegalArgumentException(
            ("invalid threshold %d %% or step %d %% for auto-extend: the threshold must be 1"
                    + " to 99 and the step at least 1")
                .formatted(thresholdPercent, stepPercent));
      }
    }

    @Override
    public long bytesAt(long sizeBytes) {
      return (long) Math.ceil((double) sizeBytes * stepPercent / 100);
    }

    boolean isReached(long freeBlocks, long totalBlocks) {
      return freeBlocks * 100 <= totalBlocks * (100 - thresholdPercent);
    }
  }

  /// The size limit of the data file, or null if there is none.
  public @Nullable Long limitBytes() {
    return maximumBytes == UNLIMITED ? null : Long.valueOf(maximumBytes);
  }

  Proportional metadataStep() {
    return step instanceof Proportional same ? same : DEFAULT_METADATA_STEP;
  }
}
