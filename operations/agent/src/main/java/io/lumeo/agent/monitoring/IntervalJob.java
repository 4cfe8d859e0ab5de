package io.lumeo.agent.monitoring;

import io.lumeo.agent.PeriodicJob;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// A job that runs at startup and then at a fixed interval. Not thread-safe.
public final class IntervalJob implements PeriodicJob {
  private final String name;
  private final Duration every;
  private final Work work;
  private Instant last = Instant.MIN;

  /// One run.
  @FunctionalInterface
  interface Work {
    void run(Instant now) throws IOException;
  }

  IntervalJob(String name, Duration every, Work work) {
    this.name = name;
    this.every = every;
    this.work = work;
  }

  /// Whether the interval has passed since `last`, there was no run yet, or the clock was set back.
  public static boolean isDue(@Nullable Instant last, Duration every, Instant now) {
    return last == null || last.isAfter(now) || !last.plus(every).isAfter(now);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Instant perform(Instant now) throws IOException {
    if (isDue(last, every, now)) {
      work.run(now);
      last = now;
    }
    return last.plus(every);
  }
}
