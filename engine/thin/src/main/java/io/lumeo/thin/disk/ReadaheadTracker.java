package io.lumeo.thin.disk;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// Detects the sequential streams among a volume's reads, and decides what to read ahead.
/// Thread-safe.
///
/// As in Linux's on-demand readahead, a stream has a window that is being loaded. The first read
/// that reaches into the window starts the next one, which is twice as long. Only reads that miss
/// the cache start a stream, so cached and random reads load nothing.
public final class ReadaheadTracker {
  static final long MAX_WINDOW_BYTES = 2 << 20;
  static final int STREAMS = 4;

  private final AtomicReferenceArray<@Nullable Window> windows =
      new AtomicReferenceArray<>(STREAMS);

  /// The slot for the next new stream. Guarded by this.
  private int oldest;

  /// The bytes `[start, end)` of a volume.
  public record Window(long start, long end) {
    private boolean isReachedBy(long offset, long lengthBytes) {
      return offset <= end && offset + lengthBytes > start;
    }
  }

  /// Creates a tracker that knows no stream.
  public ReadaheadTracker() {}

  /// Returns whether [#onRead] would start a window for this read. Takes no lock.
  public boolean isDue(long offset, long lengthBytes) {
    for (int slot = 0; slot < STREAMS; slot++) {
      var window = windows.get(slot);
      if (window != null && window.isReachedBy(offset, lengthBytes)) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether a read continues a stream, or lies in what was loaded for one. Takes no lock.
  public boolean isInStream(long offset) {
    for (int slot = 0; slot < STREAMS; slot++) {
      var window = windows.get(slot);
      // The previous window is at most as long.
      if (window != null && offset <= window.end && offset >= 2 * window.start - window.end) {
        return true;
      }
    }
    return false;
  }

  /// Records a read, and returns the range to load, which may extend beyond the volume.
  public synchronized Optional<Window> onRead(long offset, long lengthBytes) {
    long end = offset + lengthBytes;
    for (int slot = 0; slot < STREAMS; slot++) {
      var window = windows.get(slot);
      if (window != null && window.isReachedBy(offset, lengthBytes)) {
        long start = Math.max(window.end, end);
        long size = 2 * Math.max(lengthBytes, window.end - window.start);
        var next = new Window(start, start + Math.min(size, MAX_WINDOW_BYTES));
        windows.set(slot, next);
        return Optional.of(next);
      }
    }
    windows.set(oldest, new Window(end, end));
    oldest = (oldest + 1) % STREAMS;
    return Optional.empty();
  }
}
