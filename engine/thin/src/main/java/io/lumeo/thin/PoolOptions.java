package io.lumeo.thin;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The runtime options of a pool: the kernel's table features plus Lumeo's extensions. As with the
/// kernel, they are not stored in the pool's metadata but supplied on open
/// ([io.lumeo.thin.volume.ThinVolumeManager] keeps them in the catalog).
///
/// @param lowWaterBlocks free data blocks below which an event is raised, once per crossing
/// @param zeroNewBlocks whether a partly written new block is zeroed first (the opposite of the
///   kernel's `skip_block_zeroing`)
/// @param discard how discards are handled
/// @param readOnly whether to open the pool read-only
/// @param errorIfNoSpace whether writes to a full pool fail immediately instead of queueing
/// @param noSpaceTimeout how long a write waits for space before it fails; zero waits indefinitely
/// @param autoExtension the auto-extend settings, or null if disabled
/// @param metadataCacheBytes the size limit of the cache of clean metadata blocks
/// @param commitPeriod how long a metadata change may stay uncommitted without a flush; 1 to 300
///   seconds
/// @param reserveSpace whether the whole data file stays allocated on its disk
@RecordBuilder
public record PoolOptions(
    long lowWaterBlocks,
    boolean zeroNewBlocks,
    DiscardMode discard,
    boolean readOnly,
    boolean errorIfNoSpace,
    Duration noSpaceTimeout,
    @Nullable AutoExtendConfig autoExtension,
    long metadataCacheBytes,
    Duration commitPeriod,
    boolean reserveSpace)
    implements PoolOptionsRecordBuilder.With {
  private static final long MAX_COMMIT_PERIOD_SECONDS = 300;

  /// The kernel's defaults: zeroing on, discards passed down, commit every second. Unlike in the
  /// kernel, a write waits for space without a timeout, because its failure loses a mount's data.
  public static final PoolOptions DEFAULT =
      new PoolOptions(
          0,
          true,
          DiscardMode.PASSDOWN,
          false,
          false,
          Duration.ZERO,
          null,
          64L << 20,
          Duration.ofSeconds(1),
          false);

  public PoolOptions {
    if (lowWaterBlocks < 0 || metadataCacheBytes < 0 || noSpaceTimeout.isNegative()) {
      throw new IllegalArgumentException(
          ("pool options must not be negative, but the low-water mark is %d, the metadata"
                  + " cache size is %d and the timeout is %s")
              .formatted(lowWaterBlocks, metadataCacheBytes, noSpaceTimeout));
    }
    long seconds = commitPeriod.toSeconds();
    if (seconds < 1 || seconds > MAX_COMMIT_PERIOD_SECONDS) {
      throw new IllegalArgumentException(
          "invalid commit period of %d s: must be between 1 and %d"
              .formatted(seconds, MAX_COMMIT_PERIOD_SECONDS));
    }
  }

  /// Returns whether freed blocks are discarded on the data device.
  public boolean punchesFreedBlocks() {
    return discard == DiscardMode.PASSDOWN && !reserveSpace;
  }
}
