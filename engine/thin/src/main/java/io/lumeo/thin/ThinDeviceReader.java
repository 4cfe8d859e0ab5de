package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.blocks.MappedRun;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.disk.ConcurrentIo;
import io.lumeo.thin.disk.ReadaheadTracker;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// The read path of a [ThinDevice]. Adjacent data blocks are read with one request, and the disk
/// works on all requests at once: they are prefetched, or run on threads if they bypass the page
/// cache. Thread-safe.
final class ThinDeviceReader {
  /// The kernel may split a longer read into requests that it issues one after another.
  private static final long SINGLE_REQUEST_BYTES = 128 << 10;

  /// Several reads of this length keep a disk busy without readahead.
  private static final long BULK_BYTES = 256 << 10;

  /// One read of this length keeps a disk busy. Backups, copies and exports send such reads.
  private static final long LONG_BYTES = 2 << 20;

  /// The part of a long read that is in flight at once.
  private static final int CONCURRENT_BATCHES = 4;

  /// After so many bulk reads without another request in flight, the client sends one at a time.
  private static final int LONE_READS = 4;

  private final ThinPool pool;
  private final ThinDeviceState state;
  private final ThinDevice device;

  private final BlockGeometry grid;
  private final BlockDevice data;
  private final ReadaheadTracker readahead = new ReadaheadTracker();
  private final AtomicInteger loneReads = new AtomicInteger();

  ThinDeviceReader(ThinPool pool, ThinDeviceState state, ThinDevice device) {
    this.pool = pool;
    this.state = state;
    this.device = device;

    this.grid = pool.grid;
    this.data = pool.data();
  }

  /// @param cached false to read the medium itself
  void read(long offset, MemorySegment target, boolean cached) throws IOException {
    boolean isLong =
        target.byteSize() >= LONG_BYTES
            && data.hasBlockingWrites()
            && ConcurrentIo.canShare(target);
    boolean usesCache =
        cached
            && !(isLong
                && !isSharedWithClones(
                    device.requireMetadata().lookup(state, grid.block(offset)), true));
    var batches = new ArrayList<ConcurrentIo.Transfer>(1);
    long done = 0;
    do {
      long start = offset + done;
      var part = target.asSlice(done, grid.lengthOfFirstBatch(start, target.byteSize() - done));
      batches.add(() -> readBatch(start, part, usesCache));
      done += part.byteSize();
      if (!isLong || batches.size() == CONCURRENT_BATCHES || done == target.byteSize()) {
        ConcurrentIo.runAll(batches, pool.executor());
        batches.clear();
      }
    } while (done < target.byteSize());
  }

  private void readBatch(long offset, MemorySegment target, boolean cached) throws IOException {
    long end = offset + target.byteSize();
    var permit = pool.admit(state, IoQueue.Direction.READ, target.byteSize());
    List<MappedRun> runs;
    BlockDevice origin;
    try (permit;
        var _ = device.stripes.lockRange(grid.block(offset), grid.endBlock(end), false)) {
      runs = lookUp(offset, end);
      origin = state.externalOrigin; // a rollback replaces it together with the holes
      if (runs.stream().anyMatch(run -> !run.isHole())) {
        permit.beginTransfer();
        if (cached) {
          prefetch(runs, offset, target.byteSize());
        }
      }
      readMapped(runs, offset, target, cached);
    }
    for (var run : runs) {
      if (run.isHole()) {
        pool.origins.readHole(state.id, origin, run.offset(), run.partOf(target, offset));
      }
    }
  }

  private List<MappedRun> lookUp(long offset, long end) throws IOException {
    var metadata = device.requireMetadata();
    var runs = new ArrayList<MappedRun>(1);
    for (long at = offset; at < end; ) {
      long length = grid.lengthInFirstBlock(at, end - at);
      long mapping = metadata.lookup(state, grid.block(at));
      long dataOffset = mapping == BlockMapping.HOLE ? mapping : grid.dataOffset(mapping, at);
      boolean isStale =
          mapping != BlockMapping.HOLE
              && !device.isSnapshot
              && pool.checksums().mayBeStale(metadata, state, grid.block(at), mapping);
      new MappedRun(at, at + length, dataOffset, isStale).appendTo(runs);
      at += length;
    }
    return runs;
  }

  /// Readahead bypasses the scheduler, so it is only for a disk that nobody else needs.
  private void prefetch(List<MappedRun> runs, long offset, long lengthBytes) {
    if (!pool.isScheduled()) {
      return;
    }
    var window = readahead.onRead(offset, lengthBytes).filter(_ -> !pool.isContended());
    if (runs.size() > 1 || lengthBytes > SINGLE_REQUEST_BYTES || window.isPresent()) {
      prefetch(runs);
    }
    window.ifPresent(this::readAhead);
  }

  /// Needs no stripes: if a mapping changes, a useless block is cached.
  private void readAhead(ReadaheadTracker.Window window) {
    var runs = new ArrayList<MappedRun>();
    long blockBytes = pool.dataBlockBytes();
    try {
      device.mappings(
          window.start(),
          window.end(),
          (offset, dataOffset) -> {
            long from = Math.max(offset, window.start());
            long to = Math.min(offset + blockBytes, window.end());
            new MappedRun(from, to, dataOffset + from - offset, false).appendTo(runs);
            return true;
          });
    } catch (IOException _) {
      // Damaged metadata fails the read that needs it, not this one.
    }
    prefetch(runs);
  }

  private void prefetch(List<MappedRun> runs) {
    for (var run : runs) {
      if (!run.isHole()) {
        data.prefetch(run.dataOffset(), run.end() - run.offset());
      }
    }
  }

  private void readMapped(List<MappedRun> runs, long offset, MemorySegment target, boolean cached)
      throws IOException {
    var reads = new ArrayList<ConcurrentIo.Transfer>(runs.size());
    for (var run : runs) {
      if (!run.isHole()) {
        reads.add(() -> readRun(run, run.partOf(target, offset), cached));
      }
    }
    if (!cached && data.hasBlockingWrites() && ConcurrentIo.canShare(target)) {
      ConcurrentIo.runAll(reads, pool.executor());
    } else {
      for (var read : reads) {
        read.run();
      }
    }
  }

  private void readRun(MappedRun run, MemorySegment target, boolean cached) throws IOException {
    var disk =
        run.isStale() && data instanceof VerifiedDisk verified ? verified.unverified() : data;
    try {
      if (cached) {
        disk.read(run.dataOffset(), target);
      } else {
        disk.readUncached(run.dataOffset(), target);
      }
    } catch (IOException e) {
      long firstBlock = grid.block(run.offset());
      for (long block = firstBlock; block < grid.endBlock(run.end()); block++) {
        pool.onFailedIo(block, grid.block(run.dataOffset()) + block - firstBlock);
      }
      throw e;
    }
  }

  /// Returns whether an asynchronous read should go through the page cache. That is worth its cost
  /// for the blocks that a clone has inherited, which other clones read too, and for a stream of
  /// small or serial reads, which needs readahead.
  ///
  /// @param mapping of its first block
  boolean usesCache(long offset, long lengthBytes, long mapping) {
    boolean isBulk = lengthBytes >= BULK_BYTES;
    if (isSharedWithClones(mapping, isBulk)) {
      return true;
    }
    if (lengthBytes >= LONG_BYTES || (isBulk && !isSerial())) {
      return false;
    }
    if (readahead.isInStream(offset)) {
      return true;
    }
    var _ = readahead.onRead(offset, lengthBytes); // it may begin a stream
    return false;
  }

  /// A snapshot inherits all its blocks, but its bulk reads are those of a job.
  private boolean isSharedWithClones(long mapping, boolean isBulk) {
    return mapping != BlockMapping.HOLE
        && BlockMapping.time(mapping) < state.creationTime
        && !(isBulk && device.isSnapshot);
  }

  private boolean isSerial() {
    boolean isLone = pool.isIdle(state);
    return loneReads.updateAndGet(count -> isLone ? Math.min(count + 1, LONE_READS) : 0)
        == LONE_READS;
  }

  /// Reads only what is cached. A miss makes the kernel load the range, so this must not pass reads
  /// that wait for the scheduler.
  boolean tryRead(long offset, MemorySegment target) throws IOException {
    if (readahead.isDue(offset, target.byteSize()) || pool.hasWaitingReads(state)) {
      return false;
    }
    if (grid.isInOneBlock(offset, target.byteSize())) {
      return tryReadBlock(offset, target);
    }
    for (long done = 0; done < target.byteSize(); ) {
      long length = grid.lengthInFirstBlock(offset + done, target.byteSize() - done);
      if (!tryReadBlock(offset + done, target.asSlice(done, length))) {
        return false;
      }
      done += length;
    }
    return true;
  }

  private boolean tryReadBlock(long offset, MemorySegment target) throws IOException {
    long virtualBlock = grid.block(offset);
    var stripe = device.stripes.of(virtualBlock);
    long stamp = stripe.tryReadLock();
    if (stamp == 0) {
      return false;
    }
    try {
      long mapping = device.requireMetadata().lookupCached(state, virtualBlock);
      if (mapping == BlockMapping.UNKNOWN) {
        return false;
      }
      if (mapping == BlockMapping.HOLE) {
        // Checked under the stripe lock: a rollback may just have set both the hole and the origin.
        if (state.externalOrigin != null) {
          return false;
        }
        target.fill((byte) 0);
        return true;
      }
      return data.tryRead(grid.dataOffset(mapping, offset), target);
    } finally {
      stripe.unlockRead(stamp);
    }
  }
}
