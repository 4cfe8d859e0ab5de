package io.lumeo.forecasts.trend;

import io.lumeo.forecasts.TimeSeriesSample;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// A series resampled at even steps, ending with its newest sample. Gaps are interpolated linearly.
public final class ResampledSeries {
  /// The longest history used: older data says little about the future.
  private static final Duration MAX_HISTORY = Duration.ofDays(180);

  private static final int MIN_STEPS = 24;

  private final Instant end;
  private final Duration step;
  private final double[] values;

  private ResampledSeries(Instant end, Duration step, double[] values) {
    this.end = end;
    this.step = step;
    this.values = values;
  }

  /// Resamples at least two samples with strictly increasing times.
  public static ResampledSeries of(List<TimeSeriesSample> samples) {
    var end = samples.getLast().at();
    var span = Duration.between(samples.getFirst().at(), end);
    var step = stepFor(span);
    var longest = span.compareTo(MAX_HISTORY) > 0 ? MAX_HISTORY : span;
    var values = new double[(int) (longest.toSeconds() / step.toSeconds()) + 1];
    var next = samples.size() - 1;
    for (var i = values.length - 1; i >= 0; i--) {
      var at = end.minus(step.multipliedBy(values.length - 1L - i));
      while (next > 1 && !samples.get(next - 1).at().isBefore(at)) {
        next--;
      }
      values[i] = interpolate(samples.get(next - 1), samples.get(next), at);
    }
    return new ResampledSeries(end, step, values);
  }

  /// Uses daily steps given three weeks of history, so that weekdays can be distinguished;
  /// otherwise a step that yields enough points.
  private static Duration stepFor(Duration span) {
    for (var step : List.of(Duration.ofDays(1), Duration.ofHours(6), Duration.ofHours(1))) {
      if (span.toSeconds() / step.toSeconds() >= (step.toDays() == 1 ? 21 : MIN_STEPS)) {
        return step;
      }
    }
    return Duration.ofSeconds(Math.max(span.toSeconds() / MIN_STEPS, 1));
  }

  private static double interpolate(TimeSeriesSample before, TimeSeriesSample after, Instant at) {
    var whole = Duration.between(before.at(), after.at()).toMillis();
    var share = (double) Duration.between(before.at(), at).toMillis() / whole;
    return before.value() + Math.clamp(share, 0, 1) * (after.value() - before.value());
  }

  /// Returns a series with the same step and end but other values.
  ResampledSeries withValues(double[] newValues) {
    return new ResampledSeries(end, step, newValues);
  }

  public Instant end() {
    return end;
  }

  public Duration step() {
    return step;
  }

  public double[] values() {
    return values.clone();
  }

  public int count() {
    return values.length;
  }

  Instant at(int index) {
    return end.minus(step.multipliedBy(values.length - 1L - index));
  }

  /// A time span in steps.
  public double steps(Duration span) {
    return (double) span.toMillis() / step.toMillis();
  }

  boolean isDaily() {
    return step.equals(Duration.ofDays(1));
  }
}
