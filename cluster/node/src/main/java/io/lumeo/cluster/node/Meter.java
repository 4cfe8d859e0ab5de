package io.lumeo.cluster.node;

/// Sums values since the start, and over a sliding minute. For use on the event loop.
final class Meter {
  private static final int BUCKETS = 12;
  private static final long BUCKET_NANOS = Duration.ofSeconds(5).toNanos();

  private final LongSupplier clock;
  private final long startNanos;
  private final double[] sums = new double[BUCKETS];
  private final long[] counts = new long[BUCKETS];
  private long bucket;
  private double total;

  Meter(LongSupplier nanos) {
    clock = nanos;
    startNanos = nanos.getAsLong();
  }

  void add(double value) {
    advance();
    int index = (int) (bucket % BUCKETS);
    sums[index] += value;
    counts[index]++;
    total += value;
  }

  double total() {
    return total;
  }

  /// Of the last minute; 0 if there was none.
  double mean() {
    advance();
    return Arrays.stream(sums).sum() / Math.max(1, Arrays.stream(counts).sum());
  }

  /// Of the last minute.
  double perSecond() {
    advance();
    long firstBucket = Math.max(0, bucket - BUCKETS + 1);
    long spanNanos = clock.getAsLong() - startNanos - firstBucket * BUCKET_NANOS;
    return Arrays.stream(sums).sum() / Math.max(1, spanNanos / 1e9);
  }

  private void advance() {
    long now = (clock.getAsLong() - startNanos) / BUCKET_NANOS;
    for (long next = Math.max(bucket, now - BUCKETS) + 1; next <= now; next++) {
      sums[(int) (next % BUCKETS)] = 0;
      counts[(int) (next % BUCKETS)] = 0;
    }
    bucket = now;
  }
}
