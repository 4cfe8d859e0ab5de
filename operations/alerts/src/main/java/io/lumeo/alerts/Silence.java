package io.lumeo.alerts;

import io.lumeo.problem.Severity;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A period in which matching alerts are not announced. They are still evaluated, and announced
/// afterwards if they still fire.
///
/// @param matchers all must match; an empty list matches nothing
/// @param from the start, inclusive
/// @param until the end, exclusive
/// @param author the user who created it
/// @param reason a free-form comment
public record Silence(
    String id,
    List<LabelMatcher> matchers,
    Instant from,
    Instant until,
    String author,
    String reason) {

  public Silence {
    matchers = List.copyOf(matchers);
    if (!from.isBefore(until)) {
      throw new IllegalArgumentException(
          "silence %s ends at %s, before it begins at %s".formatted(id, until, from));
    }
  }

  boolean isActive(Instant now) {
    return !now.isBefore(from) && now.isBefore(until);
  }

  boolean covers(Alert alert, Severity severity, Instant now) {
    return !matchers.isEmpty()
        && isActive(now)
        && matchers.stream().allMatch(matcher -> matcher.matches(labels(alert, severity)));
  }

  /// Returns a copy with another ID.
  public Silence withId(String id) {
    return new Silence(id, matchers, from, until, author, reason);
  }

  private static Map<String, String> labels(Alert alert, Severity severity) {
    var labels = new TreeMap<>(alert.labels());
    labels.put("alertname", alert.rule());
    labels.put("severity", severity.label());
    labels.put("object", alert.object());
    return labels;
  }
}
