package io.lumeo.common;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// A polling loop with a deadline, for events without notification, such as the release of another
/// process's file lock: the kernel offers no timed wait.
///
/// Single-use; the timeout starts at construction.
public final class RetryWindow {
  private final long endNanos;
  private final Duration pause;

  /// @param longest the total time to keep retrying
  /// @param pause the delay between attempts
  public RetryWindow(Duration longest, Duration pause) {
    this.endNanos = System.nanoTime() + longest.toNanos();
    this.pause = pause;
  }

  /// Pauses until the next attempt.
  ///
  /// @return false after the deadline, or if the thread is interrupted; the flag stays set
  public boolean goesOn() {
    if (Thread.currentThread().isInterrupted() || System.nanoTime() - endNanos >= 0) {
      return false;
    }
    LockSupport.parkNanos(pause.toNanos());
    return !Thread.currentThread().isInterrupted();
  }
}
