package io.lumeo.alerts.metrics;

import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.Quantiles;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The Prometheus metrics page, from the last poll. A scrape never touches storage;
/// `lumeo_scrape_age_seconds` gives the age of the data.
///
/// What is not a [Metric] is not exposed. Thread-safe.
public final class PrometheusMetricsPage {
  private static final PrometheusTextFormatWriter WRITER = PrometheusTextFormatWriter.create();

  /// The media type of what [#text] returns.
  public static final String CONTENT_TYPE = WRITER.getContentType();

  private static final String QUANTILE = "quantile";
  private static final String BOUND = "le";

  private volatile Poll poll = new Poll(List.of(), List::of, Instant.EPOCH);

  /// Creates an empty page.
  public PrometheusMetricsPage() {}

  private record Poll(
      List<MetricSample> observations, Supplier<List<MetricSample>> deferred, Instant at) {}

  /// Takes the observations of a new poll.
  public void update(List<MetricSample> observations, Instant at) {
    update(observations, List::of, at);
  }

  /// Like [#update(List, Instant)], with further samples that are computed only for a scrape.
  public void update(
      List<MetricSample> observations, Supplier<List<MetricSample>> deferred, Instant at) {
    poll = new Poll(List.copyOf(observations), deferred, at);
  }

  /// The page in Prometheus' text format.
  public byte[] text(Instant now) {
    var text = new ByteArrayOutputStream();
    try {
      write(text, now, Set.of());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toByteArray();
  }

  /// Streams the page metric by metric: with very many volumes it would not fit the heap.
  ///
  /// @param excluded metrics to omit because the caller has already written them
  /// @throws IOException if writing to `out` fails
  public void write(OutputStream out, Instant now, Set<String> excluded) throws IOException {
    var byName = series(now);
    byName.keySet().removeAll(excluded);
    for (var family : Metric.values()) {
      var series =
          byName.get(family.id() + (family.type() == Metric.Type.HISTOGRAM ? "_bucket" : ""));
      if (series != null) {
        var snapshot = snapshot(family, distinct(series), byName);
        WRITER.write(out, MetricSnapshots.of(snapshot), EscapingScheme.DEFAULT);
      }
    }
  }

  /// The observations of the last poll, and how old they are, by metric.
  private Map<String, List<MetricSample>> series(Instant now) {
    var last = poll;
    var byName = new HashMap<String, List<MetricSample>>();
    for (var observation :
        Stream.concat(last.observations().stream(), last.deferred().get().stream()).toList()) {
      byName.computeIfAbsent(observation.metric(), name -> new ArrayList<>()).add(observation);
    }
    if (!last.at().equals(Instant.EPOCH)) {
      var age = Math.max(0, Duration.between(last.at(), now).toMillis() / 1000.0);
      var metric = Metric.SCRAPE_AGE_SECONDS;
      byName.put(metric.id(), List.of(metric.of(Map.of(), age)));
    }
    return byName;
  }

  /// The last observation of each series: Prometheus rejects a page with a duplicate.
  private static List<MetricSample> distinct(List<MetricSample> series) {
    var byLabels = new LinkedHashMap<SortedMap<String, String>, MetricSample>();
    series.forEach(observation -> byLabels.put(observation.labels(), observation));
    return List.copyOf(byLabels.values());
  }

  private static MetricSnapshot snapshot(
      Metric metric, List<MetricSample> series, Map<String, List<MetricSample>> byName) {
    // The writer appends these suffixes itself.
    var about = new MetricMetadata(metric.id().replaceFirst("_(total|info)$", ""), metric.help());
    return switch (metric.type()) {
      case GAUGE ->
          new GaugeSnapshot(about, series.stream().map(PrometheusMetricsPage::gauge).toList());
      case COUNTER ->
          new CounterSnapshot(about, series.stream().map(PrometheusMetricsPage::counter).toList());
      case INFO ->
          new InfoSnapshot(
              about,
              series.stream().map(one -> new InfoDataPointSnapshot(labels(one.labels()))).toList());
      case SUMMARY -> new SummarySnapshot(about, summaries(series));
      case HISTOGRAM ->
          new HistogramSnapshot(
              about, histograms(series, byName.getOrDefault(metric.id() + "_sum", List.of())));
    };
  }

  private static GaugeDataPointSnapshot gauge(MetricSample one) {
    return GaugeDataPointSnapshot.builder().labels(labels(one.labels())).value(one.value()).build();
  }

  private static CounterDataPointSnapshot counter(MetricSample one) {
    var value = Math.max(0, one.value());
    return CounterDataPointSnapshot.builder().labels(labels(one.labels())).value(value).build();
  }

  private static List<SummaryDataPointSnapshot> summaries(List<MetricSample> series) {
    var points = new ArrayList<SummaryDataPointSnapshot>();
    for (var one : by(series, QUANTILE).entrySet()) {
      var quantiles = Quantiles.builder();
      one.getValue().forEach(quantiles::quantile);
      var point = SummaryDataPointSnapshot.builder().labels(labels(one.getKey()));
      points.add(point.quantiles(quantiles.build()).build());
    }
    return points;
  }

  private static List<HistogramDataPointSnapshot> histograms(
      List<MetricSample> buckets, List<MetricSample> totals) {
    var points = new ArrayList<HistogramDataPointSnapshot>();
    for (var one : by(buckets, BOUND).entrySet()) {
      var total =
          totals.stream()
              .filter(any -> any.labels().equals(one.getKey()))
              .mapToDouble(MetricSample::value)
              .sum();
      var point = HistogramDataPointSnapshot.builder().labels(labels(one.getKey())).sum(total);
      points.add(point.classicHistogramBuckets(buckets(one.getValue())).build());
    }
    return points;
  }

  /// Converts Prometheus' cumulative bucket counts to counts per bucket.
  private static ClassicHistogramBuckets buckets(SortedMap<Double, Double> upTo) {
    var buckets = ClassicHistogramBuckets.builder();
    var before = 0L;
    for (var bucket : upTo.entrySet()) {
      var count = Math.max(before, bucket.getValue().longValue());
      buckets.bucket(bucket.getKey(), count - before);
      before = count;
    }
    if (upTo.lastKey() != Double.POSITIVE_INFINITY) {
      buckets.bucket(Double.POSITIVE_INFINITY, 0);
    }
    return buckets.build();
  }

  /// Groups series by all labels except one, and indexes each group's values by that label.
  private static Map<SortedMap<String, String>, SortedMap<Double, Double>> by(
      List<MetricSample> series, String label) {
    var by = new LinkedHashMap<SortedMap<String, String>, SortedMap<Double, Double>>();
    for (var one : series) {
      var rest = new TreeMap<>(one.labels());
      var key = rest.remove(label);
      if (key != null) {
        by.computeIfAbsent(rest, labels -> new TreeMap<>())
            .put(
                key.equals("+Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(key),
                one.value());
      }
    }
    return by;
  }

  private static Labels labels(SortedMap<String, String> labels) {
    return Labels.of(List.copyOf(labels.keySet()), List.copyOf(labels.values()));
  }
}
