package io.lumeo.forecasts;

import java.time.Instant;
import java.util.Map;

/// The values measured by one poll.
///
/// @param values finite, in the unit of each measure
public record MetricsPoll(Instant at, Map<SeriesKey, Double> values) {}
