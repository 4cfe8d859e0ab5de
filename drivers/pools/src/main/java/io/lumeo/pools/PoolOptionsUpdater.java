package io.lumeo.pools;

import static java.util.Objects.requireNonNullElse;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.plan.Change.SetPoolOptions;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Applies a [SetPoolOptions] to the engine's [PoolOptions].
public final class PoolOptionsUpdater {
  private PoolOptionsUpdater() {}

  /// Returns the current options with the change applied.
  ///
  /// @param dataBlockBytes the data block size, to which the low-water mark is rounded
  /// @throws StorageException.InvalidArgument if a value is invalid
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
          period == null ? now.commitPeriod() : Duration.ofSeconds(period),
          requireNonNullElse(change.reserveSpace(), now.reserveSpace()));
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
      return false; // invalid options cannot be in effect
    }
  }

  /// Formats a discard mode as the storage model and LVM do.
  static String formatDiscardMode(DiscardMode mode) {
    return mode.name().toLowerCase(Locale.ROOT).replace("_", "");
  }

  private static DiscardMode discardMode(String text) throws StorageException {
    for (var mode : DiscardMode.values()) {
      if (formatDiscardMode(mode).equals(text)) {
        return mode;
      }
    }
    throw new StorageException.InvalidArgument(
        "invalid discard mode '%s': expected ignore, nopassdown or passdown"
            .formatted(HumanFormat.sanitize(text)));
  }

  /// Rounds up. Negative values are rejected first, since they could round to zero.
  private static long lowWaterBlocks(long bytes, long dataBlockBytes) {
    if (bytes < 0) {
      throw new IllegalArgumentException(
          "invalid low-water mark of %d bytes; use 0 to disable it".formatted(bytes));
    }
    return Math.ceilDiv(bytes, dataBlockBytes);
  }

  /// Rejects settings that conflict with the data size: a larger low-water mark would always warn,
  /// and a smaller auto-extend maximum would have no effect.
  ///
  /// @param dataBytes the data size, including any requested extension
  /// @throws StorageException.InvalidArgument with the limit
  public static void validate(SetPoolOptions change, long dataBytes) throws StorageException {
    if (change.lowWaterBytes() != null && change.lowWaterBytes() > dataBytes) {
      throw new StorageException.InvalidArgument(
          "a low-water mark of %s exceeds the pool size of %s"
              .formatted(HumanFormat.bytes(change.lowWaterBytes()), HumanFormat.bytes(dataBytes)));
    }
    if (change.autoExtendMaximumBytes() != null
        && change.autoExtendMaximumBytes() < dataBytes
        && !Objects.equals(change.autoExtendStepBytes(), 0L)) {
      throw new StorageException.InvalidArgument(
          ("the data size of %s already exceeds the auto-extend maximum of %s; use a larger"
                  + " maximum")
              .formatted(
                  HumanFormat.bytes(dataBytes),
                  HumanFormat.bytes(change.autoExtendMaximumBytes())));
    }
  }

  private static @Nullable AutoExtendConfig autoExtension(
      SetPoolOptions change, @Nullable AutoExtendConfig now) throws StorageException {
    var step = change.autoExtendStepBytes();
    if (step == null && now != null) {
      return new AutoExtendConfig(
          now.step(), requireNonNullElse(change.autoExtendMaximumBytes(), now.maximumBytes()));
    }
    if (step == null || step == 0) {
      if (change.autoExtendMaximumBytes() != null) {
        throw new StorageException.InvalidArgument(
            "an auto-extend maximum requires an auto-extend step (the amount by which the"
                + " pool grows)");
      }
      return null;
    }
    var maximum = change.autoExtendMaximumBytes();
    if (maximum == null && now != null) {
      maximum = now.maximumBytes();
    }
    if (maximum == null) {
      throw new StorageException.InvalidArgument(
          "an auto-extend step requires an auto-extend maximum (the size up to which the"
              + " pool may grow)");
    }
    return new AutoExtendConfig(step, maximum);
  }
}
