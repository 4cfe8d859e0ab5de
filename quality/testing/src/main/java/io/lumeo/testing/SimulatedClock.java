package io.lumeo.testing;

import java.time.Duration;
import java.time.Instant;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// A manually advanced clock that runs due actions in time order on the advancing thread.
///
/// Thread-safe; only one thread advances the clock at a time.
public final class SimulatedClock {
  /// A scheduled action. Actions with the same time run in scheduling order.
  public static final class Scheduled implements Comparable<Scheduled> {
    private final long atNanos;
    private final long number;
    private final Runnable action;
    private volatile boolean cancelled;

    private Scheduled(long atNanos, long number, Runnable action) {
      this.atNanos = atNanos;
      this.number = number;
      this.action = action;
    }

    /// Cancels the action if it has not run yet.
    public void cancel() {
      cancelled = true;
    }

    @Override
    public int compareTo(Scheduled other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }

  private final Instant start;
  private final PriorityQueue<Scheduled> queue = new PriorityQueue<>();
  private final Object advancing = new Object();
  private long nanos;
  private long scheduledCount;

  /// Creates a clock set to the start of 2026.
  public SimulatedClock() {
    this(Instant.parse("2026-01-01T00:00:00Z"));
  }

  /// Creates a clock set to `start`.
  public SimulatedClock(Instant start) {
    this.start = start;
  }

  /// Returns the nanoseconds since the clock was created.
  public synchronized long nanos() {
    return nanos;
  }

  /// Returns the wall-clock time.
  public Instant now() {
    return start.plusNanos(nanos());
  }

  /// Schedules `action` to run after `delay`.
  public synchronized Scheduled schedule(Duration delay, Runnable action) {
    var scheduled = new Scheduled(nanos + delay.toNanos(), scheduledCount++, action);
    queue.add(scheduled);
    return scheduled;
  }

  /// Advances the clock, running each due action at its scheduled time, including actions scheduled
  /// along the way.
  public void advance(Duration duration) {
    synchronized (advancing) {
      long end = nanos() + duration.toNanos();
      for (var due = nextDue(end); due != null; due = nextDue(end)) {
        due.action.run();
      }
      synchronized (this) {
        nanos = end;
      }
    }
  }

  private synchronized @Nullable Scheduled nextDue(long endNanos) {
    while (true) {
      var next = queue.peek();
      if (next == null || next.atNanos > endNanos) {
        return null;
      }
      queue.remove();
      if (!next.cancelled) {
        nanos = Math.max(nanos, next.atNanos);
        return next;
      }
    }
  }
}
