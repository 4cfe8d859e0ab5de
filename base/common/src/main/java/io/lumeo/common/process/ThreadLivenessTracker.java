package io.lumeo.common.process;

import java.time.Duration;

/// Liveness tracking for a long-running thread. Its longest waits are for commands, so it counts as
/// alive while a command is within its deadline.
///
/// Thread-safe.
public final class ThreadLivenessTracker {
  private static final ScopedValue<ThreadLivenessTracker> OWN = ScopedValue.newInstance();

  private final TimeSource time;
  private final Duration timeout;
  private volatile long lastNanos;
  private volatile long commandEndNanos;

  /// @param timeout how long the thread may work outside a command: slowness must not kill it
  public ThreadLivenessTracker(TimeSource time, Duration timeout) {
    this.time = time;
    this.timeout = timeout;
    this.lastNanos = time.nanos();
    this.commandEndNanos = lastNanos;
  }

  /// Runs `work` with this as the calling thread's tracker.
  public void during(Runnable work) {
    ScopedValue.where(OWN, this).run(work);
  }

  public void beat() {
    lastNanos = time.nanos();
    commandEndNanos = lastNanos;
  }

  /// Notes that the calling thread starts a command with a deadline.
  public static void beginCommand(Duration deadline) {
    if (OWN.isBound()) {
      var own = OWN.get();
      own.beat();
      own.commandEndNanos = own.lastNanos + deadline.toNanos();
    }
  }

  /// Notes that the calling thread has ended a command, or made progress on a long task.
  public static void progress() {
    if (OWN.isBound()) {
      OWN.get().beat();
    }
  }

  public boolean isRunningCommand() {
    return commandEndNanos - time.nanos() > 0;
  }

  public boolean isAlive() {
    return isRunningCommand() || time.nanos() - lastNanos < timeout.toNanos();
  }
}
