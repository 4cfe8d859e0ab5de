package io.lumeo.s3;

import io.lumeo.http.Exchange;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// How far the client of a request is behind 1 MiB a second. Only the time counts in which the
/// gateway waits for the client, not for the cluster; and a fast start buys no pause. Thread-safe.
final class Pace implements Exchange.Watcher {
  private static final long BYTES_A_SECOND = 1 << 20;
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LongSupplier nanos;
  private long behindNanos;
  private long sinceNanos;
  private boolean waiting;

  Pace(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Whether it is more than ten seconds behind.
  synchronized boolean isSlow() {
    return behindNow() > GRACE_NANOS;
  }

  @Override
  public synchronized void transferBegins() {
    waiting = true;
    sinceNanos = nanos.getAsLong();
  }

  /// What is long past is forgiven, so that a client which has become fast can catch up.
  @Override
  public synchronized void transferEnded(int bytes) {
    long earnedNanos = TimeUnit.SECONDS.toNanos(bytes) / BYTES_A_SECOND;
    behindNanos = Math.clamp(behindNow() - earnedNanos, 0, 2 * GRACE_NANOS);
    waiting = false;
  }

  private long behindNow() {
    return behindNanos + (waiting ? nanos.getAsLong() - sinceNanos : 0);
  }
}
