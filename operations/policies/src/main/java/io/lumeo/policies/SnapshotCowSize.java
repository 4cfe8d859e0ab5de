package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The store size of a classic snapshot, with its reason.
///
/// @param bytes a multiple of the unit, from one unit to the origin's size
public record SnapshotCowSize(long bytes, String reason) {
  /// At least 1 % of the origin, to survive a busy minute.
  private static final int MIN_PERCENT = 1;

  /// Sizes a store from its origin's change rate.
  ///
  /// @param originBytes the origin's size, which is the upper bound apart from a table that LVM
  ///   adds
  /// @param changedBytesPerHour the bytes first overwritten per hour, or null if not measured yet
  /// @param lifetime the snapshot's expected lifetime
  /// @param safetyPercent the safety factor, at least 100
  /// @param fallback the size to use if the rate is unknown
  /// @param unitBytes the allocation unit
  public static SnapshotCowSize of(
      long originBytes,
      @Nullable Long changedBytesPerHour,
      Duration lifetime,
      int safetyPercent,
      SizeOrPercent fallback,
      long unitBytes) {
    if (changedBytesPerHour == null) {
      return clamped(
          fallback.toBytes(originBytes),
          originBytes,
          unitBytes,
          "%s, because the change rate is not known yet".formatted(fallback.format()));
    }
    var expected = ByteMath.scale(changedBytesPerHour, lifetime.toSeconds(), 3600);
    return clamped(
        ByteMath.percent(expected, safetyPercent),
        originBytes,
        unitBytes,
        "%s changed per hour for %s, with a safety factor of %s"
            .formatted(
                HumanFormat.approximateBytes(changedBytesPerHour),
                HumanFormat.duration(lifetime),
                safetyPercent / 100.0));
  }

  private static SnapshotCowSize clamped(
      long wanted, long originBytes, long unitBytes, String reason) {
    var maximum = Math.max(unitBytes, ByteMath.roundUp(originBytes, unitBytes));
    var minimum = Math.max(1, ByteMath.percent(originBytes, MIN_PERCENT));
    if (wanted >= maximum) {
      return new SnapshotCowSize(maximum, reason + "; no more than its origin");
    }
    return wanted < minimum
        ? new SnapshotCowSize(
            ByteMath.roundUp(minimum, unitBytes), reason + "; at least 1 % of its origin")
        : new SnapshotCowSize(ByteMath.roundUp(wanted, unitBytes), reason);
  }
}
