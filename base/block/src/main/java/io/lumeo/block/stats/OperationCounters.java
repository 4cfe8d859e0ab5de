package io.lumeo.block.stats;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The cumulative counters of one kind of request.
///
/// @param count the completed requests, successful or not
/// @param micros the sum of their latencies; null if the source does not measure it
/// @param histogram the number of requests in each bucket of [#BUCKET_BOUNDS_MICROS], and then the
///   number of slower ones; empty if the source has no histogram
public record OperationCounters(
    long count, long bytes, @Nullable Long micros, List<Long> histogram) {
  /// The inclusive upper bounds of the buckets. They are part of the APIs, and must not change.
  public static final List<Long> BUCKET_BOUNDS_MICROS =
      List.of(
          10L,
          25L,
          50L,
          100L,
          250L,
          500L,
          1_000L,
          2_500L,
          5_000L,
          10_000L,
          25_000L,
          50_000L,
          100_000L,
          250_000L,
          500_000L,
          1_000_000L,
          2_500_000L,
          5_000_000L,
          10_000_000L,
          30_000_000L);

  public OperationCounters {
    histogram = List.copyOf(histogram);
    if (!histogram.isEmpty() && histogram.size() != BUCKET_BOUNDS_MICROS.size() + 1) {
      throw new IllegalArgumentException(
          "invalid latency histogram of %d buckets".formatted(histogram.size()));
    }
  }

  /// Returns the upper bounds of all buckets as Prometheus wants them, ending with infinity.
  public static List<Double> bucketBoundsSeconds() {
    return Stream.concat(
            BUCKET_BOUNDS_MICROS.stream().map(micros -> micros / 1e6),
            Stream.of(Double.POSITIVE_INFINITY))
        .toList();
  }

  /// Returns the sum of the latencies, or 0 if it is not measured.
  public double totalSeconds() {
    return micros == null ? 0 : micros / 1e6;
  }
}
