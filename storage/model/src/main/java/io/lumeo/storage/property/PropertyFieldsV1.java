package io.lumeo.storage.property;

import static io.lumeo.storage.property.PropertyTable.AUTO_EXTEND;
import static io.lumeo.storage.property.PropertyTable.COMMIT_PERIOD;
import static io.lumeo.storage.property.PropertyTable.DISCARD;
import static io.lumeo.storage.property.PropertyTable.ERROR_IF_NO_SPACE;
import static io.lumeo.storage.property.PropertyTable.LOW_WATER;
import static io.lumeo.storage.property.PropertyTable.NO_SPACE_TIMEOUT;
import static io.lumeo.storage.property.PropertyTable.QUOTA;
import static io.lumeo.storage.property.PropertyTable.READ_ONLY;
import static io.lumeo.storage.property.PropertyTable.ZERO_NEW_BLOCKS;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Properties as single fields, as in the journals and backups of releases up to 0.4.0. Frozen.
public final class PropertyFieldsV1 {
  private PropertyFieldsV1() {}

  /// The values of a volume, from its fields of these names.
  public static PropertyValues ofVolume(
      @Nullable Long quotaBytes,
      @Nullable PropertyValues options,
      @Nullable PropertyValues properties) {
    var values = PropertyValues.NONE.with(QUOTA, quotaBytes).withoutDefaults();
    values = options == null ? values : values.with(options);
    return properties == null ? values : values.with(properties);
  }

  /// The options of a pool. A value is null if the system lacks it, or a change keeps it.
  public record PoolOptionFields(
      @Nullable String discards,
      @Nullable Boolean zeroNewBlocks,
      @Nullable Boolean errorIfNoSpace,
      @Nullable Long lowWaterBytes,
      @Nullable Boolean readOnly,
      @Nullable Long noSpaceTimeoutSeconds,
      @Nullable Long autoExtendStepBytes,
      @Nullable Long autoExtendMaximumBytes,
      @Nullable Long commitPeriodSeconds) {
    /// Converts them.
    ///
    /// @throws IllegalArgumentException if `discards` is malformed
    public PropertyValues values() {
      return PropertyValues.fromJson(discards == null ? Map.of() : Map.of(DISCARD.name(), discards))
          .with(LOW_WATER, lowWaterBytes)
          .with(ZERO_NEW_BLOCKS, zeroNewBlocks)
          .with(READ_ONLY, readOnly)
          .with(ERROR_IF_NO_SPACE, errorIfNoSpace)
          .with(NO_SPACE_TIMEOUT, noSpaceTimeoutSeconds)
          .with(COMMIT_PERIOD, commitPeriodSeconds)
          .with(AUTO_EXTEND, AutoExtend.ofStep(autoExtendStepBytes, autoExtendMaximumBytes));
    }
  }
}
