package io.lumeo.agent.runs;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.TimeSource;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Cancels an operation on timeout or shutdown.
final class JobRunDeadline implements ProgressMonitor {
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);

  private final TimeSource time;
  private final long endNanos;
  private final BooleanSupplier stopping;

  /// @param stopping whether the agent is about to end
  JobRunDeadline(TimeSource time, Duration length, BooleanSupplier stopping) {
    this.time = time;
    this.endNanos = time.nanos() + length.toNanos();
    this.stopping = stopping;
  }

  @Override
  public void report(String what, long done, long total) {
    // A scheduled run has no progress display; its result is recorded.
  }

  /// A command started just before the deadline still gets some time.
  @Override
  public Duration timeLimit(Duration longest) {
    var left = Duration.ofNanos(endNanos - time.nanos());
    var given = left.compareTo(MIN_TIMEOUT) < 0 ? MIN_TIMEOUT : left;
    return given.compareTo(longest) < 0 ? given : longest;
  }

  @Override
  public boolean isCancelled() {
    return stopping.getAsBoolean() || time.nanos() - endNanos > 0;
  }
}
