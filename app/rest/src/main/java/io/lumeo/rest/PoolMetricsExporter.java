package io.lumeo.rest;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ApiResponse;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.volume.ThinVolume;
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
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/// Exports pool, volume and NBD metrics in the Prometheus text format, collected at each scrape.
record PoolMetricsExporter(PoolHandle volumes, String version) {
  private static final PrometheusTextFormatWriter WRITER = PrometheusTextFormatWriter.create();

  static final String MEDIA_TYPE = WRITER.getContentType();

  /// The current page, streamed metric by metric: with very many volumes it would not fit the heap.
  ApiResponse.BodyWriter page() throws IOException {
    var pool = volumes.pool();
    var list = volumes.list();
    var details = volumes.volumes().details();
    ToDoubleFunction<ThinVolume> mapped =
        volume ->
            details.containsKey(volume.name())
                ? details.get(volume.name()).mappedBlocks() * pool.dataBlockSizeBytes()
                : 0;
    var ofVolumes =
        new MetricFamilyBuilder<>(
            "volume",
            list,
            volume ->
                Labels.of(
                    "pool",
                    pool.name(),
                    "volume",
                    volume.name(),
                    "kind",
                    JsonRecordMapper.enumName(volume.kind())));
    return out -> {
      write(out, build());
      writeExports(out, pool, volumes.exports());
      writeLatencies(out, pool, list);
      writeLimits(out, pool, list);
      writePool(out, pool);
      write(
          out,
          ofVolumes.gauge(
              "mapped_bytes", "Pool space mapped by the volume, including shared blocks.", mapped));
      write(out, ofVolumes.gauge("size_bytes", "Size of the volume.", ThinVolume::sizeBytes));
    };
  }

  private static void write(OutputStream out, MetricSnapshot... metrics) throws IOException {
    WRITER.write(out, MetricSnapshots.of(metrics), EscapingScheme.DEFAULT);
  }

  private InfoSnapshot build() {
    return InfoSnapshot.builder()
        .name("lumeo_build")
        .help("The running version of Lumeo.")
        .dataPoint(InfoDataPointSnapshot.builder().labels(Labels.of("version", version)).build())
        .build();
  }

  private static void writeExports(OutputStream out, ThinPoolView pool, List<NbdExportView> exports)
      throws IOException {
    Function<NbdExportView, Labels> labels =
        one -> Labels.of("pool", pool.name(), "export", one.name());
    var all = new MetricFamilyBuilder<>("export", exports, labels);
    write(
        out,
        all.gauge(
            "connections", "NBD clients that use the export.", NbdExportView::connectionCount));
    // Traffic only of exports that clients use or have used: a pool may have very many idle ones.
    var active = exports.stream().filter(NbdExportView::hasBeenUsed);
    var used = new MetricFamilyBuilder<>("export", active.toList(), labels);
    write(
        out,
        used.counter("reads", "Read requests of NBD clients.", one -> one.io().readCount()),
        used.counter("writes", "Write requests of NBD clients.", one -> one.io().writeCount()),
        used.counter("read_bytes", "Bytes read by NBD clients.", one -> one.io().readBytes()),
        used.counter(
            "written_bytes", "Bytes written by NBD clients.", one -> one.io().writtenBytes()),
        used.counter(
            "throttled_seconds",
            "Time that connections have waited for the I/O limits.",
            one -> one.io().throttledMillis() / 1000.0));
  }

  /// Writes the histograms of existing volumes that have had clients, and of the disks. Snapshots
  /// have none, because every backup reads a new one.
  private void writeLatencies(OutputStream out, ThinPoolView pool, List<ThinVolume> list)
      throws IOException {
    var names = new HashMap<String, String>();
    list.stream()
        .filter(volume -> !volume.isSnapshot())
        .forEach(volume -> names.put(volumes.volumes().uuid(volume), volume.name()));
    var sources = volumes.ioCounters().sources();
    writeLatencies(
        out,
        new MetricFamilyBuilder<>(
            "export",
            sources.stream()
                .filter(it -> it.kind() == IoSource.Kind.VOLUME && names.containsKey(it.uuid()))
                .toList(),
            it ->
                Labels.of(
                    "pool", pool.name(), "export", Objects.requireNonNull(names.get(it.uuid())))));
    writeLatencies(
        out,
        new MetricFamilyBuilder<>(
            "disk",
            sources.stream().filter(it -> it.kind() == IoSource.Kind.DISK).toList(),
            it -> Labels.of("pool", pool.name(), "disk", it.name())));
  }

  private static void writeLatencies(OutputStream out, MetricFamilyBuilder<IoSource> family)
      throws IOException {
    write(
        out,
        family.histogram("request_duration_seconds", "Latency of requests.", IoSource::counters),
        family.gauge(
            "oldest_request_seconds",
            "How long the oldest unanswered request has waited.",
            it -> Objects.requireNonNullElse(it.counters().oldestPendingMicros(), 0L) / 1e6));
  }

  private static void writeLimits(OutputStream out, ThinPoolView pool, List<ThinVolume> volumes)
      throws IOException {
    var limited =
        new MetricFamilyBuilder<>(
            "export",
            volumes.stream()
                .filter(one -> PropertyTags.decode(one.tags()).ioLimits().isLimited())
                .toList(),
            one -> Labels.of("pool", pool.name(), "export", one.name()));
    write(
        out,
        limited.gauge(
            "max_iops",
            "Limit of requests per second; 0 for none.",
            one -> PropertyTags.decode(one.tags()).ioLimits().maxIops()),
        limited.gauge(
            "max_bytes_per_second",
            "Bandwidth limit; 0 for none.",
            one -> PropertyTags.decode(one.tags()).ioLimits().maxBytesPerSecond()));
  }

  private static void writePool(OutputStream out, ThinPoolView pool) throws IOException {
    var own = new MetricFamilyBuilder<>("pool", List.of(pool), _ -> Labels.of("pool", pool.name()));
    var modes =
        new MetricFamilyBuilder<>(
            "pool",
            List.of(PoolMode.values()),
            mode -> Labels.of("pool", pool.name(), "mode", JsonRecordMapper.enumName(mode)));
    write(
        out,
        own.gauge("data_size_bytes", "Size of the data device.", ThinPoolView::dataSizeBytes),
        own.gauge("data_used_bytes", "Pool data space in use.", ThinPoolView::dataUsedBytes),
        own.gauge("metadata_size_bytes", "Size of the metadata.", ThinPoolView::metadataSizeBytes),
        own.gauge(
            "metadata_used_bytes", "Pool metadata space in use.", ThinPoolView::metadataUsedBytes),
        own.gauge(
            "low_water_bytes",
            "Free space threshold that triggers a request to extend the pool.",
            ThinPoolView::lowWaterBytes),
        own.gauge(
            "virtual_size_bytes",
            "Total size of all volumes and snapshots.",
            ThinPoolView::virtualSizeBytes),
        own.gauge(
            "needs_check",
            "1 if the pool rejects writes until its metadata is checked.",
            view -> view.needsCheck() ? 1 : 0),
        own.gauge(
            "transaction_id",
            "Transaction ID set by the volume manager.",
            view -> view.transactionId().doubleValue()),
        own.gauge(
            "snapshot_ticks_left",
            "Number of snapshots that the pool can still take in its lifetime.",
            ThinPoolView::snapshotTicksLeft),
        own.gauge("volumes", "Volumes and clones in the pool.", ThinPoolView::volumeCount),
        own.gauge("snapshots", "Snapshots in the pool.", ThinPoolView::snapshotCount),
        modes.gauge(
            "mode",
            "Pool mode: 1 for the current mode, 0 for the others.",
            mode -> mode == pool.mode() ? 1 : 0));
  }

  /// Builds `lumeo_SUBJECT_NAME` metrics with one series per item.
  private record MetricFamilyBuilder<T>(String subject, List<T> items, Function<T, Labels> labels) {
    GaugeSnapshot gauge(String name, String help, ToDoubleFunction<T> value) {
      var gauge = GaugeSnapshot.builder().name("lumeo_" + subject + "_" + name).help(help);
      for (var item : items) {
        var point = GaugeDataPointSnapshot.builder().labels(labels.apply(item));
        gauge.dataPoint(point.value(value.applyAsDouble(item)).build());
      }
      return gauge.build();
    }

    HistogramSnapshot histogram(String name, String help, Function<T, IoCounters> value) {
      var histogram = HistogramSnapshot.builder().name("lumeo_" + subject + "_" + name).help(help);
      var bounds = OperationCounters.bucketBoundsSeconds();
      for (var item : items) {
        value
            .apply(item)
            .byOperation()
            .forEach((operation, counters) ->
                histogram.dataPoint(
                    HistogramDataPointSnapshot.builder()
                        .labels(labels.apply(item).add("op", JsonRecordMapper.enumName(operation)))
                        .classicHistogramBuckets(
                            ClassicHistogramBuckets.of(bounds, counters.histogram()))
                        .sum(counters.totalSeconds())
                        .build()));
      }
      return histogram.build();
    }

    CounterSnapshot counter(String name, String help, ToDoubleFunction<T> value) {
      var counter = CounterSnapshot.builder().name("lumeo_" + subject + "_" + name).help(help);
      for (var item : items) {
        var point = CounterDataPointSnapshot.builder().labels(labels.apply(item));
        counter.dataPoint(point.value(value.applyAsDouble(item)).build());
      }
      return counter.build();
    }
  }
}
