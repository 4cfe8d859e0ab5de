package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Change;
import io.lumeo.storage.Words;
import io.lumeo.thin.AutoExtension;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// An update of a pool's settings; null fields stay.
///
/// @param dataSizeBytes the new size of the data device; it only grows
/// @param metadataSizeBytes the new size of the metadata device; it only grows
/// @param readOnly whether the pool is never to be written, from the next opening on
/// @param autoExtendStepBytes by how much the data file grows by itself; 0 turns it off
/// @param autoExtendMaximumBytes how far it grows by itself
/// @param commitPeriodSeconds how long a change may stay uncommitted when nobody flushes; 1 to 300
public record PoolChange(
    @Nullable Long dataSizeBytes,
    @Nullable Long metadataSizeBytes,
    @Nullable Long lowWaterBytes,
    @Nullable DiscardMode discard,
    @Nullable Boolean zeroNewBlocks,
    @Nullable Boolean readOnly,
    @Nullable Boolean errorIfNoSpace,
    @Nullable Long noSpaceTimeoutSeconds,
    @Nullable Long autoExtendStepBytes,
    @Nullable Long autoExtendMaximumBytes,
    @Nullable Long commitPeriodSeconds) {

  /// Only a new size for data or metadata.
  public static PoolChange extension(
      @Nullable Long dataSizeBytes, @Nullable Long metadataSizeBytes) {
    return new PoolChange(
        dataSizeBytes, metadataSizeBytes, null, null, null, null, null, null, null, null, null);
  }

  /// The options that a [Change] asks for.
  ///
  /// @throws IllegalArgumentException if its discard mode is unknown
  public static PoolChange of(Change.SetPoolOptions change) {
    var discards = change.discards();
    return new PoolChange(
        null,
        null,
        change.lowWaterBytes(),
        discards == null
            ? null
            : DiscardMode.valueOf(
                discards.replace("nopassdown", "no_passdown").toUpperCase(Locale.ROOT)),
        change.zeroNewBlocks(),
        change.readOnly(),
        change.errorIfNoSpace(),
        change.noSpaceTimeoutSeconds(),
        change.autoExtendStepBytes(),
        change.autoExtendMaximumBytes(),
        change.commitPeriodSeconds());
  }

  /// Whether it changes nothing.
  public boolean isEmpty() {
    return dataSizeBytes == null && metadataSizeBytes == null && !changesOptions();
  }

  /// Whether a pool that is so would become another by it.
  public boolean isChangeOf(PoolView now) {
    var block = now.dataBlockSizeBytes();
    var step = now.autoExtendStepBytes();
    return differs(dataSizeBytes, now.dataSizeBytes())
        || differs(metadataSizeBytes, now.metadataSizeBytes())
        || (lowWaterBytes != null
            && Math.ceilDiv(lowWaterBytes, block) * block != now.lowWaterBytes())
        || differs(discard, now.discard())
        || differs(zeroNewBlocks, now.zeroNewBlocks())
        || differs(readOnly, now.readOnly())
        || differs(errorIfNoSpace, now.errorIfNoSpace())
        || differs(noSpaceTimeoutSeconds, now.noSpaceTimeoutSeconds())
        || differs(commitPeriodSeconds, now.commitPeriodSeconds())
        || differs(autoExtendStepBytes, step == null ? 0L : step)
        || differs(autoExtendMaximumBytes, now.autoExtendMaximumBytes());
  }

  private static boolean differs(@Nullable Object wanted, @Nullable Object now) {
    return wanted != null && !wanted.equals(now);
  }

  boolean changesOptions() {
    return lowWaterBytes != null
        || discard != null
        || zeroNewBlocks != null
        || readOnly != null
        || errorIfNoSpace != null
        || noSpaceTimeoutSeconds != null
        || commitPeriodSeconds != null
        || autoExtendStepBytes != null
        || autoExtendMaximumBytes != null;
  }

  /// The options as they are to be, starting from those that are.
  ///
  /// @param dataBlockBytes the pool's data block size, of which the low-water mark is a multiple
  /// @throws StorageException.InvalidArgument if a value is not possible
  public PoolOptions applyTo(PoolOptions now, long dataBlockBytes) throws StorageException {
    var options = now;
    try {
      if (lowWaterBytes != null) {
        options = options.withLowWaterBlocks(lowWaterBlocks(lowWaterBytes, dataBlockBytes));
      }
      if (discard != null) {
        options = options.withDiscard(discard);
      }
      if (zeroNewBlocks != null) {
        options = options.withZeroNewBlocks(zeroNewBlocks);
      }
      if (readOnly != null) {
        options = options.withReadOnly(readOnly);
      }
      if (errorIfNoSpace != null) {
        options = options.withErrorIfNoSpace(errorIfNoSpace);
      }
      if (noSpaceTimeoutSeconds != null) {
        options = options.withNoSpaceTimeout(Duration.ofSeconds(noSpaceTimeoutSeconds));
      }
      if (commitPeriodSeconds != null) {
        options = options.withCommitPeriod(Duration.ofSeconds(commitPeriodSeconds));
      }
      if (autoExtendStepBytes != null || autoExtendMaximumBytes != null) {
        options = options.withAutoExtension(autoExtension(options.autoExtension()));
      }
      return options;
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }

  /// Rounded up; what is less than nothing would be rounded to nothing.
  private static long lowWaterBlocks(long bytes, long dataBlockBytes) {
    if (bytes < 0) {
      throw new IllegalArgumentException(
          "a low-water mark of %d bytes is not possible; give 0 for none".formatted(bytes));
    }
    return Math.ceilDiv(bytes, dataBlockBytes);
  }

  /// Refuses settings that conflict with the data size: a low-water mark above it would always
  /// warn, and a growth maximum below it would never be used.
  ///
  /// @param dataBytes the size of the data now, or after what else is asked for
  /// @throws StorageException.InvalidArgument with the limit
  public void requirePossibleFor(long dataBytes) throws StorageException {
    if (lowWaterBytes != null && lowWaterBytes > dataBytes) {
      throw new StorageException.InvalidArgument(
          "a low-water mark of %s is more than the %s the pool has; give less"
              .formatted(Words.bytes(lowWaterBytes), Words.bytes(dataBytes)));
    }
    if (autoExtendMaximumBytes != null
        && autoExtendMaximumBytes < dataBytes
        && !Objects.equals(autoExtendStepBytes, 0L)) {
      throw new StorageException.InvalidArgument(
          "the data has %s already and cannot grow by itself up to %s; give a larger maximum"
              .formatted(Words.bytes(dataBytes), Words.bytes(autoExtendMaximumBytes)));
    }
  }

  private @Nullable AutoExtension autoExtension(@Nullable AutoExtension now)
      throws StorageException {
    var step = autoExtendStepBytes;
    if (step == null && now != null) {
      step = now.stepBytes();
    }
    if (step == null || step == 0) {
      if (autoExtendMaximumBytes != null) {
        throw new StorageException.InvalidArgument(
            "a maximum to grow to needs a step to grow by; give both");
      }
      return null;
    }
    var maximum = autoExtendMaximumBytes;
    if (maximum == null && now != null) {
      maximum = now.maximumBytes();
    }
    if (maximum == null) {
      throw new StorageException.InvalidArgument(
          "a step to grow by needs a maximum to grow to; give both");
    }
    return new AutoExtension(step, maximum);
  }
}
