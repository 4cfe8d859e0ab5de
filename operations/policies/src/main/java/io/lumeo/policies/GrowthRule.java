package io.lumeo.policies;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The threshold, step and limits for auto-extension.
///
/// @param mode whether Lumeo or the storage system extends
/// @param thresholdPercent the usage that triggers an extension, 1 to 99
/// @param step the positive increment; a percentage refers to the current size
/// @param maximumBytes the maximum size, or null for none
/// @param coolDown the minimum time between extensions, unless space would run out first; at least
///   0
/// @param reserve the space always left free; a percentage refers to the volume group's size
/// @param leadTime extend below the threshold if space may run out within this time; at least 0
public record GrowthRule(
    Mode mode,
    int thresholdPercent,
    SizeOrPercent step,
    @Nullable Long maximumBytes,
    Duration coolDown,
    SizeOrPercent reserve,
    Duration leadTime) {

  /// The party that performs extensions. Never both, or the pool would be extended twice.
  public enum Mode {
    /// Lumeo extends the object.
    MANAGED,
    /// The storage system extends the object; Lumeo checks its settings and warns.
    DELEGATE
  }

  public GrowthRule {
    var step0 =
        step.equals(new SizeOrPercent.Bytes(0)) || step.equals(new SizeOrPercent.Percent(0));
    if (thresholdPercent < 1 || thresholdPercent > 99 || step0) {
      throw new IllegalArgumentException(
          "invalid step %s or threshold %d %%: expected a step above 0 and a threshold of 1 to 99"
              .formatted(step.format(), thresholdPercent));
    }
    if (coolDown.isNegative() || leadTime.isNegative()) {
      throw new IllegalArgumentException(
          "the cool-down (%s) and the lead time (%s) must not be negative"
              .formatted(coolDown, leadTime));
    }
    if (maximumBytes != null && maximumBytes <= 0) {
      throw new IllegalArgumentException(
          "invalid maximum of %d bytes: must be greater than 0".formatted(maximumBytes));
    }
  }
}
