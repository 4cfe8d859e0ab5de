package io.lumeo.tuning;

import io.lumeo.forecasts.MedianInterval;
import java.time.Duration;

/// The size, time limit and rounds of a benchmark.
///
/// @param regionBytes the region that each workload accesses, at least 1 MiB; it should far exceed
///   the disk's cache
/// @param timeLimit the time after which a workload is stopped
/// @param rounds the number of repetitions; medians are reported, and a recommendation needs five
public record BenchmarkLimits(long regionBytes, Duration timeLimit, int rounds) {
  private static final long MIN_REGION_BYTES = 1 << 20;

  public BenchmarkLimits {
    if (regionBytes < MIN_REGION_BYTES || timeLimit.toSeconds() < 1 || rounds < 1) {
      throw new IllegalArgumentException(
          "a benchmark limit is too small: region size %d bytes, time limit %s, %d rounds"
              .formatted(regionBytes, timeLimit, rounds));
    }
  }

  /// The default limits: 1 GiB, ten seconds, five rounds.
  public static BenchmarkLimits defaults() {
    return new BenchmarkLimits(1 << 30, Duration.ofSeconds(10), MedianInterval.MIN_ROUNDS);
  }
}
