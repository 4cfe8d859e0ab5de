package io.lumeo.tuning;

import java.util.SortedMap;
import java.util.TreeMap;

/// The throughput and latency of one workload.
///
/// @param latencySeconds the mean time from submission to completion
/// @param p99LatencySeconds the 99th percentile latency; 0 if fio did not report it
/// @param bytes the bytes written or read
record BenchmarkMetrics(
    double iops,
    double bytesPerSecond,
    double latencySeconds,
    double p99LatencySeconds,
    long bytes) {

  /// Returns the metrics under their stored names.
  ///
  /// @param direction `write` or `read`
  SortedMap<String, Double> toMap(String direction) {
    var named = new TreeMap<String, Double>();
    named.put(direction + "_iops", iops);
    named.put(direction + "_bytes_per_second", bytesPerSecond);
    named.put(direction + "_latency_seconds", latencySeconds);
    if (p99LatencySeconds > 0) {
      named.put(direction + "_latency_p99_seconds", p99LatencySeconds);
    }
    return named;
  }
}
