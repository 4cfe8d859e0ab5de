package io.lumeo.block;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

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
        if (other.overlaps(start, end)) {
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

  /// Locks `[start, end)`, or returns null if an earlier request overlaps it.
  public @Nullable Guard tryLock(long start, long end) {
    synchronized (guards) {
      for (var other : guards) {
        if (other.overlaps(start, end)) {
          return null;
        }
      }
      var guard = new Guard(start, end);
      guards.add(guard);
      return guard;
    }
  }

  /// A locked range. Any thread may release it.
  public final class Guard implements AutoCloseable {
    private final long start;
    private final long end;
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    private Guard(long start, long end) {
      this.start = start;
      this.end = end;
    }

    private boolean overlaps(long otherStart, long otherEnd) {
      return start < otherEnd && otherStart < end;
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
