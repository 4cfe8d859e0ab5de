package io.lumeo.thin;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The real-time pool clock. One daemon timer thread dispatches each action to a virtual thread.
final class SystemPoolClock implements PoolClock {
  static final SystemPoolClock INSTANCE = new SystemPoolClock();

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().name("lumeo-pool-clock").daemon().factory());

  private SystemPoolClock() {
    timer.setRemoveOnCancelPolicy(true); // otherwise a canceled task retains its pool
  }

  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public ScheduledTask schedule(Duration delay, Runnable action) {
    var future =
        timer.schedule(
            () -> {
              Thread.ofVirtual().name("lumeo-pool-action").start(action);
            },
            TimeUnit.NANOSECONDS.convert(delay), // saturates at 292 years
            TimeUnit.NANOSECONDS);
    return () -> future.cancel(false);
  }
}
