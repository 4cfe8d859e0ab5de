package io.lumeo.forecasts.trend;

import io.lumeo.forecasts.Adjustment;
import io.lumeo.forecasts.Event;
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
public final class ChangePoints {
  /// Steps of one kind that occur this often are a pattern, and stay.
  private static final int PATTERN = 3;

  /// How many deviations from the usual change make a jump.
  private static final double JUMP = 12;

  /// A jump exceeds the largest ordinary change by this factor.
  private static final double BEYOND_OTHERS = 3;

  /// The fewest values since a rule change that beat the longer history before it.
  private static final int FEWEST_VALUES = 12;

  /// A series without its steps, and what they were, oldest first.
  public record Cleaned(EvenSeries series, List<Adjustment> adjustments) {}

  private ChangePoints() {}

  public static Cleaned clean(EvenSeries series, List<Event> events) {
    var adjustments = new ArrayList<Adjustment>();
    var current = cutAtNewRules(series, events, adjustments);
    var steps = knownSteps(current, events);
    for (var jump : jumps(current, steps)) {
      steps.put(jump, new Event(current.at(jump), Event.Kind.UNEXPLAINED));
    }
    return subtract(current, steps, adjustments);
  }

  private static EvenSeries cutAtNewRules(
      EvenSeries series, List<Event> events, List<Adjustment> adjustments) {
    var last =
        events.stream()
            .filter(event -> event.kind() == Event.Kind.NEW_RULES)
            .filter(event -> !event.at().isAfter(series.at(series.count() - FEWEST_VALUES)))
            .filter(event -> event.at().isAfter(series.at(0)))
            .reduce((one, other) -> other.at().isAfter(one.at()) ? other : one);
    if (last.isEmpty()) {
      return series;
    }
    adjustments.add(new Adjustment(last.get(), 0));
    var first = indexAfter(series, last.get().at());
    return series.withValues(Arrays.copyOfRange(series.values(), first, series.count()));
  }

  /// The index of the first value after each event that does not keep happening.
  private static SortedMap<Integer, Event> knownSteps(EvenSeries series, List<Event> events) {
    var counts = new EnumMap<Event.Kind, Integer>(Event.Kind.class);
    var steps = new TreeMap<Integer, Event>();
    for (var event : events) {
      if (isStep(event) && isInside(series, event.at())) {
        counts.merge(event.kind(), 1, Integer::sum);
      }
    }
    for (var event : events) {
      if (isStep(event)
          && counts.getOrDefault(event.kind(), PATTERN) < PATTERN
          && isInside(series, event.at())) {
        steps.put(indexAfter(series, event.at()), event);
      }
    }
    return steps;
  }

  private static boolean isStep(Event event) {
    return event.kind() != Event.Kind.NEW_RULES;
  }

  private static boolean isInside(EvenSeries series, Instant at) {
    return at.isAfter(series.at(0)) && !at.isAfter(series.end());
  }

  private static int indexAfter(EvenSeries series, Instant at) {
    for (var i = 0; i < series.count(); i++) {
      if (!series.at(i).isBefore(at)) {
        return i;
      }
    }
    return series.count() - 1;
  }

  /// Outlier changes, if they are few; many of them are the pattern.
  private static List<Integer> jumps(EvenSeries series, Map<Integer, Event> known) {
    var changes = Statistics.differences(series.values());
    if (changes.length < FEWEST_VALUES) {
      return List.of();
    }
    var usual = Statistics.median(changes);
    var threshold = JUMP * Statistics.deviation(changes);
    var jumps = new ArrayList<Integer>();
    var largestOther = 0.0;
    for (var i = 0; i < changes.length; i++) {
      var beyond = Math.abs(changes[i] - usual);
      if (beyond > threshold && !known.containsKey(i + 1)) {
        jumps.add(i + 1);
      } else if (!known.containsKey(i + 1)) {
        largestOther = Math.max(largestOther, beyond);
      }
    }
    if (jumps.size() >= PATTERN) {
      return List.of();
    }
    var least = BEYOND_OTHERS * largestOther;
    return jumps.stream().filter(jump -> Math.abs(changes[jump - 1] - usual) > least).toList();
  }

  private static Cleaned subtract(
      EvenSeries series, SortedMap<Integer, Event> steps, List<Adjustment> adjustments) {
    var values = series.values();
    var usual = Statistics.median(Statistics.differences(values));
    for (var step : steps.entrySet()) {
      var index = step.getKey();
      var jump = values[index] - values[index - 1] - usual;
      for (var i = 0; i < index; i++) {
        values[i] += jump;
      }
      adjustments.add(new Adjustment(step.getValue(), jump));
    }
    return new Cleaned(series.withValues(values), List.copyOf(adjustments));
  }
}
