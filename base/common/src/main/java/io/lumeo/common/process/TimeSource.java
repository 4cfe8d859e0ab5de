package io.lumeo.common.process;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/// Wall clock, monotonic clock and waiting, replaceable in tests. Thread-safe.
public interface TimeSource extends InstantSource {

  /// The wall clock, which can be set.
  @Override
  Instant instant();

  /// The monotonic clock, in nanoseconds.
  long nanos();

  /// Creates a wake-up signal.
  Wakeup newWakeup();

  /// A timed wait that another thread can end early.
  interface Wakeup {

    /// Ends the wait that is under way, or the next one.
    void wake();

    /// Waits for a wake-up, at most for `atMost`. Returns at once if one came since the last wait,
    /// or `atMost` is not positive.
    void await(Duration atMost) throws InterruptedException;
  }

  /// The real system clock.
  static TimeSource system() {
    return new SystemTimeSource();
  }
}
