package io.lumeo.cluster.files;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Bounds the memory of all downloads. File data is immutable, so a download that is slow loses its
/// buffers to others, and reads them again. Thread-safe.
final class DownloadCache {
  /// The buffers of one read. Its fields are guarded by the cache.
  final class Entry {
    private final long bytes;
    private @Nullable CompletableFuture<List<Payload>> data;

    /// Guarantees progress: a download that waits for an entry gets to read from it once.
    private boolean isPinned;

    private Entry(long bytes, CompletableFuture<List<Payload>> data, boolean isPinned) {
      this.bytes = bytes;
      this.data = data;
      this.isPinned = isPinned;
    }

    /// Waits for the data, and fills `target` with its bytes from `offset` on. Returns false if it
    /// was evicted.
    boolean copyTo(long offset, MemorySegment target) throws IOException {
      var pending = setPinned(this, true);
      try {
        if (pending == null) {
          return false;
        }
        long start = -offset;
        for (var part : ClusterFutures.await(pending)) {
          long from = Math.max(0, start);
          long to = Math.min(target.byteSize(), start + part.byteSize());
          if (from < to) {
            MemorySegment.copy(part.segment(), from - start, target, from, to - from);
          }
          start += part.byteSize();
        }
        return true;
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
      long bytes, Supplier<CompletableFuture<List<Payload>>> read) {
    return usedBytes + bytes > capacityBytes / 2
        ? Optional.empty()
        : Optional.of(add(bytes, read.get(), false));
  }

  /// Starts a read that the caller awaits next. Waits only for other reads, never for a consumer.
  synchronized Entry read(long bytes, Supplier<CompletableFuture<List<Payload>>> read)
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

  private Entry add(long bytes, CompletableFuture<List<Payload>> data, boolean isPinned) {
    var entry = new Entry(bytes, data, isPinned);
    entries.add(entry);
    usedBytes += bytes;
    var _ = data.whenComplete((_, _) -> signal());
    return entry;
  }

  private synchronized @Nullable CompletableFuture<List<Payload>> setPinned(
      Entry entry, boolean isPinned) {
    entry.isPinned = isPinned;
    if (entry.data != null && !isPinned) {
      entries.addLast(entry);
      notifyAll();
    }
    return entry.data;
  }

  private synchronized void evict(Entry entry) {
    var data = entry.data;
    if (data != null) {
      // A stream may be closed during a read, whose payloads are then left to the collector.
      if (!entry.isPinned && data.state() == Future.State.SUCCESS) {
        data.resultNow().forEach(Payload::release);
      }
      entries.remove(entry);
      entry.data = null;
      usedBytes -= entry.bytes;
      notifyAll();
    }
  }

  private synchronized void signal() {
    notifyAll();
  }
}
