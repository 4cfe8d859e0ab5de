package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.disk.IoScheduler;
import io.lumeo.thin.disk.ReadaheadTracker;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/// The read path of a [ThinDevice]. Adjacent data blocks are read with one request, and the others
/// are prefetched first, so that the disk works on all of them at once. Thread-safe.
final class ThinDeviceReader {
  /// The kernel may split a longer read into requests that it issues one after another.
  private static final long SINGLE_REQUEST_BYTES = 128 << 10;

  private final ThinPool pool;
  private final ThinDeviceState state;
  private final ThinDevice device;

  private final BlockGeometry grid;
  private final BlockDevice data;
  private final ReadaheadTracker readahead = new ReadaheadTracker();

  /// The bytes `[offset, end)` of the device, which are contiguous on the data device.
  ///
  /// @param dataOffset [BlockMapping#HOLE] if they are unmapped
  /// @param isStale whether a crash may have left their checksums wrong
  private record Run(long offset, long end, long dataOffset, boolean isStale) {
    boolean isHole() {
      return dataOffset == BlockMapping.HOLE;
    }

    boolean isFollowedBy(Run next) {
      return end == next.offset
          && isHole() == next.isHole()
          && isStale == next.isStale
          && (isHole() || dataOffset + end - offset == next.dataOffset);
    }

    void appendTo(List<Run> runs) {
      if (!runs.isEmpty() && runs.getLast().isFollowedBy(this)) {
        var previous = runs.removeLast();
        runs.add(new Run(previous.offset, end, previous.dataOffset, isStale));
      } else {
        runs.add(this);
      }
    }
  }

  ThinDeviceReader(ThinPool pool, ThinDeviceState state, ThinDevice device) {
    this.pool = pool;
    this.state = state;
    this.device = device;

    this.grid = pool.grid;
    this.data = pool.data();
  }

  /// @param cached false to read the medium itself
  void read(long offset, MemorySegment target, boolean cached) throws IOException {
    long done = 0;
    do {
      long length = grid.lengthOfFirstBatch(offset + done, target.byteSize() - done);
      readBatch(offset + done, target.asSlice(done, length), cached);
      done += length;
    } while (done < target.byteSize());
  }

  private void readBatch(long offset, MemorySegment target, boolean cached) throws IOException {
    long end = offset + target.byteSize();
    var permit = pool.admit(state, IoScheduler.Direction.READ, target.byteSize());
    List<Run> runs;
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
      for (var run : runs) {
        if (!run.isHole()) {
          readRun(run, target.asSlice(run.offset - offset, run.end - run.offset), cached);
        }
      }
    }
    for (var run : runs) {
      if (run.isHole()) {
        pool.origins.readHole(
            state.id,
            origin,
            run.offset,
            target.asSlice(run.offset - offset, run.end - run.offset));
      }
    }
  }

  private List<Run> lookUp(long offset, long end) throws IOException {
    var metadata = device.requireMetadata();
    var runs = new ArrayList<Run>(1);
    for (long at = offset; at < end; ) {
      long length = grid.lengthInFirstBlock(at, end - at);
      long mapping = metadata.lookup(state, grid.block(at));
      long dataOffset = mapping == BlockMapping.HOLE ? mapping : grid.dataOffset(mapping, at);
      boolean isStale =
          mapping != BlockMapping.HOLE
              && !device.isSnapshot
              && pool.checksums().mayBeStale(metadata, state, grid.block(at), mapping);
      new Run(at, at + length, dataOffset, isStale).appendTo(runs);
      at += length;
    }
    return runs;
  }

  /// Readahead bypasses the scheduler, so it is only for a disk that nobody else needs.
  private void prefetch(List<Run> runs, long offset, long lengthBytes) {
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
    var runs = new ArrayList<Run>();
    long blockBytes = pool.dataBlockBytes();
    try {
      device.mappings(
          window.start(),
          window.end(),
          (offset, dataOffset) -> {
            long from = Math.max(offset, window.start());
            long to = Math.min(offset + blockBytes, window.end());
            new Run(from, to, dataOffset + from - offset, false).appendTo(runs);
            return true;
          });
    } catch (IOException _) {
      // Damaged metadata fails the read that needs it, not this one.
    }
    prefetch(runs);
  }

  private void prefetch(List<Run> runs) {
    for (var run : runs) {
      if (!run.isHole()) {
        data.prefetch(run.dataOffset, run.end - run.offset);
      }
    }
  }

  private void readRun(Run run, MemorySegment target, boolean cached) throws IOException {
    var disk = run.isStale && data instanceof VerifiedDisk verified ? verified.unverified() : data;
    try {
      if (cached) {
        disk.read(run.dataOffset, target);
      } else {
        disk.readUncached(run.dataOffset, target);
      }
    } catch (IOException e) {
      long firstBlock = grid.block(run.offset);
      for (long block = firstBlock; block < grid.endBlock(run.end); block++) {
        pool.onFailedIo(block, grid.block(run.dataOffset) + block - firstBlock);
      }
      throw e;
    }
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
