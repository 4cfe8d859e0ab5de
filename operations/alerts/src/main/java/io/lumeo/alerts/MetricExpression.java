package io.lumeo.alerts;

import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The value that a rule tests, computed the same way here and in PromQL.
public sealed interface MetricExpression {

  /// Computes one value for each object, by its labels.
  ///
  /// @param observations by their metric
  List<MetricSample> read(Map<String, List<MetricSample>> observations, Instant now);

  /// The equivalent PromQL expression.
  String expression();

  /// The raw value of a metric, for the series with the given labels.
  record Gauge(Metric metric, Map<String, String> only) implements MetricExpression {
    Gauge(Metric metric) {
      this(metric, Map.of());
    }

    @Override
    public List<MetricSample> read(Map<String, List<MetricSample>> observations, Instant now) {
      return observations.getOrDefault(metric.id(), List.of()).stream()
          .filter(one -> one.has(only))
          .toList();
    }

    @Override
    public String expression() {
      var labels =
          new TreeMap<>(only)
              .entrySet().stream()
                  .map(label -> "%s=\"%s\"".formatted(label.getKey(), label.getValue()))
                  .collect(Collectors.joining(","));
      return labels.isEmpty() ? metric.id() : metric.id() + "{" + labels + "}";
    }
  }

  /// The ratio of two metrics with the same labels; no value where the divisor is 0.
  record Ratio(Metric part, Metric whole) implements MetricExpression {
    @Override
    public List<MetricSample> read(Map<String, List<MetricSample>> observations, Instant now) {
      var wholes = new HashMap<SortedMap<String, String>, Double>();
      for (var observation : observations.getOrDefault(whole.id(), List.of())) {
        wholes.put(observation.labels(), observation.value());
      }
      var readings = new ArrayList<MetricSample>();
      for (var observation : observations.getOrDefault(part.id(), List.of())) {
        var divisor = wholes.getOrDefault(observation.labels(), 0.0);
        if (divisor != 0) {
          readings.add(observation.withValue(observation.value() / divisor));
        }
      }
      return readings;
    }

    @Override
    public String expression() {
      return part.id() + " / " + whole.id();
    }
  }

  /// The seconds since a metric's timestamp.
  record Age(Metric metric) implements MetricExpression {
    @Override
    public List<MetricSample> read(Map<String, List<MetricSample>> observations, Instant now) {
      var seconds = now.toEpochMilli() / 1000.0;
      return observations.getOrDefault(metric.id(), List.of()).stream()
          .map(one -> one.withValue(seconds - one.value()))
          .toList();
    }

    @Override
    public String expression() {
      return "time() - " + metric.id();
    }
  }

  /// 1 while a metric is absent, else nothing.
  record Absent(Metric metric) implements MetricExpression {
    @Override
    public List<MetricSample> read(Map<String, List<MetricSample>> observations, Instant now) {
      return observations.containsKey(metric.id()) ? List.of() : List.of(metric.of(Map.of(), 1));
    }

    @Override
    public String expression() {
      return "absent(" + metric.id() + ")";
    }
  }
}
