package io.lumeo.block;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Locks ranges of a device exclusively. Overlapping ranges are granted in the order of their
/// requests, and the others at once. Thread-safe, but not reentrant.
public final class RangeLock {
  /// The held and awaited ranges, oldest first. Guarded by itself.
  private final List<Guard> guards = new ArrayList<>();

  /// Creates a lock of which nothing is held.
  public RangeLock() {}

  /// Waits, uninterruptibly, for the earlier requests that overlap `[start, end)`.
  public Guard lock(long start, long end) {
    var guard = new Guard(start, end);
    var earlier = new ArrayList<Guard>();
    synchronized (guards) {
      for (var other : guards) {
        if (other.start < end && start < other.end) {
          earlier.add(other);
        }
      }
      guards.add(guard);
    }
    try {
      for (var other : earlier) {
        other.released.join();
      }
      return guard;
    } catch (OutOfMemoryError e) {
      guard.close();
      throw e;
    }
  }

  /// A locked range.
  public final class Guard implements AutoCloseable {
    private final long start;
    private final long end;
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    private Guard(long start, long end) {
      this.start = start;
      this.end = end;
    }

    /// Releases the range.
    @Override
    public void close() {
      synchronized (guards) {
        guards.remove(this);
      }
      released.complete(true);
    }
  }
}
