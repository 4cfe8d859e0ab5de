package io.lumeo.server;

import io.lumeo.common.process.TimeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/// A clock that runs like the machine's, and that a test can move forward. Thread-safe.
final class SkippingTime implements TimeSource {
  private final Instant start;
  private final AtomicLong offsetNanos = new AtomicLong(-System.nanoTime());
  private final List<Wakeup> wakeups = new CopyOnWriteArrayList<>();

  SkippingTime(Instant start) {
    this.start = start;
  }

  /// Advances the clock and wakes all waiting threads.
  void skip(Duration time) {
    offsetNanos.addAndGet(time.toNanos());
    wakeups.forEach(Wakeup::wake);
  }

  @Override
  public Instant instant() {
    return start.plusNanos(nanos());
  }

  @Override
  public long nanos() {
    return System.nanoTime() + offsetNanos.get();
  }

  @Override
  public Wakeup newWakeup() {
    var wakeup = TimeSource.system().newWakeup();
    wakeups.add(wakeup);
    return wakeup;
  }
}
