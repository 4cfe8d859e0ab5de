package io.lumeo.compatibility;

import io.lumeo.common.process.TimeSource;
import java.time.Duration;
import java.time.Instant;

/// A clock that runs several times faster than real time, so that the agent's long timeouts take
/// seconds.
public final class AcceleratedClock implements TimeSource {
  private final int speed;
  private final Instant start = Instant.now();
  private final long startNanos = System.nanoTime();

  public AcceleratedClock(int speed) {
    this.speed = speed;
  }

  @Override
  public Instant instant() {
    return start.plusNanos(nanos());
  }

  @Override
  public long nanos() {
    return (System.nanoTime() - startNanos) * speed;
  }

  @Override
  public Wakeup newWakeup() {
    var wakeup = TimeSource.system().newWakeup();
    return new Wakeup() {
      @Override
      public void wake() {
        wakeup.wake();
      }

      @Override
      public void await(Duration atMost) throws InterruptedException {
        wakeup.await(atMost.dividedBy(speed));
      }
    };
  }
}
