package io.lumeo.forecasts;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Buffers the polls of the current minute. It keeps the last value of a size, and the mean of an
/// I/O figure, so that no burst is lost between two minutes. Not thread-safe.
final class MinuteSampleBuffer {

  /// A minute that is over.
  ///
  /// @param minute since the epoch
  record Minute(long minute, Map<SeriesKey, Double> values) {}

  private long minute = Long.MIN_VALUE;
  private Map<SeriesKey, Double> values = new HashMap<>();
  private final Map<SeriesKey, Integer> counts = new HashMap<>();

  /// Adds a poll, and returns the previous minute if the poll starts a new one. A clock set back
  /// also starts one.
  @Nullable Minute add(MetricsPoll poll) {
    var now = minuteOf(poll.at());
    var finished = now == minute ? null : finish();
    minute = now;
    poll.values().forEach(this::add);
    return finished;
  }

  private void add(SeriesKey key, double value) {
    if (key.measure().isIo()) {
      int count = counts.merge(key, 1, Integer::sum);
      values.merge(key, value, (mean, next) -> mean + (next - mean) / count);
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
    counts.clear();
    return finished;
  }

  static long minuteOf(Instant at) {
    return Math.floorDiv(at.getEpochSecond(), 60L);
  }
}
