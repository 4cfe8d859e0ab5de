package io.lumeo.cluster.node;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.common.json.JsonRecordMapper;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Collects a node's metrics for one scrape. Every sample has the labels `cluster` and `node`.
final class NodeMetricsBuilder {
  private static final String PREFIX = "lumeofs_";

  private final Labels labels;
  private final List<MetricSnapshot> metrics = new ArrayList<>();

  NodeMetricsBuilder(String cluster, String node) {
    labels = Labels.of("cluster", cluster, "node", node);
  }

  void gauge(String name, String help, double value) {
    metrics.add(
        GaugeSnapshot.builder()
            .name(PREFIX + name)
            .help(help)
            .dataPoint(point(labels, value))
            .build());
  }

  void gauge(String name, String help, long count) {
    gauge(name, help, (double) count);
  }

  void gauges(String name, String help, String label, Map<String, Double> values) {
    var gauge = GaugeSnapshot.builder().name(PREFIX + name).help(help);
    values.forEach((key, value) -> gauge.dataPoint(point(labels.add(label, key), value)));
    metrics.add(gauge.build());
  }

  /// Prometheus' client appends `_total` to the name.
  void counter(String name, String help, long total) {
    var point = CounterDataPointSnapshot.builder().labels(labels).value((double) total).build();
    metrics.add(CounterSnapshot.builder().name(PREFIX + name).help(help).dataPoint(point).build());
  }

  void counters(String name, String help, String label, Map<String, Double> totals) {
    var counter = CounterSnapshot.builder().name(PREFIX + name).help(help);
    totals.forEach((key, total) ->
        counter.dataPoint(
            CounterDataPointSnapshot.builder()
                .labels(labels.add(label, key))
                .value(total)
                .build()));
    metrics.add(counter.build());
  }

  /// Adds the latency histogram and the oldest request of each volume or disk.
  void latencies(String subject, String label, Map<String, IoCounters> sources) {
    var histogram =
        HistogramSnapshot.builder()
            .name(PREFIX + subject + "_request_duration_seconds")
            .help("Latency of requests.");
    var bounds = OperationCounters.bucketBoundsSeconds();
    var oldest = new TreeMap<String, Double>();
    sources.forEach((key, io) -> {
      oldest.put(key, Objects.requireNonNullElse(io.oldestPendingMicros(), 0L) / 1e6);
      io.byOperation()
          .forEach((operation, counters) ->
              histogram.dataPoint(
                  HistogramDataPointSnapshot.builder()
                      .labels(
                          labels.add(label, key).add("op", JsonRecordMapper.enumName(operation)))
                      .classicHistogramBuckets(
                          ClassicHistogramBuckets.of(bounds, counters.histogram()))
                      .sum(counters.totalSeconds())
                      .build()));
    });
    metrics.add(histogram.build());
    gauges(
        subject + "_oldest_request_seconds",
        "How long the oldest unanswered request has waited.",
        label,
        oldest);
  }

  String text() {
    return PrometheusTextFormatWriter.create().toDebugString(new MetricSnapshots(metrics));
  }

  private static GaugeDataPointSnapshot point(Labels labels, double value) {
    return GaugeDataPointSnapshot.builder().labels(labels).value(value).build();
  }
}
