package io.lumeo.forecasts.trend;

import io.lumeo.forecasts.TimeSeriesStepAdjustment;
import io.lumeo.forecasts.UsageJumpEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Removes one-time steps from a series by shifting all earlier values, so that it still ends at
/// its current value.
public final class ChangePointFilter {
  /// Steps of one kind that occur this often are a pattern, and stay.
  private static final int MIN_RECURRENCES = 3;

  /// How many deviations from the usual change make a jump.
  private static final double JUMP_DEVIATIONS = 12;

  /// A jump exceeds the largest ordinary change by this factor.
  private static final double OUTLIER_FACTOR = 3;

  /// The fewest values since a rule change that beat the longer history before it.
  private static final int MIN_VALUES = 12;

  /// A series without its steps, and what they were, oldest first.
  public record AdjustedSeries(
      ResampledSeries series, List<TimeSeriesStepAdjustment> adjustments) {}

  private ChangePointFilter() {}

  public static AdjustedSeries clean(ResampledSeries series, List<UsageJumpEvent> events) {
    var adjustments = new ArrayList<TimeSeriesStepAdjustment>();
    var current = cutAtNewRules(series, events, adjustments);
    var steps = knownSteps(current, events);
    for (var jump : jumps(current, steps)) {
      steps.put(jump, new UsageJumpEvent(current.at(jump), UsageJumpEvent.Kind.UNEXPLAINED));
    }
    return subtract(current, steps, adjustments);
  }

  private static ResampledSeries cutAtNewRules(
      ResampledSeries series,
      List<UsageJumpEvent> events,
      List<TimeSeriesStepAdjustment> adjustments) {
    var last =
        events.stream()
            .filter(event -> event.kind() == UsageJumpEvent.Kind.NEW_RULES)
            .filter(event -> !event.at().isAfter(series.at(series.count() - MIN_VALUES)))
            .filter(event -> event.at().isAfter(series.at(0)))
            .reduce((one, other) -> other.at().isAfter(one.at()) ? other : one);
    if (last.isEmpty()) {
      return series;
    }
    adjustments.add(new TimeSeriesStepAdjustment(last.get(), 0));
    var first = indexAfter(series, last.get().at());
    return series.withValues(Arrays.copyOfRange(series.values(), first, series.count()));
  }

  /// The index of the first value after each event that does not keep happening.
  private static SortedMap<Integer, UsageJumpEvent> knownSteps(
      ResampledSeries series, List<UsageJumpEvent> events) {
    var counts = new EnumMap<UsageJumpEvent.Kind, Integer>(UsageJumpEvent.Kind.class);
    var steps = new TreeMap<Integer, UsageJumpEvent>();
    for (var event : events) {
      if (isStep(event) && isInside(series, event.at())) {
        counts.merge(event.kind(), 1, Integer::sum);
      }
    }
    for (var event : events) {
      if (isStep(event)
          && counts.getOrDefault(event.kind(), MIN_RECURRENCES) < MIN_RECURRENCES
          && isInside(series, event.at())) {
        steps.put(indexAfter(series, event.at()), event);
      }
    }
    return steps;
  }

  private static boolean isStep(UsageJumpEvent event) {
    return event.kind() != UsageJumpEvent.Kind.NEW_RULES;
  }

  private static boolean isInside(ResampledSeries series, Instant at) {
    return at.isAfter(series.at(0)) && !at.isAfter(series.end());
  }

  private static int indexAfter(ResampledSeries series, Instant at) {
    for (var i = 0; i < series.count(); i++) {
      if (!series.at(i).isBefore(at)) {
        return i;
      }
    }
    return series.count() - 1;
  }

  /// Outlier changes, if they are few; many of them are the pattern.
  private static List<Integer> jumps(ResampledSeries series, Map<Integer, UsageJumpEvent> known) {
    var changes = RobustStatistics.differences(series.values());
    if (changes.length < MIN_VALUES) {
      return List.of();
    }
    var medianChange = RobustStatistics.median(changes);
    var threshold = JUMP_DEVIATIONS * RobustStatistics.deviation(changes);
    var jumps = new ArrayList<Integer>();
    var largestOther = 0.0;
    for (var i = 0; i < changes.length; i++) {
      var beyond = Math.abs(changes[i] - medianChange);
      if (beyond > threshold && !known.containsKey(i + 1)) {
        jumps.add(i + 1);
      } else if (!known.containsKey(i + 1)) {
        largestOther = Math.max(largestOther, beyond);
      }
    }
    if (jumps.size() >= MIN_RECURRENCES) {
      return List.of();
    }
    var minJump = OUTLIER_FACTOR * largestOther;
    return jumps.stream()
        .filter(jump -> Math.abs(changes[jump - 1] - medianChange) > minJump)
        .toList();
  }

  private static AdjustedSeries subtract(
      ResampledSeries series,
      SortedMap<Integer, UsageJumpEvent> steps,
      List<TimeSeriesStepAdjustment> adjustments) {
    var values = series.values();
    var medianChange = RobustStatistics.median(RobustStatistics.differences(values));
    for (var step : steps.entrySet()) {
      var index = step.getKey();
      var jump = values[index] - values[index - 1] - medianChange;
      for (var i = 0; i < index; i++) {
        values[i] += jump;
      }
      adjustments.add(new TimeSeriesStepAdjustment(step.getValue(), jump));
    }
    return new AdjustedSeries(series.withValues(values), List.copyOf(adjustments));
  }
}
