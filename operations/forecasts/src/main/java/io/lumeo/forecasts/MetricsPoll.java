package io.lumeo.forecasts;

import java.time.Instant;
import java.util.Map;

/// The values measured by one poll.
///
/// @param values finite, in the unit of each measure
/// @param weights the positive weight of an I/O value in a mean: the seconds that a rate covers, or
///   the requests behind a latency; 1 if absent
public record MetricsPoll(
    Instant at, Map<SeriesKey, Double> values, Map<SeriesKey, Double> weights) {
  /// Creates a poll whose values all have the same weight.
  public MetricsPoll(Instant at, Map<SeriesKey, Double> values) {
    this(at, values, Map.of());
  }
}
