package io.lumeo.agent.monitoring;

import io.lumeo.forecasts.DiskRates;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.iostat.IoStatRow;
import io.lumeo.storage.iostat.OperationRates;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Converts a report to the values of time series. Pure.
///
/// Only pools and volumes get series. Snapshots do not, because every backup reads a new one.
final class IoSeries {
  private final IoStatReport report;
  private final Map<SeriesKey, Double> values = new HashMap<>();
  private final Map<SeriesKey, Double> weights = new HashMap<>();

  private IoSeries(IoStatReport report) {
    this.report = report;
  }

  static MetricsPoll of(IoStatReport report, Inventory inventory) {
    var snapshots =
        inventory.volumes().stream()
            .filter(Volume::isSnapshot)
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    var series = new IoSeries(report);
    for (var row : report.rows()) {
      if (row.kind() == IoSource.Kind.DISK) {
        series.putDisk(row, inventory);
      } else if (row.kind() != IoSource.Kind.JOB && !snapshots.contains(row.uuid())) {
        DiskRates.of(row).ifPresent(rates -> series.putLoad(row, rates));
      }
    }
    return new MetricsPoll(report.endedAt(), series.values, series.weights);
  }

  /// The disks of a volume group are also those of its thin pools.
  private void putDisk(IoStatRow disk, Inventory inventory) {
    for (var pool : inventory.pools()) {
      if (disk.uuid().equals(pool.uuid()) || disk.uuid().equals(pool.parent())) {
        put(pool.uuid(), SeriesMetric.DISK_LATENCY, disk.latencySeconds(), disk.iops());
      }
    }
  }

  private void putLoad(IoStatRow row, DiskRates rates) {
    var uuid = row.uuid();
    put(uuid, SeriesMetric.READ_RATE, rates.readBytesPerSecond(), 1);
    put(uuid, SeriesMetric.WRITE_RATE, rates.writeBytesPerSecond(), 1);
    put(uuid, SeriesMetric.READ_IOPS, rates.readIops(), 1);
    put(uuid, SeriesMetric.WRITE_IOPS, rates.writeIops(), 1);
    put(uuid, SeriesMetric.QUEUE_DEPTH, rates.queueDepth(), 1);
    put(uuid, SeriesMetric.STALL_TIME, row.stalledSeconds(), 1);
    putLatency(uuid, SeriesMetric.READ_LATENCY, row.read());
    putLatency(uuid, SeriesMetric.WRITE_LATENCY, row.write());
    putLatency(uuid, SeriesMetric.FLUSH_LATENCY, row.flush());
  }

  private void putLatency(String uuid, SeriesMetric measure, @Nullable OperationRates rates) {
    if (rates != null) {
      put(uuid, measure, rates.meanSeconds(), Objects.requireNonNullElse(rates.perSecond(), 0.0));
    }
  }

  /// Keeps the highest value, since the disks of a pool share a series.
  private void put(
      String uuid, SeriesMetric measure, @Nullable Double value, double weightPerSecond) {
    var key = new SeriesKey(report.system(), uuid, measure);
    if (value != null && value >= values.getOrDefault(key, 0.0)) {
      values.put(key, value);
      weights.put(key, Math.max(1, weightPerSecond * report.intervalSeconds()));
    }
  }
}
