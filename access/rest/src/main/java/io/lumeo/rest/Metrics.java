package io.lumeo.rest;

import io.lumeo.pools.ExportView;
import io.lumeo.pools.IoView;
import io.lumeo.pools.OpenPool;
import io.lumeo.pools.PoolView;
import io.lumeo.storage.Records;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.Volume;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.function.ToDoubleFunction;

/// The pool, its volumes and exports in Prometheus' text format, taken anew at every scrape.
final class Metrics {
  private static final PrometheusTextFormatWriter WRITER = PrometheusTextFormatWriter.create();
  static final String MEDIA_TYPE = WRITER.getContentType();

  private final OpenPool volumes;
  private final String version;

  Metrics(OpenPool volumes, String version) {
    this.volumes = volumes;
    this.version = version;
  }

  /// The current page, streamed metric by metric: with very many volumes it would not fit the heap.
  Answer.Source page() throws IOException {
    var pool = volumes.pool();
    var list = volumes.list();
    var details = volumes.volumes().details();
    return out -> {
      write(out, build());
      var exports = volumes.exports();
      write(out, connections(pool, exports));
      write(out, traffic(pool, exports));
      write(out, about(pool));
      write(
          out,
          volumeGauge(
              pool,
              list,
              "mapped_bytes",
              "What the volume holds of the pool, shared or not.",
              volume ->
                  details.containsKey(volume.name())
                      ? details.get(volume.name()).mappedBlocks() * pool.dataBlockSizeBytes()
                      : 0));
      write(out, volumeGauge(pool, list, "size_bytes", "Size of the volume.", Volume::sizeBytes));
    };
  }

  private static void write(OutputStream out, MetricSnapshot... metrics) throws IOException {
    WRITER.write(out, MetricSnapshots.of(metrics), EscapingScheme.DEFAULT);
  }

  private MetricSnapshot[] about(PoolView pool) {
    return new MetricSnapshot[] {
      gauge(pool, "data_size_bytes", "Size of the data device.", PoolView::dataSizeBytes),
      gauge(pool, "data_used_bytes", "Data in use.", PoolView::dataUsedBytes),
      gauge(pool, "metadata_size_bytes", "Size of the metadata.", PoolView::metadataSizeBytes),
      gauge(pool, "metadata_used_bytes", "Metadata in use.", PoolView::metadataUsedBytes),
      gauge(
          pool,
          "low_water_bytes",
          "Free space below which the pool asks to be extended.",
          PoolView::lowWaterBytes),
      gauge(
          pool,
          "virtual_size_bytes",
          "Sum of the sizes of all volumes and snapshots.",
          PoolView::virtualSizeBytes),
      gauge(
          pool,
          "needs_check",
          "1 when the pool takes no writes until it has been checked.",
          view -> view.needsCheck() ? 1 : 0),
      gauge(
          pool,
          "transaction_id",
          "The volume manager's number.",
          view -> view.transactionId().doubleValue()),
      gauge(
          pool,
          "snapshot_ticks_left",
          "How many more ticks the snapshot clock has.",
          PoolView::snapshotTicksLeft),
      gauge(pool, "volumes", "Volumes and clones in the pool.", PoolView::volumeCount),
      gauge(pool, "snapshots", "Snapshots in the pool.", PoolView::snapshotCount),
      mode(pool)
    };
  }

  private InfoSnapshot build() {
    return InfoSnapshot.builder()
        .name("lumeo_build")
        .help("The version of Lumeo that runs.")
        .dataPoint(InfoDataPointSnapshot.builder().labels(Labels.of("version", version)).build())
        .build();
  }

  private static GaugeSnapshot gauge(
      PoolView pool, String name, String help, ToDoubleFunction<PoolView> value) {
    return GaugeSnapshot.builder()
        .name("lumeo_pool_" + name)
        .help(help)
        .dataPoint(
            GaugeDataPointSnapshot.builder()
                .labels(Labels.of("pool", pool.name()))
                .value(value.applyAsDouble(pool))
                .build())
        .build();
  }

  private static GaugeSnapshot mode(PoolView pool) {
    var gauge =
        GaugeSnapshot.builder()
            .name("lumeo_pool_mode")
            .help("What the pool can still do: 1 for the mode it is in, 0 for the others.");
    for (var mode : PoolMode.values()) {
      gauge.dataPoint(
          GaugeDataPointSnapshot.builder()
              .labels(Labels.of("pool", pool.name(), "mode", Records.word(mode)))
              .value(mode == pool.mode() ? 1 : 0)
              .build());
    }
    return gauge.build();
  }

  private static GaugeSnapshot volumeGauge(
      PoolView pool,
      List<Volume> volumes,
      String name,
      String help,
      ToDoubleFunction<Volume> value) {
    var gauge = GaugeSnapshot.builder().name("lumeo_volume_" + name).help(help);
    for (var volume : volumes) {
      gauge.dataPoint(
          GaugeDataPointSnapshot.builder()
              .labels(
                  Labels.of(
                      "pool", pool.name(),
                      "volume", volume.name(),
                      "kind", Records.word(volume.kind())))
              .value(value.applyAsDouble(volume))
              .build());
    }
    return gauge.build();
  }

  /// Only of exports that clients use or have used: a pool may have very many that are idle.
  private static MetricSnapshot[] traffic(PoolView pool, List<ExportView> exports) {
    var used =
        exports.stream()
            .filter(export -> export.connectionCount() > 0 || !export.io().equals(IoView.NONE))
            .toList();
    return new MetricSnapshot[] {
      counter(pool, used, "reads", "Read requests of NBD clients.", IoView::readCount),
      counter(pool, used, "writes", "Write requests of NBD clients.", IoView::writeCount),
      counter(pool, used, "read_bytes", "What NBD clients have read.", IoView::readBytes),
      counter(pool, used, "written_bytes", "What NBD clients have written.", IoView::writtenBytes)
    };
  }

  private static CounterSnapshot counter(
      PoolView pool,
      List<ExportView> exports,
      String name,
      String help,
      ToDoubleFunction<IoView> value) {
    var counter = CounterSnapshot.builder().name("lumeo_export_" + name).help(help);
    for (var export : exports) {
      counter.dataPoint(
          CounterDataPointSnapshot.builder()
              .labels(Labels.of("pool", pool.name(), "export", export.name()))
              .value(value.applyAsDouble(export.io()))
              .build());
    }
    return counter.build();
  }

  private static GaugeSnapshot connections(PoolView pool, List<ExportView> exports) {
    var gauge =
        GaugeSnapshot.builder()
            .name("lumeo_export_connections")
            .help("NBD clients that use the export.");
    for (var export : exports) {
      gauge.dataPoint(
          GaugeDataPointSnapshot.builder()
              .labels(Labels.of("pool", pool.name(), "export", export.name()))
              .value(export.connectionCount())
              .build());
    }
    return gauge.build();
  }
}
