package io.lumeo.agent;

import io.lumeo.common.process.TimeSource;
import java.time.Duration;
import java.time.Instant;

/// A clock that only a test advances. Waiting threads wake at their deadlines. Thread-safe.
public final class ManualTime implements TimeSource {
  private Instant instant;
  private long nanos;

  public ManualTime(Instant start) {
    this.instant = start;
  }

  @Override
  public synchronized Instant instant() {
    return instant;
  }

  @Override
  public synchronized long nanos() {
    return nanos;
  }

  /// Advances the clock.
  public synchronized void pass(Duration duration) {
    instant = instant.plus(duration);
    nanos += duration.toNanos();
    notifyAll();
  }

  /// Advances the clock to `until` if that is in the future.
  public synchronized void passUntil(Instant until) {
    if (until.isAfter(instant)) {
      pass(Duration.between(instant, until));
    }
  }

  /// Sets the wall clock without advancing monotonic time.
  public synchronized void set(Instant other) {
    instant = other;
  }

  @Override
  public Wakeup newWakeup() {
    return new ManualWakeup();
  }

  private final class ManualWakeup implements Wakeup {
    private boolean isWoken;

    @Override
    public void wake() {
      synchronized (ManualTime.this) {
        isWoken = true;
        ManualTime.this.notifyAll();
      }
    }

    @Override
    public void await(Duration atMost) throws InterruptedException {
      synchronized (ManualTime.this) {
        var end = nanos + atMost.toNanos();
        while (!isWoken && nanos < end) {
          ManualTime.this.wait();
        }
        isWoken = false;
      }
    }
  }
}
