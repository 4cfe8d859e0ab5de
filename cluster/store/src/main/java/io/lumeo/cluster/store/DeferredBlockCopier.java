package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.PAGE;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/// Copies data blocks some time after the write that unshared them. Until then, the pages that a
/// copy lacks are read from its origin. Thread-safe.
///
/// The caller must complete a copy before its origin changes, and before its record leaves the log.
final class DeferredBlockCopier {
  /// From this backlog on, copies are completed in the background. A commit may have to wait for a
  /// checkpoint, and so for the whole backlog.
  static final long BACKGROUND_BYTES = 16L << 20;

  /// From this backlog on, writers copy for themselves.
  static final long MAX_PENDING_BYTES = 4 * BACKGROUND_BYTES;

  private final ExtentStoreFile data;
  private final int blockBytes;
  private final Executor background;
  private final ExtentStoreHealth health;
  private final AtomicBoolean draining = new AtomicBoolean();
  private final Map<Long, PendingCopy> pending = new ConcurrentHashMap<>();

  DeferredBlockCopier(
      ExtentStoreFile data, int blockBytes, Executor background, ExtentStoreHealth health) {
    this.data = data;
    this.blockBytes = blockBytes;
    this.background = background;
    this.health = health;
  }

  /// Allocates `block` in the file system, and gives it the content that `origin` has in the file.
  void add(long block, long origin) throws IOException {
    complete(origin); // so that a read never follows a chain of copies
    data.allocate(block * blockBytes, blockBytes);
    pending.put(block, new PendingCopy(block * blockBytes, origin * blockBytes));
    long pendingBytes = (long) pending.size() * blockBytes;
    if (pendingBytes > MAX_PENDING_BYTES) {
      complete(block);
    }
    if (pendingBytes >= BACKGROUND_BYTES && draining.compareAndSet(false, true)) {
      background.execute(this::drain);
    }
  }

  boolean isPending(long block) {
    return pending.containsKey(block);
  }

  /// Reads whole pages of one block.
  void read(long offset, MemorySegment target) throws IOException {
    var copy = pending.get(offset / blockBytes);
    if (copy == null) {
      data.read(offset, target);
    } else {
      copy.read(offset % blockBytes, target);
    }
  }

  /// Excludes whole pages of one block from its copy. Must precede a write to them in the file.
  void exclude(long offset, long lengthBytes) {
    var copy = pending.get(offset / blockBytes);
    if (copy != null) {
      copy.exclude(offset % blockBytes, lengthBytes);
    }
  }

  /// Writes the pages that `block` lacks, if any. Does not flush them.
  void complete(long block) throws IOException {
    var copy = pending.get(block);
    if (copy != null) {
      copy.complete();
      pending.remove(block, copy);
    }
  }

  /// Completes the copies that were added before this call, in the order of the file.
  void completeAll() throws IOException {
    for (long block : pending.keySet().stream().sorted().toList()) {
      complete(block);
    }
  }

  private void drain() {
    try {
      completeAll();
    } catch (IOException | RuntimeException e) {
      var _ = health.fail(e); // reported to the next caller
    }
    draining.set(false);
  }

  /// A block with pages that only its origin holds.
  private final class PendingCopy {
    private final long blockOffset;
    private final long originOffset;
    private final BitSet missingPages = new BitSet();

    PendingCopy(long blockOffset, long originOffset) {
      this.blockOffset = blockOffset;
      this.originOffset = originOffset;
      missingPages.set(0, blockBytes / PAGE);
    }

    synchronized void read(long inBlock, MemorySegment target) throws IOException {
      long end = inBlock + target.byteSize();
      for (long at = inBlock; at < end; ) {
        long next = Math.min(end, endOfRun(at));
        long source = isMissing(at) ? originOffset : blockOffset;
        data.read(source + at, target.asSlice(at - inBlock, next - at));
        at = next;
      }
    }

    synchronized void exclude(long inBlock, long lengthBytes) {
      missingPages.clear(page(inBlock), page(inBlock + lengthBytes));
    }

    synchronized void complete() throws IOException {
      for (long at = 0; at < blockBytes; at = endOfRun(at)) {
        if (isMissing(at)) {
          data.copy(originOffset + at, blockOffset + at, endOfRun(at) - at);
        }
      }
      missingPages.clear();
    }

    /// Where the pages from `inBlock` on stop being all missing or all present.
    private long endOfRun(long inBlock) {
      int next =
          isMissing(inBlock)
              ? missingPages.nextClearBit(page(inBlock))
              : missingPages.nextSetBit(page(inBlock));
      return next < 0 ? blockBytes : (long) next * PAGE;
    }

    private boolean isMissing(long inBlock) {
      return missingPages.get(page(inBlock));
    }

    private static int page(long inBlock) {
      return (int) (inBlock / PAGE);
    }
  }
}
