package io.lumeo.agent.monitoring;

import io.lumeo.forecasts.DiskRates;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Converts a report to the values of time series. Pure.
///
/// Only pools and volumes get series. Snapshots do not, because every backup reads a new one.
final class IoSeries {
  private final String system;
  private final Map<SeriesKey, Double> values = new HashMap<>();

  private IoSeries(String system) {
    this.system = system;
  }

  static Map<SeriesKey, Double> values(IoStatReport report, Inventory inventory) {
    var snapshots =
        inventory.volumes().stream()
            .filter(Volume::isSnapshot)
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    var series = new IoSeries(report.system());
    for (var row : report.rows()) {
      if (row.kind() == IoSource.Kind.DISK) {
        series.put(row, SeriesMetric.DISK_LATENCY, row.latencySeconds());
      } else if (row.kind() != IoSource.Kind.JOB && !snapshots.contains(row.uuid())) {
        DiskRates.of(row).ifPresent(rates -> series.put(row, rates));
      }
    }
    return series.values;
  }

  private void put(IoStatRow row, DiskRates rates) {
    put(row, SeriesMetric.READ_RATE, rates.readBytesPerSecond());
    put(row, SeriesMetric.WRITE_RATE, rates.writeBytesPerSecond());
    put(row, SeriesMetric.READ_IOPS, rates.readIops());
    put(row, SeriesMetric.WRITE_IOPS, rates.writeIops());
    put(row, SeriesMetric.QUEUE_DEPTH, rates.queueDepth());
    put(row, SeriesMetric.READ_LATENCY, mean(row.read()));
    put(row, SeriesMetric.WRITE_LATENCY, mean(row.write()));
    put(row, SeriesMetric.FLUSH_LATENCY, mean(row.flush()));
    put(row, SeriesMetric.STALL_TIME, row.stalledSeconds());
  }

  /// Keeps the highest value, since the disks of a pool share a series.
  private void put(IoStatRow row, SeriesMetric measure, @Nullable Double value) {
    if (value != null) {
      values.merge(new SeriesKey(system, row.uuid(), measure), value, Math::max);
    }
  }

  private static @Nullable Double mean(@Nullable OperationRates rates) {
    return rates == null ? null : rates.meanSeconds();
  }
}
