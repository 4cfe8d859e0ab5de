package io.lumeo.pools;

import static java.util.Objects.requireNonNullElse;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.Words;
import io.lumeo.storage.plan.Change.SetPoolOptions;
import io.lumeo.thin.AutoExtension;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Applies a [SetPoolOptions] to the engine's [PoolOptions].
public final class PoolOptionChanges {
  private PoolOptionChanges() {}

  /// The options as they are to be, starting from those that are.
  ///
  /// @param dataBlockBytes the pool's data block size, of which the low-water mark is a multiple
  /// @throws StorageException.InvalidArgument if a value is not possible
  public static PoolOptions apply(SetPoolOptions change, PoolOptions now, long dataBlockBytes)
      throws StorageException {
    var lowWater = change.lowWaterBytes();
    var timeout = change.noSpaceTimeoutSeconds();
    var period = change.commitPeriodSeconds();
    try {
      return new PoolOptions(
          lowWater == null ? now.lowWaterBlocks() : lowWaterBlocks(lowWater, dataBlockBytes),
          requireNonNullElse(change.zeroNewBlocks(), now.zeroNewBlocks()),
          change.discards() == null ? now.discard() : discardMode(change.discards()),
          requireNonNullElse(change.readOnly(), now.readOnly()),
          requireNonNullElse(change.errorIfNoSpace(), now.errorIfNoSpace()),
          timeout == null ? now.noSpaceTimeout() : Duration.ofSeconds(timeout),
          autoExtension(change, now.autoExtension()),
          now.metadataCacheBytes(),
          period == null ? now.commitPeriod() : Duration.ofSeconds(period));
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }

  /// Whether the pool has these options already. Read-only takes effect at the next opening, so the
  /// pool does not show whether it is set.
  static boolean isInEffect(SetPoolOptions change, PoolSummary pool) {
    try {
      return change.readOnly() == null
          && apply(change, pool.options(), pool.status().dataBlockBytes()).equals(pool.options());
    } catch (StorageException _) {
      return false; // no pool has options that are not possible
    }
  }

  /// A discard mode in the words of the storage model, which are LVM's.
  static String word(DiscardMode mode) {
    return mode.name().toLowerCase(Locale.ROOT).replace("_", "");
  }

  private static DiscardMode discardMode(String word) throws StorageException {
    for (var mode : DiscardMode.values()) {
      if (word(mode).equals(word)) {
        return mode;
      }
    }
    throw new StorageException.InvalidArgument(
        "'%s' says nothing of discards; say ignore, nopassdown or passdown"
            .formatted(Words.printable(word)));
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
  public static void requirePossible(SetPoolOptions change, long dataBytes)
      throws StorageException {
    if (change.lowWaterBytes() != null && change.lowWaterBytes() > dataBytes) {
      throw new StorageException.InvalidArgument(
          "a low-water mark of %s is more than the %s the pool has; give less"
              .formatted(Words.bytes(change.lowWaterBytes()), Words.bytes(dataBytes)));
    }
    if (change.autoExtendMaximumBytes() != null
        && change.autoExtendMaximumBytes() < dataBytes
        && !Objects.equals(change.autoExtendStepBytes(), 0L)) {
      throw new StorageException.InvalidArgument(
          "the data has %s already and cannot grow by itself up to %s; give a larger maximum"
              .formatted(Words.bytes(dataBytes), Words.bytes(change.autoExtendMaximumBytes())));
    }
  }

  private static @Nullable AutoExtension autoExtension(
      SetPoolOptions change, @Nullable AutoExtension now) throws StorageException {
    var step = change.autoExtendStepBytes();
    if (step == null && now != null) {
      step = now.stepBytes();
    }
    if (step == null || step == 0) {
      if (change.autoExtendMaximumBytes() != null) {
        throw new StorageException.InvalidArgument(
            "a maximum to grow to needs a step to grow by; give both");
      }
      return null;
    }
    var maximum = change.autoExtendMaximumBytes();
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
