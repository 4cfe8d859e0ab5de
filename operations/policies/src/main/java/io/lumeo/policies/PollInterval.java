package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The adaptive interval between usage polls, with its reason.
public record PollInterval(Duration interval, String reason) {
  /// The reason on most hosts most of the time.
  public static final String IDLE_REASON = "nothing is filling";

  /// The least number of polls before something can be full.
  private static final int POLLS_BEFORE_FULL = 20;

  /// Polling may use 1 % of the interval.
  private static final int INTERVAL_TO_COST_RATIO = 100;

  /// Chooses an interval.
  ///
  /// @param base the configured interval
  /// @param minimum the lower bound, positive
  /// @param maximum the upper bound
  /// @param timeToFull the shortest time to full, or null if nothing is filling
  /// @param lastCost the CPU time of the last poll
  public static PollInterval choose(
      Duration base,
      Duration minimum,
      Duration maximum,
      @Nullable Duration timeToFull,
      Duration lastCost) {
    var wanted = wanted(base, maximum, timeToFull);
    var affordable = lastCost.multipliedBy(INTERVAL_TO_COST_RATIO);
    if (wanted.interval().compareTo(affordable) < 0 && !isUrgent(base, timeToFull)) {
      wanted =
          new PollInterval(
              affordable,
              "a poll takes %d ms, and polling is limited to 1 %% of the time"
                  .formatted(lastCost.toMillis()));
    }
    if (wanted.interval().compareTo(minimum) < 0) {
      return new PollInterval(minimum, wanted.reason());
    }
    return wanted.interval().compareTo(maximum) > 0
        ? new PollInterval(maximum, wanted.reason())
        : wanted;
  }

  private static PollInterval wanted(
      Duration base, Duration maximum, @Nullable Duration timeToFull) {
    if (timeToFull == null) {
      var twice = base.multipliedBy(2);
      return new PollInterval(twice.compareTo(maximum) < 0 ? twice : maximum, IDLE_REASON);
    }
    return isUrgent(base, timeToFull)
        ? new PollInterval(
            timeToFull.dividedBy(POLLS_BEFORE_FULL),
            "space may run out in " + HumanFormat.duration(timeToFull))
        : new PollInterval(base, "as configured");
  }

  private static boolean isUrgent(Duration base, @Nullable Duration timeToFull) {
    return timeToFull != null && timeToFull.dividedBy(POLLS_BEFORE_FULL).compareTo(base) < 0;
  }
}
