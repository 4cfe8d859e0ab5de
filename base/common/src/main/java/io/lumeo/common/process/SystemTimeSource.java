package io.lumeo.common.process;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// The real system clock.
final class SystemTimeSource implements TimeSource {
  @Override
  public Instant instant() {
    return Instant.now();
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public Wakeup newWakeup() {
    var permits = new Semaphore(0);
    return new Wakeup() {
      @Override
      public void wake() {
        permits.release();
      }

      @Override
      public void await(Duration atMost) throws InterruptedException {
        if (permits.tryAcquire(atMost.toNanos(), TimeUnit.NANOSECONDS)) {
          permits.drainPermits(); // several wake-ups end one wait
        }
      }
    };
  }
}
