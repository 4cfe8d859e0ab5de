package io.lumeo.tuning;

import java.time.Duration;

/// The size, time limit and rounds of a benchmark.
///
/// @param regionBytes the region that each workload accesses, at least 1 MiB; it should far exceed
///     the disk's cache
/// @param longest the time after which a workload is stopped
/// @param rounds the number of repetitions; medians are reported
public record Effort(long regionBytes, Duration longest, int rounds) {
  private static final long LEAST_REGION_BYTES = 1 << 20;

  public Effort {
    if (regionBytes < LEAST_REGION_BYTES || longest.toSeconds() < 1 || rounds < 1) {
      throw new IllegalArgumentException(
          "region %d, %s, %d rounds".formatted(regionBytes, longest, rounds));
    }
  }

  /// 1 GiB, ten seconds, three rounds.
  public static Effort usual() {
    return new Effort(1 << 30, Duration.ofSeconds(10), 3);
  }
}
