package io.lumeo.thin;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/// A pool's clock and timer. Tests supply a simulated one to avoid waiting for timeouts.
public interface PoolClock {

  /// Returns the wall-clock time, used for creation times.
  Instant now();

  /// Returns a monotonic time in nanoseconds, for measuring the disk.
  default long nanoTime() {
    return System.nanoTime();
  }

  /// Returns an executor for work that the caller need not do itself. By default it does.
  default Executor executor() {
    return Runnable::run;
  }

  /// Runs `action` once after `delay`, on a thread owned by the clock. The action must not throw.
  /// Canceling does not stop an action that has started.
  ScheduledTask schedule(Duration delay, Runnable action);

  /// Like [#schedule], but waits out a lack of memory. For an action that schedules its own
  /// successor, which nobody else would. Call without locks.
  default void reschedule(Duration delay, Runnable action) {
    while (true) {
      try {
        schedule(delay, action);
        return;
      } catch (OutOfMemoryError _) {
        LockSupport.parkNanos(delay.toNanos()); // needs no memory
      }
    }
  }

  /// Blocks until `signal` is complete, for at most `limit`. It may return early, and may complete
  /// `signal` itself.
  default void await(CompletableFuture<Boolean> signal, Duration limit) {
    var timeout = schedule(limit, () -> signal.complete(false));
    if (signal.join()) {
      timeout.cancel();
    }
  }

  /// A handle to a scheduled action.
  interface ScheduledTask {
    /// Cancels the action unless it has started.
    void cancel();
  }

  /// Returns the system clock, which runs actions on platform threads of its own.
  static PoolClock system() {
    return SystemPoolClock.INSTANCE;
  }
}
