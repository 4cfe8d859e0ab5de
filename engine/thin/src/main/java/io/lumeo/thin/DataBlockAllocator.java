package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Chooses the data blocks for first writes and copies. Thread-safe.
///
/// **Placement.** Each sequential *stream* of a device gets a *window* of free blocks, which grows
/// with the stream, so that its blocks stay adjacent beside other writers. Scattered writes share
/// one window. A window is only a preference: its blocks stay free, and anybody may take them.
///
/// **Preallocation.** A direct write to a hole may lock the whole data file. The start of a window
/// is therefore preallocated, in proportion to its recent use, and punched out again if it stays
/// unused.
///
/// Invariant: a block in [#newer] or [#older] is free, and allocated in the data file. Every
/// reservation of a data block holds this lock, which comes after the stripes and before the
/// metadata lock.
final class DataBlockAllocator {
  static final long MAX_WINDOW_BYTES = 16 << 20;
  static final Duration SWEEP_INTERVAL = Duration.ofSeconds(2);

  private static final System.Logger LOG = System.getLogger(ThinPool.class.getName());
  private static final int STREAMS_PER_DEVICE = 8;

  /// How far a write may be from the end of its stream, because concurrent writes are reordered.
  private static final long STREAM_DISTANCE_BYTES = 4 << 20;

  /// On a fuller file system, no space is taken before it is needed.
  private static final long MIN_FREE_BYTES = 16 * MAX_WINDOW_BYTES;

  private final PoolState pool;
  private final FreeSpaceManager space;
  private final PoolClock clock;
  private final long blockBytes;

  /// Fair, so that concurrent writes of a stream get their blocks in order.
  private final ReentrantLock lock = new ReentrantLock(true);

  // Guarded by the lock.
  /// The streams of each device, most recently used first.
  private final Map<ThinDeviceState, List<Stream>> streams = new HashMap<>();

  private final Stream scattered = new Stream();
  private NavigableSet<Long> newer = new TreeSet<>();

  /// The preallocated blocks that were already unused at the last sweep.
  private NavigableSet<Long> older = new TreeSet<>();

  private boolean isSweepScheduled;

  /// A data block reserved for one write. The on-disk metadata does not reflect it until it is
  /// mapped.
  ///
  /// @param additional whether the device's mapped block count will increase
  /// @param isPreallocated whether the block is known to have its space in the data file
  record Reservation(
      PoolMetadata owner,
      ThinDeviceState device,
      boolean additional,
      long dataBlock,
      boolean isPreallocated) {}

  private static final class Stream {
    private final ArrayDeque<Long> window = new ArrayDeque<>();
    private long endBlock;
    private long totalBlocks;

    /// Like [#totalBlocks], but halved by each sweep.
    private long recentBlocks;
  }

  /// An action on the data blocks `[begin, end)`.
  @FunctionalInterface
  private interface RunAction {
    void apply(long begin, long end) throws IOException;
  }

  DataBlockAllocator(PoolState pool, FreeSpaceManager space, PoolClock clock) {
    this.pool = pool;
    this.space = space;
    this.clock = clock;
    this.blockBytes = pool.dataBlockBytes;
  }

  /// Reserves the blocks for a write that starts at `virtualBlock`, adjacent if possible. Returns
  /// fewer than requested if space runs out. If there are none, the caller releases its stripes,
  /// [waits][ThinPool#awaitSpace] and retries.
  ///
  /// @param additional for each block, whether the device's mapped block count will increase
  /// @throws StorageException.OutOfSpace if the first block would exceed the device's quota
  List<Reservation> reserve(ThinDeviceState device, long virtualBlock, List<Boolean> additional)
      throws IOException {
    var reserved = new ArrayList<Reservation>(additional.size());
    lock.lock();
    try {
      var window = prepareWindow(device, virtualBlock, additional.size());
      for (boolean isAdditional : additional) {
        var next = reserveNext(device, isAdditional, window, reserved.isEmpty());
        if (next == null) {
          break;
        }
        reserved.add(next);
      }
      return reserved;
    } catch (IOException | RuntimeException | Error e) {
      reserved.forEach(this::cancel);
      throw e;
    } finally {
      lock.unlock();
    }
  }

  /// Releases an unused reservation and wakes waiting writers.
  void cancel(Reservation reservation) {
    pool.lock();
    try {
      if (reservation.additional()) {
        reservation.device().reservedBlocks--;
      }
      reservation.owner().cancelReservation(reservation.dataBlock());
      pool.signalChange();
    } finally {
      pool.unlock();
    }
  }

  /// Drops the streams of a device that has no open handle left. Call without the metadata lock.
  void forget(ThinDeviceState device) {
    lock.lock();
    try {
      streams.remove(device);
    } finally {
      lock.unlock();
    }
  }

  /// Returns all preallocated space to the file system.
  void release() {
    pause().close();
  }

  /// Like [#release], and keeps writers from reserving blocks, so that the caller can do so.
  Pause pause() {
    lock.lock();
    try {
      punch(older);
      punch(newer);
      return lock::unlock;
    } catch (RuntimeException | Error e) {
      lock.unlock();
      throw e;
    }
  }

  /// Ends a [#pause] when it is closed.
  interface Pause extends AutoCloseable {
    @Override
    void close();
  }

  // Placement

  private ArrayDeque<Long> prepareWindow(ThinDeviceState device, long virtualBlock, int blocks)
      throws IOException {
    if (pool.data instanceof BlockInitializingDevice) {
      return scattered.window; // stays empty: that device has its own plans for its space
    }
    var stream = streamOf(device, virtualBlock, blocks);
    if (stream.window.size() < blocks) {
      extendWindow(stream.window, lookahead(stream.totalBlocks, blocks));
    }
    preallocate(stream, blocks);
    stream.totalBlocks += blocks;
    stream.recentBlocks += blocks;
    return stream.window;
  }

  private long lookahead(long usedBlocks, int neededBlocks) {
    return Math.max(neededBlocks, Math.min(usedBlocks / 2, MAX_WINDOW_BYTES / blockBytes));
  }

  /// A write that continues no stream may be the first of one, but counts as scattered.
  private Stream streamOf(ThinDeviceState device, long virtualBlock, int blocks) {
    var known = streams.computeIfAbsent(device, _ -> new ArrayList<>());
    long distance = Math.ceilDiv(STREAM_DISTANCE_BYTES, blockBytes);
    int index = 0;
    while (index < known.size() && Math.abs(known.get(index).endBlock - virtualBlock) > distance) {
      index++;
    }
    boolean continues = index < known.size();
    var stream = continues ? known.remove(index) : new Stream();
    stream.endBlock = Math.max(stream.endBlock, virtualBlock + blocks);
    known.addFirst(stream);
    if (known.size() > STREAMS_PER_DEVICE) {
      known.removeLast();
    }
    return continues ? stream : scattered;
  }

  /// Appends the next free blocks, and moves the space map's cursor past them.
  private void extendWindow(ArrayDeque<Long> window, long blocks) throws IOException {
    var found = new long[(int) blocks];
    int count = 0;
    pool.lock();
    try {
      pool.requireWritable();
      var metadata = pool.metadata();
      while (count < blocks && (found[count] = pool.runOrAbort(metadata::reserveDataBlock)) >= 0) {
        count++;
      }
      for (int i = 0; i < count; i++) {
        metadata.cancelReservation(found[i]);
      }
    } finally {
      pool.unlock();
    }
    for (int i = 0; i < count; i++) {
      window.add(found[i]);
    }
  }

  private @Nullable Reservation reserveNext(
      ThinDeviceState device, boolean additional, ArrayDeque<Long> window, boolean isFirst)
      throws IOException {
    pool.lock();
    try {
      pool.requireWritable();
      MetadataUpdater.requireNotLost(device);
      if (additional && device.mappedBlocks + device.reservedBlocks >= device.quotaBlocks) {
        if (!isFirst) {
          return null;
        }
        throw new StorageException.OutOfSpace(
            "thin device %s has reached its quota of %d bytes; raise the quota or discard data"
                .formatted(device.id, device.quotaBlocks * blockBytes));
      }
      var metadata = pool.metadata();
      if (!metadata.canAllocate(metadata.blocksForUpdate())) {
        return null;
      }
      long block = pool.runOrAbort(() -> take(metadata, window));
      space.checkLowWater();
      if (block < 0) {
        return null;
      }
      if (additional) {
        device.reservedBlocks++;
      }
      boolean isPreallocated = newer.remove(block) || older.remove(block);
      return new Reservation(metadata, device, additional, block, isPreallocated);
    } finally {
      pool.unlock();
    }
  }

  private static long take(PoolMetadata metadata, ArrayDeque<Long> window) throws IOException {
    while (!window.isEmpty()) {
      long block = window.remove();
      if (metadata.tryReserveDataBlock(block)) {
        return block;
      }
    }
    return metadata.reserveDataBlock();
  }

  // Preallocation

  private void preallocate(Stream stream, int neededBlocks) throws IOException {
    if (!pool.data.hasBlockingWrites()
        || !pool.options().punchesFreedBlocks()
        || stream.window.stream().limit(neededBlocks).allMatch(this::isPreallocated)) {
      return;
    }
    var run = firstRun(stream.window, lookahead(stream.recentBlocks, neededBlocks));
    if (run.size() <= neededBlocks
        || pool.data.hostSpace().filter(it -> it.freeBytes() >= MIN_FREE_BYTES).isEmpty()) {
      return;
    }
    scheduleSweep();
    var holes = freeHoles(run);
    try {
      forEachRun(
          holes,
          (begin, end) -> pool.data.allocate(begin * blockBytes, (end - begin) * blockBytes));
      newer.addAll(holes);
    } catch (StorageException.OutOfSpace _) {
      stream.recentBlocks = 0; // a quota; the write itself may still fit
      punch(holes);
    }
  }

  /// Returns the adjacent blocks at the start of a window. Scattered blocks would need a system
  /// call each, and every other writer would wait for all of them.
  private static List<Long> firstRun(ArrayDeque<Long> window, long maxBlocks) {
    var run = new ArrayList<Long>();
    for (long block : window) {
      if (run.size() == maxBlocks || (!run.isEmpty() && block != run.getLast() + 1)) {
        break;
      }
      run.add(block);
    }
    return run;
  }

  private boolean isPreallocated(long block) {
    return newer.contains(block) || older.contains(block);
  }

  private NavigableSet<Long> freeHoles(List<Long> blocks) throws IOException {
    var holes = new TreeSet<Long>();
    pool.lock();
    try {
      pool.requireWritable();
      var metadata = pool.metadata();
      for (long block : blocks) {
        if (!isPreallocated(block) && pool.runOrAbort(() -> metadata.tryReserveDataBlock(block))) {
          metadata.cancelReservation(block);
          holes.add(block);
        }
      }
      return holes;
    } finally {
      pool.unlock();
    }
  }

  private void scheduleSweep() {
    if (!isSweepScheduled) {
      clock.schedule(SWEEP_INTERVAL, this::sweep);
      isSweepScheduled = true;
    }
  }

  private void sweep() {
    lock.lock();
    try {
      isSweepScheduled = false;
      punch(older);
      older = newer;
      newer = new TreeSet<>();
      scattered.recentBlocks /= 2;
      streams.values().forEach(all -> all.forEach(stream -> stream.recentBlocks /= 2));
      if (!older.isEmpty()) {
        scheduleSweep();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Punches out free blocks, and empties the set. A failure only wastes space.
  private void punch(NavigableSet<Long> blocks) {
    try {
      if (!pool.options().reserveSpace() && pool.mode() != PoolMode.FAIL) {
        forEachRun(blocks, pool::punch);
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot return preallocated space of the data file: {0}",
          e.getMessage());
    } finally {
      blocks.clear();
    }
  }

  private static void forEachRun(Collection<Long> ascending, RunAction action) throws IOException {
    long begin = -1;
    long end = -1;
    for (long block : ascending) {
      if (block != end) {
        if (begin < end) {
          action.apply(begin, end);
        }
        begin = block;
      }
      end = block + 1;
    }
    if (begin < end) {
      action.apply(begin, end);
    }
  }
}
