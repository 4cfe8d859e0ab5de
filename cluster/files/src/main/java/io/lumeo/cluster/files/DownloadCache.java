package io.lumeo.cluster.files;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Bounds the memory of all downloads. File data is immutable, so a download that is slow loses its
/// buffers to others, and reads them again. Thread-safe.
final class DownloadCache {
  /// The buffers of one read. Its fields are guarded by the cache.
  final class Entry {
    private final long bytes;
    private @Nullable CompletableFuture<List<ByteBuffer>> data;

    /// Guarantees progress: a download that waits for an entry gets to read from it once.
    private boolean isPinned;

    private Entry(long bytes, CompletableFuture<List<ByteBuffer>> data, boolean isPinned) {
      this.bytes = bytes;
      this.data = data;
      this.isPinned = isPinned;
    }

    /// Waits for the buffers, which the caller must not keep. Empty if they were evicted.
    Optional<List<ByteBuffer>> await() throws IOException {
      var pending = setPinned(this, true);
      try {
        return pending == null ? Optional.empty() : Optional.of(EventLoopBridge.await(pending));
      } finally {
        var _ = setPinned(this, false);
      }
    }
  }

  private final long capacityBytes;

  /// The least recently used first.
  private final SequencedSet<Entry> entries = new LinkedHashSet<>();

  private long usedBytes;

  DownloadCache(long capacityBytes) {
    this.capacityBytes = capacityBytes;
  }

  /// Starts a read if half of the cache stays free, so that reading ahead evicts nothing.
  synchronized Optional<Entry> readAhead(
      long bytes, Supplier<CompletableFuture<List<ByteBuffer>>> read) {
    return usedBytes + bytes > capacityBytes / 2
        ? Optional.empty()
        : Optional.of(add(bytes, read.get(), false));
  }

  /// Starts a read that the caller awaits next. Waits only for other reads, never for a consumer.
  synchronized Entry read(long bytes, Supplier<CompletableFuture<List<ByteBuffer>>> read)
      throws InterruptedIOException {
    try {
      while (usedBytes > 0 && usedBytes + bytes > capacityBytes) {
        var victim =
            entries.stream()
                .filter(it -> !it.isPinned && it.data != null && it.data.isDone())
                .findFirst();
        if (victim.isPresent()) {
          evict(victim.get());
        } else {
          wait();
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for memory");
    }
    return add(bytes, read.get(), true);
  }

  /// Frees an entry once its read has ended.
  synchronized void release(Entry entry) {
    if (entry.data != null) {
      var _ = entry.data.whenComplete((_, _) -> evict(entry));
    }
  }

  synchronized long usedBytes() {
    return usedBytes;
  }

  private Entry add(long bytes, CompletableFuture<List<ByteBuffer>> data, boolean isPinned) {
    var entry = new Entry(bytes, data, isPinned);
    entries.add(entry);
    usedBytes += bytes;
    var _ = data.whenComplete((_, _) -> signal());
    return entry;
  }

  private synchronized @Nullable CompletableFuture<List<ByteBuffer>> setPinned(
      Entry entry, boolean isPinned) {
    entry.isPinned = isPinned;
    if (entry.data != null && !isPinned) {
      entries.addLast(entry);
      notifyAll();
    }
    return entry.data;
  }

  private synchronized void evict(Entry entry) {
    if (entries.remove(entry)) {
      entry.data = null;
      usedBytes -= entry.bytes;
      notifyAll();
    }
  }

  private synchronized void signal() {
    notifyAll();
  }
}
