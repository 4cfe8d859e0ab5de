package io.lumeo.agent.monitoring;

import io.lumeo.alerts.MetricUnit;
import io.lumeo.forecasts.ForecastResult;
import io.lumeo.forecasts.LimitCrossingEstimate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;

/// A volume's I/O load relative to the limit that `lumeo tune layout` measured for its layout on
/// the same machine. A value.
///
/// The load is that of the day's busiest quarter of an hour, since a short burst only fills a
/// queue.
///
/// @param layout its kind, as the study calls it: `thin`
/// @param share of what such a volume could do, in the last day; at 1 requests wait for the devices
/// @param outlook of that share
public record IoUtilization(String uuid, String layout, double share, ForecastResult outlook) {
  private static final double PRESSING = 0.7;
  private static final Duration SOON = Duration.ofDays(90);

  /// When the load reaches the limit.
  public LimitCrossingEstimate reachesLimit() {
    return outlook.reaches(1);
  }

  /// Whether faster devices or another placement should be considered.
  public boolean isPressing(Instant now) {
    return share >= PRESSING || reachesLimit().mayOccurWithin(SOON, now);
  }

  /// Describes the load in one sentence.
  ///
  /// @param name the volume's display name
  public String text(String name) {
    var likely = reachesLimit().likely();
    var when =
        share >= 1 || likely == null
            ? ""
            : ", and will likely reach the limit on "
                + likely.atOffset(ZoneOffset.UTC).toLocalDate();
    return "%s uses %s of the random IOPS that a %s volume can deliver on this machine%s"
        .formatted(name, MetricUnit.RATIO.format(share), layout, when);
  }
}
