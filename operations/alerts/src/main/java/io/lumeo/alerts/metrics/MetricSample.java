package io.lumeo.alerts.metrics;

import io.lumeo.problem.Remedy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// One sample of a metric for one subject: the input of rules and of the metrics page.
///
/// @param metric the id of a [Metric], in base units: bytes, seconds, ratios
/// @param labels identify the series: `host`, `vg`, `pool`, `lv`, `policy` and so on
/// @param because the cause, for notifications, in lower case without a period; empty if unknown
/// @param subject the UUID of the pool or volume; empty for anything else
/// @param remedies the remedies that a health check recommends
@RecordBuilder
public record MetricSample(
    String metric,
    SortedMap<String, String> labels,
    double value,
    String because,
    String subject,
    List<Remedy> remedies)
    implements MetricSampleRecordBuilder.With {

  public MetricSample {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
  }

  /// Creates a sample with the given labels.
  public static MetricSample of(String metric, Map<String, String> labels, double value) {
    var sorted = labels instanceof SortedMap<String, String> any ? any : new TreeMap<>(labels);
    return new MetricSample(metric, sorted, value, "", "", List.of());
  }

  /// Returns a copy with the given reason.
  public MetricSample because(String reason) {
    return withBecause(reason);
  }

  /// Whether it has all of these labels with these values.
  public boolean has(Map<String, String> wanted) {
    return labels.entrySet().containsAll(wanted.entrySet());
  }
}
