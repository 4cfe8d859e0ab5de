package io.lumeo.persistentdata;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// The metadata block cache: a bounded table of frames, plus pinned frames that have not been
/// written yet.
///
/// The table is 8-way set-associative with second-chance eviction. A hit takes no lock, allocates
/// nothing and writes at most a reference bit. It touches three cache lines before the block
/// itself: the set's tags, the byte array references and the reference bits.
///
/// A full set admits a block read from disk only if that block was also the last one it rejected.
/// Random I/O over a working set larger than the table gains nothing from replacement, and evicted
/// frames are expensive garbage because they are already tenured. A rejected block dies in the next
/// young collection.
///
/// **Thread safety.** Everything but a hit runs under the set's lock. On a miss, a reader checks
/// the *dirty* frames (of the running transaction), then the *sealed* ones (being written), and
/// only then reads the device and publishes the frame, all in one critical section. The single
/// writer publishes its frames under the same lock. A slow reader therefore never replaces a newer
/// frame with stale bytes: it either finishes first and is replaced, or finds the newer frame.
final class MetadataBlockCache {
  static final int WAYS = 8;

  private static final int MAX_LOCKS = 1024;

  /// The heap size of a frame, including object headers.
  private static final int FRAME_BYTES = TransactionManager.BLOCK_BYTES + 64;

  /// Block numbers are below [TransactionManager#MAX_BLOCKS], so the upper bits of a tag can hold
  /// the kind, identified by the low bits of its salt.
  private static final int KIND_SHIFT = 24;

  private static final VarHandle BYTES = MethodHandles.arrayElementVarHandle(byte[][].class);

  /// Reads and verifies one block.
  @FunctionalInterface
  interface BlockLoader {
    MetadataCacheFrame read(long block, MetadataBlockKind kind) throws IOException;
  }

  private final BlockLoader loader;
  private final int sets;

  /// A hint of the block in each way. A hit is confirmed against the block's own header, so tags,
  /// bytes and frames need not be updated atomically.
  private final int[] tags;

  private final byte[][] bytes;
  private final boolean[] used;
  private final AtomicReferenceArray<@Nullable MetadataCacheFrame> frames;

  /// The tag of the block that each set last rejected. Guarded by the set's lock.
  private final int[] lastRejected;

  private final Object[] locks;
  private volatile Map<Long, MetadataCacheFrame> dirty = new ConcurrentHashMap<>();
  private volatile Map<Long, MetadataCacheFrame> sealed = Map.of();

  /// A cache of about `capacityBytes`, at least one set.
  MetadataBlockCache(BlockLoader loader, long capacityBytes) {
    this.loader = loader;
    long ways = Math.clamp(capacityBytes / FRAME_BYTES, WAYS, Integer.MAX_VALUE - WAYS);
    this.sets = (int) (ways / WAYS);
    this.tags = new int[sets * WAYS];
    this.bytes = new byte[sets * WAYS][];
    this.used = new boolean[sets * WAYS];
    this.frames = new AtomicReferenceArray<>(sets * WAYS);
    this.lastRejected = new int[sets];
    this.locks = new Object[Math.min(sets, MAX_LOCKS)];
    for (int i = 0; i < locks.length; i++) {
      locks[i] = new Object();
    }
  }

  /// Returns the block's bytes, reading them from the device on a cache miss.
  ///
  /// @throws StorageException.Damaged if the block is of another kind
  byte[] bytes(long block, MetadataBlockKind kind) throws IOException {
    var cached = cachedBytes(block, kind);
    return cached == null ? load(block, kind).bytes() : cached;
  }

  /// Returns the block's bytes if cached, otherwise null. Never blocks.
  byte @Nullable [] cachedBytes(long block, MetadataBlockKind kind) {
    int tag = tag(block, kind);
    int first = set(block) * WAYS;
    for (int way = first; way < first + WAYS; way++) {
      if (tags[way] == tag) {
        var found = (byte[]) BYTES.getAcquire(bytes, way);
        if (found != null && MetadataBlockHeader.blockNumber(found) == block) {
          touch(way);
          return found;
        }
      }
    }
    return null;
  }

  private static int tag(long block, MetadataBlockKind kind) {
    return (int) block | (kind.salt() << KIND_SHIFT);
  }

  private void touch(int way) {
    if (!used[way]) {
      used[way] = true;
    }
  }

  /// Like [#bytes], for the writer, which needs to know the transaction that created the frame.
  MetadataCacheFrame frame(long block, MetadataBlockKind kind) throws IOException {
    var frame = find(block);
    return frame != null && frame.kind() == kind ? frame : load(block, kind);
  }

  private @Nullable MetadataCacheFrame find(long block) {
    int first = set(block) * WAYS;
    for (int way = first; way < first + WAYS; way++) {
      if ((tags[way] & ((1 << KIND_SHIFT) - 1)) == (int) block) {
        var frame = frames.getAcquire(way);
        if (frame != null && frame.block() == block) {
          touch(way);
          return frame;
        }
      }
    }
    return null;
  }

  private MetadataCacheFrame load(long block, MetadataBlockKind kind) throws IOException {
    synchronized (lock(block)) {
      var frame = find(block);
      if (frame == null) {
        frame = dirty.get(block);
        if (frame == null) {
          // Looked up after `dirty`: a transaction is sealed in the opposite order.
          frame = sealed.get(block);
        }
        if (frame == null) {
          frame = loader.read(block, kind);
        }
        if (admit(frame)) {
          publish(frame);
        }
      }
      if (frame.kind() != kind) {
        throw new StorageException.Damaged(
            "metadata block %d is %s, expected %s".formatted(block, frame.kind(), kind),
            Remedy.manual("check the metadata"));
      }
      return frame;
    }
  }

  /// Adds a frame of the running transaction, in place of any older frame of its block.
  void add(MetadataCacheFrame frame) {
    synchronized (lock(frame.block())) {
      dirty.put(frame.block(), frame);
      publish(frame);
    }
  }

  /// Evicts a freed block. A block of the running transaction is then never written; a sealed one
  /// is still written.
  void drop(long block) {
    synchronized (lock(block)) {
      dirty.remove(block);
      int first = set(block) * WAYS;
      for (int way = first; way < first + WAYS; way++) {
        var frame = frames.getPlain(way);
        if (frame != null && frame.block() == block) {
          frames.setRelease(way, null);
          BYTES.setRelease(bytes, way, (byte[]) null);
        }
      }
    }
  }

  /// Returns the number of frames that the running transaction has created.
  int dirtyCount() {
    return dirty.size();
  }

  /// Seals the dirty frames, which are immutable from then on, and returns them.
  Collection<MetadataCacheFrame> seal() {
    sealed = dirty;
    dirty = new ConcurrentHashMap<>();
    return sealed.values();
  }

  /// Unpins the sealed frames after they have been written.
  void complete() {
    sealed = Map.of();
  }

  /// Decides whether a loaded frame enters the table. Requires the set's lock.
  private boolean admit(MetadataCacheFrame frame) {
    int set = set(frame.block());
    int tag = tag(frame.block(), frame.kind());
    if (lastRejected[set] == tag || hasEmptyWay(set)) {
      return true;
    }
    lastRejected[set] = tag;
    return false;
  }

  private boolean hasEmptyWay(int set) {
    for (int way = set * WAYS; way < (set + 1) * WAYS; way++) {
      if (frames.getPlain(way) == null) {
        return true;
      }
    }
    return false;
  }

  /// Stores the frame in the way that holds the block's older frame, in an empty way, or in one not
  /// used since the last pass. Requires the set's lock.
  private void publish(MetadataCacheFrame frame) {
    int first = set(frame.block()) * WAYS;
    int free = -1;
    for (int way = first; way < first + WAYS; way++) {
      var other = frames.getPlain(way);
      if (other != null && other.block() == frame.block()) {
        put(way, frame);
        return;
      }
      if (other == null) {
        free = way;
      }
    }
    put(free >= 0 ? free : victim(first, frame), frame);
  }

  /// Picks the way to evict. Starting from the incoming block's number works as well as keeping a
  /// clock hand.
  private int victim(int first, MetadataCacheFrame incoming) {
    for (int i = (int) incoming.block(); ; i++) {
      int way = first + i % WAYS;
      if (!used[way]) {
        return way;
      }
      used[way] = false;
    }
  }

  private void put(int way, MetadataCacheFrame frame) {
    tags[way] = tag(frame.block(), frame.kind());
    used[way] = false;
    BYTES.setRelease(bytes, way, frame.bytes());
    frames.setRelease(way, frame);
  }

  /// Fibonacci hashing: neighboring blocks, and blocks a power of two apart, land in different
  /// sets.
  private int set(long block) {
    long hash = (block * 0x9E37_79B9_7F4A_7C15L) >>> 32;
    return (int) ((hash * sets) >>> 32);
  }

  private Object lock(long block) {
    return locks[set(block) % locks.length];
  }
}
