package io.lumeo.s3;

import io.lumeo.http.ServerExchange;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Detects a client that transfers less than 1 MiB/s. Only time spent waiting for the client
/// counts, not time spent waiting for the cluster, and a fast start earns no credit. Thread-safe.
final class Pace implements ServerExchange.TransferListener {
  private static final long BYTES_A_SECOND = 1 << 20;
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LongSupplier nanos;
  private long behindNanos;
  private long sinceNanos;
  private boolean waiting;

  Pace(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Whether the client lags more than ten seconds behind the minimum rate.
  synchronized boolean isSlow() {
    return behindNow() > GRACE_NANOS;
  }

  @Override
  public synchronized void onTransferStart() {
    waiting = true;
    sinceNanos = nanos.getAsLong();
  }

  /// The lag is capped, so that a client that speeds up can recover.
  @Override
  public synchronized void onTransferEnd(int bytes) {
    long earnedNanos = TimeUnit.SECONDS.toNanos(bytes) / BYTES_A_SECOND;
    behindNanos = Math.clamp(behindNow() - earnedNanos, 0, 2 * GRACE_NANOS);
    waiting = false;
  }

  private long behindNow() {
    return behindNanos + (waiting ? nanos.getAsLong() - sinceNanos : 0);
  }
}
