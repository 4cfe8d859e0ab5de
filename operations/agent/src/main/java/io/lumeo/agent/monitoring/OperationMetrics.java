package io.lumeo.agent.monitoring;

import io.lumeo.agent.forecast.ForecastJob;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.changes.TrimMeasurement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/// Metrics of operations since the agent started (counts, results, durations, trimmed bytes), read
/// from the audit log. Not thread-safe.
final class OperationMetrics {
  private static final List<Duration> BOUNDS =
      List.of(
          Duration.ofSeconds(1),
          Duration.ofSeconds(5),
          Duration.ofSeconds(15),
          Duration.ofMinutes(1),
          Duration.ofMinutes(5),
          Duration.ofMinutes(30));

  private final Function<AuditQuery, List<AuditRecord>> audit;
  private final Map<Map<String, String>, Long> ended = new HashMap<>();
  private final Map<String, Durations> durations = new TreeMap<>();
  private final Map<String, Long> reclaimedBytes = new TreeMap<>();
  private Instant from;
  private long counted;

  /// A histogram: counts up to each bound, the total count, and the sum.
  private record Durations(List<Long> upTo, long count, double seconds) {
    static final Durations NONE = new Durations(BOUNDS.stream().map(any -> 0L).toList(), 0, 0);

    Durations plus(Duration duration) {
      var next = new ArrayList<Long>();
      for (var i = 0; i < BOUNDS.size(); i++) {
        next.add(upTo.get(i) + (duration.compareTo(BOUNDS.get(i)) <= 0 ? 1 : 0));
      }
      return new Durations(List.copyOf(next), count + 1, seconds + duration.toMillis() / 1000.0);
    }
  }

  /// @param from since when is counted
  OperationMetrics(Function<AuditQuery, List<AuditRecord>> audit, Instant from) {
    this.audit = audit;
    this.from = from;
  }

  /// Counts the audit records added since the last call and returns the current samples.
  ///
  /// @param hosts the configured hosts; a counter must be exported as 0 before it increases
  List<MetricSample> observations(List<String> hosts) {
    hosts.forEach(host -> reclaimedBytes.putIfAbsent(host, 0L));
    for (var record : audit.apply(ForecastJob.since(from)).reversed()) {
      if (record.sequence() > counted) {
        counted = record.sequence();
        from = record.time().isAfter(from) ? record.time() : from;
        count(record);
        countTrim(record.entry());
      }
    }
    var seen = new ArrayList<MetricSample>();
    ended.forEach((labels, count) -> seen.add(Metric.OPERATIONS_TOTAL.of(labels, (double) count)));
    durations.forEach((verb, spans) -> seen.addAll(histogram(verb, spans)));
    reclaimedBytes.forEach((host, bytes) ->
        seen.add(Metric.TRIM_RECLAIMED_BYTES_TOTAL.of(Map.of("host", host), (double) bytes)));
    return seen;
  }

  private void count(AuditRecord record) {
    var entry = record.entry();
    if (entry.isIntent()) {
      return;
    }
    ended.merge(Map.of("op", entry.verb(), "result", entry.result().label()), 1L, Long::sum);
    if (!entry.executed().isEmpty()) {
      durations.put(
          entry.verb(),
          durations.getOrDefault(entry.verb(), Durations.NONE).plus(entry.duration()));
    }
  }

  private void countTrim(AuditEntry entry) {
    var bytes = TrimMeasurement.in(entry);
    if (bytes.isPresent()) {
      reclaimedBytes.computeIfPresent(entry.system(), (_, total) -> total + bytes.getAsLong());
    }
  }

  private static List<MetricSample> histogram(String verb, Durations spans) {
    var name = Metric.OPERATION_DURATION_SECONDS.id();
    var seen = new ArrayList<MetricSample>();
    for (var i = 0; i < BOUNDS.size(); i++) {
      var labels = Map.of("op", verb, "le", String.valueOf(BOUNDS.get(i).toSeconds()));
      seen.add(MetricSample.of(name + "_bucket", labels, (double) spans.upTo().get(i)));
    }
    seen.add(
        MetricSample.of(
            name + "_bucket", Map.of("op", verb, "le", "+Inf"), (double) spans.count()));
    seen.add(MetricSample.of(name + "_sum", Map.of("op", verb), spans.seconds()));
    return seen;
  }
}
