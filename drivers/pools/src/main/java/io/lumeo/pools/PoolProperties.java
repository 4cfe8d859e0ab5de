package io.lumeo.pools;

import static io.lumeo.storage.property.PropertyTable.AUTO_EXTEND;
import static io.lumeo.storage.property.PropertyTable.COMMIT_PERIOD;
import static io.lumeo.storage.property.PropertyTable.DISCARD;
import static io.lumeo.storage.property.PropertyTable.ERROR_IF_NO_SPACE;
import static io.lumeo.storage.property.PropertyTable.LOW_WATER;
import static io.lumeo.storage.property.PropertyTable.NO_SPACE_TIMEOUT;
import static io.lumeo.storage.property.PropertyTable.QUOTA;
import static io.lumeo.storage.property.PropertyTable.READ_ONLY;
import static io.lumeo.storage.property.PropertyTable.RESERVE_SPACE;
import static io.lumeo.storage.property.PropertyTable.ZERO_NEW_BLOCKS;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValidator;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.ThinVolume;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Converts between properties and the engine's settings.
public final class PoolProperties {
  static final List<Property<?>> SUPPORTED = PropertyTable.supportedBy(Property.SystemKind.POOL);

  private PoolProperties() {}

  /// The options of a new pool.
  ///
  /// @throws StorageException if a value is invalid for such a pool
  public static PoolOptions initial(PropertyValues values, long dataBytes, long dataBlockBytes)
      throws StorageException {
    PropertyValidator.check(Change.SetProperties.ofPool("", values), SUPPORTED);
    var options = apply(values, PoolOptions.DEFAULT, dataBlockBytes);
    checkFits(values, PoolOptions.DEFAULT, dataBytes);
    return options;
  }

  /// The values of a volume that the engine stores.
  static PropertyValues of(ThinVolume volume) {
    return PropertyValues.NONE.with(QUOTA, volume.quotaBytes());
  }

  /// The quota as the engine takes it: null for none.
  static @Nullable Long quota(PropertyValues values) {
    return values.isDefault(QUOTA) ? null : values.get(QUOTA);
  }

  static PropertyValues of(PoolOptions options, long dataBlockBytes) {
    return PropertyValues.of(AUTO_EXTEND, growth(options.autoExtension()))
        .with(LOW_WATER, options.lowWaterBlocks() * dataBlockBytes)
        .with(
            DISCARD,
            switch (options.discard()) {
              case PASSDOWN -> DiscardPolicy.PASSDOWN;
              case NO_PASSDOWN -> DiscardPolicy.NOPASSDOWN;
              case IGNORE -> DiscardPolicy.IGNORE;
            })
        .with(ZERO_NEW_BLOCKS, options.zeroNewBlocks())
        .with(ERROR_IF_NO_SPACE, options.errorIfNoSpace())
        .with(NO_SPACE_TIMEOUT, options.noSpaceTimeout().toSeconds())
        .with(COMMIT_PERIOD, options.commitPeriod().toSeconds())
        .with(RESERVE_SPACE, options.reserveSpace())
        .with(READ_ONLY, options.readOnly());
  }

  /// Returns the current options with these values, which are in their ranges. The low-water mark
  /// is rounded up to whole blocks.
  static PoolOptions apply(PropertyValues wanted, PoolOptions now, long dataBlockBytes)
      throws StorageException {
    var values = of(now, dataBlockBytes).with(wanted);
    return new PoolOptions(
        Math.ceilDiv(values.get(LOW_WATER), dataBlockBytes),
        values.get(ZERO_NEW_BLOCKS),
        switch (values.get(DISCARD)) {
          case PASSDOWN -> DiscardMode.PASSDOWN;
          case NOPASSDOWN -> DiscardMode.NO_PASSDOWN;
          case IGNORE -> DiscardMode.IGNORE;
        },
        values.get(READ_ONLY),
        values.get(ERROR_IF_NO_SPACE),
        Duration.ofSeconds(values.get(NO_SPACE_TIMEOUT)),
        autoExtension(values.get(AUTO_EXTEND), now.autoExtension()),
        now.metadataCacheBytes(),
        Duration.ofSeconds(values.get(COMMIT_PERIOD)),
        values.get(RESERVE_SPACE));
  }

  /// Whether the pool has these values already. Read-only takes effect at the next opening, so the
  /// pool does not show whether it is set.
  static boolean isInEffect(PropertyValues wanted, PoolSummary pool) {
    try {
      return !wanted.has(READ_ONLY)
          && apply(wanted, pool.options(), pool.status().dataBlockBytes()).equals(pool.options());
    } catch (StorageException _) {
      return false; // invalid values cannot be in effect
    }
  }

  /// Rejects values that conflict with the data size: a larger low-water mark would always warn,
  /// and a new, smaller maximum would have no effect.
  static void checkFits(PropertyValues wanted, PoolOptions now, long dataBytes)
      throws InvalidArgument {
    if (wanted.get(LOW_WATER) > dataBytes) {
      throw new InvalidArgument(
          Message.of(
              "a low-water mark of %s exceeds the pool size of %s",
              HumanFormat.bytes(wanted.get(LOW_WATER)), HumanFormat.bytes(dataBytes)));
    }
    var maximum = wanted.get(AUTO_EXTEND).limitBytes();
    if (maximum.isPresent()
        && maximum.get() < dataBytes
        && !maximum.equals(growth(now.autoExtension()).limitBytes())) {
      throw new InvalidArgument(
          Message.of(
              "the data size of %s already exceeds the auto-extend maximum of %s; use a larger maximum",
              HumanFormat.bytes(dataBytes), HumanFormat.bytes(maximum.get())));
    }
  }

  private static AutoExtend growth(@Nullable AutoExtendConfig config) {
    if (config == null) {
      return new AutoExtend.Off();
    }
    return switch (config.step()) {
      case AutoExtendConfig.Fixed(long bytes) ->
          new AutoExtend.BySize(null, bytes, config.maximumBytes());
      case AutoExtendConfig.Proportional(int threshold, int step) ->
          new AutoExtend.ByPercent(threshold, step, config.maximumBytes());
    };
  }

  private static @Nullable AutoExtendConfig autoExtension(
      AutoExtend wanted, @Nullable AutoExtendConfig now) throws StorageException {
    var setting = wanted.appliedTo(growth(now));
    long maximum = setting.limitBytes().orElse(AutoExtend.UNLIMITED);
    return switch (setting) {
      case AutoExtend.Off _, AutoExtend.UpTo _ -> null;
      case AutoExtend.ByPercent(var threshold, var step, _) ->
          new AutoExtendConfig(new AutoExtendConfig.Proportional(threshold, step), maximum);
      case AutoExtend.BySize(var threshold, _, _) when threshold != null ->
          throw new StorageException.Unsupported(
              Message.of(
                  "by itself, a pool adds a fixed step only at its low-water mark; omit the threshold"));
      case AutoExtend.BySize(_, var step, _) -> new AutoExtendConfig(step, maximum);
    };
  }
}
