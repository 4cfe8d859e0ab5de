package io.lumeo.alerts;

import io.lumeo.storage.Advice;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The value that a rule tests, computed the same way here and in PromQL.
public sealed interface Measure {

  /// One value per thing, by its labels.
  ///
  /// @param observations by their metric
  List<Reading> read(Map<String, List<Observation>> observations, Instant now);

  /// The same as a PromQL expression.
  String expression();

  /// One value of one thing, and why it is so where that was seen.
  record Reading(
      SortedMap<String, String> labels,
      double value,
      String because,
      String subject,
      List<Advice> advice) {
    Reading(SortedMap<String, String> labels, double value) {
      this(labels, value, "", "", List.of());
    }
  }

  /// A metric as it is, of those series that carry certain labels.
  record Gauge(String metric, Map<String, String> only) implements Measure {
    Gauge(String metric) {
      this(metric, Map.of());
    }

    @Override
    public List<Reading> read(Map<String, List<Observation>> observations, Instant now) {
      var readings = new ArrayList<Reading>();
      for (var observation : observations.getOrDefault(metric, List.of())) {
        if (observation.has(only)) {
          readings.add(
              new Reading(
                  observation.labels(),
                  observation.value(),
                  observation.because(),
                  observation.subject(),
                  observation.advice()));
        }
      }
      return readings;
    }

    @Override
    public String expression() {
      var labels =
          new TreeMap<>(only)
              .entrySet().stream()
                  .map(label -> "%s=\"%s\"".formatted(label.getKey(), label.getValue()))
                  .collect(Collectors.joining(","));
      return labels.isEmpty() ? metric : metric + "{" + labels + "}";
    }
  }

  /// The ratio of two metrics with the same labels; no value where the divisor is 0.
  record Ratio(String part, String whole) implements Measure {
    @Override
    public List<Reading> read(Map<String, List<Observation>> observations, Instant now) {
      var wholes = new HashMap<SortedMap<String, String>, Double>();
      for (var observation : observations.getOrDefault(whole, List.of())) {
        wholes.put(observation.labels(), observation.value());
      }
      var readings = new ArrayList<Reading>();
      for (var observation : observations.getOrDefault(part, List.of())) {
        var divisor = wholes.getOrDefault(observation.labels(), 0.0);
        if (divisor != 0) {
          readings.add(
              new Reading(
                  observation.labels(),
                  observation.value() / divisor,
                  observation.because(),
                  observation.subject(),
                  observation.advice()));
        }
      }
      return readings;
    }

    @Override
    public String expression() {
      return part + " / " + whole;
    }
  }

  /// The seconds since a metric's timestamp.
  record Age(String metric) implements Measure {
    @Override
    public List<Reading> read(Map<String, List<Observation>> observations, Instant now) {
      var seconds = now.toEpochMilli() / 1000.0;
      return new Gauge(metric)
          .read(observations, now).stream()
              .map(reading -> new Reading(reading.labels(), seconds - reading.value()))
              .toList();
    }

    @Override
    public String expression() {
      return "time() - " + metric;
    }
  }

  /// 1 while a metric is absent, else nothing.
  record Absent(String metric) implements Measure {
    @Override
    public List<Reading> read(Map<String, List<Observation>> observations, Instant now) {
      return observations.containsKey(metric)
          ? List.of()
          : List.of(new Reading(new TreeMap<>(), 1));
    }

    @Override
    public String expression() {
      return "absent(" + metric + ")";
    }
  }
}
