package io.lumeo.service.monitoring;

import io.lumeo.agent.monitoring.IoUtilization;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// One row of `lumeo forecast --load`.
///
/// @param layout the benchmarked volume layout
/// @param percent the load in the last day's busiest 15 minutes, relative to the benchmark
/// @param early the date by which the load reaches the limit with 10% probability
/// @param likely with 50% probability
/// @param late with 90% probability
public record LoadForecastRow(
    String host,
    String object,
    String uuid,
    String layout,
    long percent,
    @Nullable Instant early,
    @Nullable Instant likely,
    @Nullable Instant late,
    String confidence) {

  static LoadForecastRow of(String host, String object, IoUtilization demand) {
    var when = demand.reachesLimit();
    return new LoadForecastRow(
        host,
        object,
        demand.uuid(),
        demand.layout(),
        Math.round(demand.share() * 100),
        when.early(),
        when.likely(),
        when.late(),
        demand.outlook().confidence(1).text());
  }
}
