package io.lumeo.common;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// A polling loop with a deadline, for events without notification, such as the release of another
/// process's file lock: the kernel offers no timed wait.
///
/// Single-use; the timeout starts at construction.
public final class RetryWindow {
  private final long deadlineNanos;
  private final Duration interval;

  /// @param timeout the total time to keep retrying
  /// @param interval the delay between attempts
  public RetryWindow(Duration timeout, Duration interval) {
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
    this.interval = interval;
  }

  /// Pauses until the next attempt.
  ///
  /// @return false after the deadline, or if the thread is interrupted; the flag stays set
  public boolean awaitNextAttempt() {
    if (Thread.currentThread().isInterrupted() || System.nanoTime() - deadlineNanos >= 0) {
      return false;
    }
    LockSupport.parkNanos(interval.toNanos());
    return !Thread.currentThread().isInterrupted();
  }
}
