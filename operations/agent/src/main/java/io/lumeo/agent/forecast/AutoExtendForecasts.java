package io.lumeo.agent.forecast;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.monitoring.HostStatus;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.SeriesForecast;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.trend.BurstFillRate;
import io.lumeo.policies.AutoExtendTargetKind;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Stream;

/// Forecasts for growth decisions, combining the long-term trend with current bursts. Thread-safe.
///
/// @param hosts the status of a host, by its name
/// @param outlooks the forecast of a host, by its name
public record AutoExtendForecasts(
    Function<String, Optional<HostStatus>> hosts,
    Function<String, Optional<HostForecast>> outlooks,
    InstantSource clock)
    implements ForecastSource {
  /// Filling within this time at the recent rate is a burst; further ahead that rate means nothing.
  private static final Duration BURST = Duration.ofHours(1);

  @Override
  public OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target) {
    var key = new SeriesKey(system, uuid, full(target).used());
    var lately =
        hosts
            .apply(system)
            .map(host -> host.used().get(key))
            .filter(samples -> samples.size() > 1)
            .map(samples -> TimeSeriesSample.meanRate(samples, Duration.ofHours(1)));
    var predicted =
        outlooks
            .apply(system)
            .map(outlook -> outlook.outlooks().get(key))
            .map(outlook -> outlook instanceof SeriesForecast forecast ? forecast : null)
            .map(forecast -> forecast.growthPerDay() / 24);
    return Stream.concat(lately.stream(), predicted.stream())
        .mapToLong(rate -> (long) Math.max(0, rate))
        .max();
  }

  @Override
  public Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target) {
    var now = clock.instant();
    var predicted =
        outlooks.apply(system).stream()
            .flatMap(outlook -> outlook.datesOf(uuid).stream())
            .filter(date -> date.kind() == full(target))
            .flatMap(date -> Stream.ofNullable(date.when().early()))
            .map(early -> early.isBefore(now) ? Duration.ZERO : Duration.between(now, early));
    var burst =
        hosts
            .apply(system)
            .map(host -> host.burns().get(new SeriesKey(system, uuid, full(target).used())))
            .filter(burn -> burn.fillsWithin(BURST))
            .map(BurstFillRate::toFull);
    return Stream.concat(predicted, burst.stream()).min(Duration::compareTo);
  }

  private static CapacityKind full(AutoExtendTargetKind target) {
    return switch (target) {
      case POOL_DATA -> CapacityKind.DATA;
      case POOL_METADATA -> CapacityKind.METADATA;
      case SNAPSHOT_STORE -> CapacityKind.SNAPSHOT_STORE;
      case FILE_SYSTEM -> CapacityKind.FILE_SYSTEM;
    };
  }
}
