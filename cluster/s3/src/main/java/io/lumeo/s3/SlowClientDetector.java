package io.lumeo.s3;

import io.lumeo.http.HttpServerExchange;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Detects a client that transfers less than 1 MiB/s. Only time spent waiting for the client
/// counts, not time spent waiting for the cluster, and a fast start earns no credit. Thread-safe.
final class SlowClientDetector implements HttpServerExchange.TransferListener {
  private static final long MIN_BYTES_PER_SECOND = 1 << 20;
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LongSupplier nanos;
  private long lagNanos;
  private long sinceNanos;
  private boolean waiting;

  SlowClientDetector(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Whether the client lags more than ten seconds behind the minimum rate.
  synchronized boolean isSlow() {
    return currentLagNanos() > GRACE_NANOS;
  }

  @Override
  public synchronized void onTransferStart() {
    waiting = true;
    sinceNanos = nanos.getAsLong();
  }

  /// The lag is capped, so that a client that speeds up can recover.
  @Override
  public synchronized void onTransferEnd(int bytes) {
    long earnedNanos = TimeUnit.SECONDS.toNanos(bytes) / MIN_BYTES_PER_SECOND;
    lagNanos = Math.clamp(currentLagNanos() - earnedNanos, 0, 2 * GRACE_NANOS);
    waiting = false;
  }

  private long currentLagNanos() {
    return lagNanos + (waiting ? nanos.getAsLong() - sinceNanos : 0);
  }
}
