package io.lumeo.storage;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// How long one waits for what nobody tells the end of, such as another process' lock: the kernel
/// tells only who waits for one without end. So one looks again and again.
///
/// Belongs to one thread and one waiting, which begins when it is made.
public final class RetryWindow {
  private final long endNanos;
  private final Duration pause;

  /// @param longest after which one gives up
  /// @param pause between two looks
  public RetryWindow(Duration longest, Duration pause) {
    this.endNanos = System.nanoTime() + longest.toNanos();
    this.pause = pause;
  }

  /// Waits until it is time to look again.
  ///
  /// @return false when one has waited long enough, or the thread is interrupted and stays so
  public boolean goesOn() {
    if (Thread.currentThread().isInterrupted() || System.nanoTime() - endNanos >= 0) {
      return false;
    }
    LockSupport.parkNanos(pause.toNanos());
    return !Thread.currentThread().isInterrupted();
  }
}
