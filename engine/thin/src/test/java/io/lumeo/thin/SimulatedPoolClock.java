package io.lumeo.thin;

import io.lumeo.testing.SimulatedClock;
import java.time.Duration;
import java.time.Instant;

/// A pool clock for tests that advances only on request.
public record SimulatedPoolClock(SimulatedClock time) implements PoolClock {
  public SimulatedPoolClock() {
    this(new SimulatedClock());
  }

  @Override
  public Instant now() {
    return time.now();
  }

  @Override
  public ScheduledTask schedule(Duration delay, Runnable action) {
    var scheduled = time.schedule(delay, action);
    return scheduled::cancel;
  }

  public void advance(Duration duration) {
    time.advance(duration);
  }
}
