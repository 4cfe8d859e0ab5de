package io.lumeo.forecasts;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Buffers the polls of the current minute. It keeps the last value of a size, the longest stall,
/// and the weighted mean of any other I/O figure, so that no burst is lost between two minutes. Not
/// thread-safe.
final class MinuteSampleBuffer {

  /// A minute that is over.
  ///
  /// @param minute since the epoch
  record Minute(long minute, Map<SeriesKey, Double> values) {}

  private long minute = Long.MIN_VALUE;
  private Map<SeriesKey, Double> values = new HashMap<>();
  private final Map<SeriesKey, Double> weights = new HashMap<>();

  /// Adds a poll, and returns the previous minute if the poll starts a new one. A clock set back
  /// also starts one.
  @Nullable Minute add(MetricsPoll poll) {
    var now = minuteOf(poll.at());
    var finished = now == minute ? null : finish();
    minute = now;
    poll.values().forEach((key, value) -> add(key, value, poll.weights().getOrDefault(key, 1.0)));
    return finished;
  }

  private void add(SeriesKey key, double value, double weight) {
    if (key.measure() == SeriesMetric.STALL_TIME) {
      values.merge(key, value, Math::max);
    } else if (key.measure().isIo()) {
      double total = weights.merge(key, weight, Double::sum);
      values.merge(key, value, (mean, next) -> mean + (next - mean) * weight / total);
    } else {
      values.put(key, value);
    }
  }

  /// Ends the current minute, or returns null if it has no values.
  @Nullable Minute finish() {
    if (values.isEmpty()) {
      return null;
    }
    var finished = new Minute(minute, values);
    values = new HashMap<>();
    weights.clear();
    return finished;
  }

  static long minuteOf(Instant at) {
    return Math.floorDiv(at.getEpochSecond(), 60L);
  }
}
