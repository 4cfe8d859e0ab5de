package io.lumeo.forecasts;

import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;

/// The result of one `lumeo tune` measurement.
///
/// @param kind the benchmark: `chunk-size`, `snapshot-cost`, `layout`
/// @param parameters its parameters: `chunk` = `64k`, `workload` = `randwrite`
/// @param figures the metrics, each name ending in its unit: `write_iops`, `write_latency_seconds`
/// @param machine the host; results of different hosts are not comparable
public record TuningResult(
    String kind,
    SortedMap<String, String> parameters,
    SortedMap<String, Double> figures,
    String machine,
    Instant at) {
  /// The figure with the lower end of [#iopsInterval].
  public static final String LOW_IOPS = "low_iops";

  /// The figure with the upper end of [#iopsInterval].
  public static final String HIGH_IOPS = "high_iops";

  /// Returns the median number of reads or writes per second, or 0 if it was not measured.
  public double iops() {
    return figures.getOrDefault("write_iops", figures.getOrDefault("read_iops", 0.0));
  }

  /// Returns the confidence interval of [#iops]. There is none if the benchmark had too few rounds,
  /// or its stored result has no bounds.
  public Optional<MedianInterval> iopsInterval() {
    var low = figures.get(LOW_IOPS);
    var high = figures.get(HIGH_IOPS);
    return low == null || high == null
        ? Optional.empty()
        : Optional.of(new MedianInterval(low, high));
  }
}
