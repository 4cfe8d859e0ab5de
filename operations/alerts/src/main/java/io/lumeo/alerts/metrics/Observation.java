package io.lumeo.alerts.metrics;

import io.lumeo.problem.Remedy;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// One sample of a metric for one subject: the input of rules and of the metrics page.
///
/// @param metric the id of a [Metric], in base units: bytes, seconds, shares of 1
/// @param labels what it was seen of: `host`, `vg`, `pool`, `lv`, `policy` and the like
/// @param because why it is so, in a sentence with neither capital nor full stop, for the people
///   who are told of it; empty when nobody knows
/// @param subject the uuid of the pool or volume that it was seen of; empty for anything else
/// @param remedies what a check recommends for it
public record Observation(
    String metric,
    SortedMap<String, String> labels,
    double value,
    String because,
    String subject,
    List<Remedy> remedies) {

  public Observation {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
  }

  /// An observation of what `labels` name.
  public static Observation of(String metric, Map<String, String> labels, double value) {
    var sorted = labels instanceof SortedMap<String, String> any ? any : new TreeMap<>(labels);
    return new Observation(metric, sorted, value, "", "", List.of());
  }

  /// The same, with the reason for it.
  public Observation because(String reason) {
    return new Observation(metric, labels, value, reason, subject, remedies);
  }

  /// The same, of the pool or volume with this uuid.
  public Observation about(String uuid) {
    return new Observation(metric, labels, value, because, uuid, remedies);
  }

  public Observation withValue(double other) {
    return new Observation(metric, labels, other, because, subject, remedies);
  }

  /// Whether it carries all of these labels with these values.
  public boolean has(Map<String, String> wanted) {
    return labels.entrySet().containsAll(wanted.entrySet());
  }
}
