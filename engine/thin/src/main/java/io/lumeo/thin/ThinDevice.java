package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.thin.blocks.BlockBufferPool;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/// A virtual disk that allocates blocks from a pool on first write. Thread-safe.
///
/// Reads, and overwrites of unshared blocks, take only the read locks of their stripes. A first
/// write, or a write to a shared block, writes to a reserved block and then maps it, so a crash
/// leaves the old or the new content, never another device's data. Discarded ranges read as zeroes,
/// or from the external origin if there is one.
public final class ThinDevice implements BlockDevice {
  /// The number of virtual blocks unmapped per update, which bounds how long I/O is paused.
  public static final long UNMAP_STEP_BLOCKS = 16_384;

  private static final MemorySegment ZEROES =
      Arena.global().allocate(BlockBufferPool.MAX_BYTES, 4096).asReadOnly();

  final StripedBlockLocks.Window stripes;

  /// Whether the device is read-only in itself, and not just its pool.
  final boolean isSnapshot;

  private final ThinPool pool;
  private final ThinDeviceState state;
  private final boolean readOnly;
  private final long blockBytes;
  private final BlockGeometry grid;
  private final BlockDevice data;
  private final DataBlockInitializer content;
  private final ThinDeviceReader reader;
  private final ThinDeviceSubmitter submitter;
  private final AtomicBoolean closed = new AtomicBoolean();

  private final boolean wasReverted;
  private volatile boolean survivesRestarts;
  private volatile boolean waitsForSpace = true;

  final FreeSpaceManager.WaitingWriter writer =
      new FreeSpaceManager.WaitingWriter() {
        @Override
        public void requireOpen() throws StorageException {
          ThinDevice.this.requireOpen();
        }

        @Override
        public boolean mayWait() {
          return waitsForSpace;
        }
      };

  /// The check applied to client writes.
  private final ThinDeviceWrite.RangeCheck boundsCheck = this::requireInBounds;

  private volatile @Nullable RangeAction unmapListener;

  ThinDevice(
      ThinPool pool, ThinDeviceState state, StripedBlockLocks.Window stripes, boolean readOnly) {
    this.stripes = stripes;
    this.isSnapshot = readOnly;
    this.pool = pool;
    this.state = state;
    this.readOnly = readOnly || pool.options().readOnly();
    this.blockBytes = pool.dataBlockBytes();
    this.grid = pool.grid;
    this.data = pool.data();
    this.wasReverted = state.isReverted;
    this.content = new DataBlockInitializer(pool, state);
    this.reader = new ThinDeviceReader(pool, state, this);
    this.submitter = new ThinDeviceSubmitter(pool, state, this, reader);
  }

  boolean belongsTo(ThinPool other) {
    return pool == other;
  }

  public ThinDeviceId id() {
    return state.id;
  }

  @Override
  public long sizeBytes() {
    return state.sizeBytes;
  }

  @Override
  public boolean isReadOnly() {
    return readOnly;
  }

  @Override
  public long preferredBlockBytes() {
    return blockBytes;
  }

  // Reading

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    reader.read(offset, target, true);
  }

  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    reader.read(offset, target, false);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    return reader.tryRead(offset, target);
  }

  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    submitter.submit(direction, offset, buffer, queue, done);
  }

  // Writing

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkWritable(offset, source.byteSize());
    newWrite(offset, source, boundsCheck).run();
    completeChange();
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    checkWritable(offset, source.byteSize());
    newWrite(offset, source, boundsCheck).run();
    flush();
  }

  private ThinDeviceWrite newWrite(
      long offset, MemorySegment source, ThinDeviceWrite.RangeCheck check) {
    return new ThinDeviceWrite(pool, state, this, content, offset, source, check);
  }

  /// Checked under the stripe lock: a rollback or shrink may have reduced the size while the write
  /// was blocked.
  private void requireInBounds(long offset, long lengthBytes) throws StorageException {
    long size = sizeBytes();
    if (offset > size - lengthBytes) {
      throw new StorageException.OutOfRange(offset, lengthBytes, size);
    }
  }

  /// Makes the writes of this device durable. The new mappings of other devices are committed only
  /// if this one has some too.
  @Override
  public void flush() throws IOException {
    requireOpen();
    pool.flush(state, writer);
  }

  /// Makes the writes of this handle fail instead of waiting for space, now and later. The pool
  /// still extends itself for them.
  public void stopWaitingForSpace() {
    waitsForSpace = false;
    pool.wakeWaitingWriters();
  }

  /// Makes each completed write and discard of this handle survive a crash of this process, though
  /// not of the machine, for a client that reconnects and does not repeat them. New mappings go to
  /// the pool's [log][ThinPool#startLog], or are committed if it has none. If a failed commit loses
  /// them, all I/O of the handle fails.
  public void surviveRestarts() {
    survivesRestarts = true;
    if (!readOnly) {
      pool.markDataDirty(state); // its next flush must cover its writes through a killed process
    }
  }

  /// Whether the data device's writes block, or this handle must survive restarts while the pool
  /// has no mapping log. Its writes then wait for a commit, which concurrent ones share.
  @Override
  public boolean hasBlockingWrites() {
    return data.hasBlockingWrites() || (survivesRestarts && !pool.isLogging());
  }

  /// Returns whether an overwrite may complete without [#completeChange].
  boolean areMappingsPreserved() {
    return !survivesRestarts || pool.areMappingsPreserved(state);
  }

  /// Returns whether a mapped block is unshared, and then checks that it is not free for others.
  boolean isOverwritable(PoolMetadata metadata, long virtualBlock, long mapping)
      throws IOException {
    if (metadata.isShared(state, virtualBlock, mapping)) {
      return false;
    }
    pool.requireAllocated(metadata, BlockMapping.dataBlock(mapping));
    return true;
  }

  private void completeChange() throws IOException {
    if (survivesRestarts) {
      pool.preserveMappings(state, writer);
    }
  }

  // Discarding and zeroing

  /// Frees the whole blocks in the range, and zeroes partial blocks at its edges if they are
  /// unshared. A shared partial block is left unchanged, because zeroing it would allocate space.
  /// Does nothing if the pool ignores discards or needs a check.
  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkWritable(offset, lengthBytes);
    if (pool.ignoresDiscards()) {
      return;
    }
    splitRange(offset, lengthBytes, this::zeroIfExclusive, this::unmap);
    completeChange();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode zeroMode)
      throws IOException {
    checkWritable(offset, lengthBytes);
    switch (zeroMode) {
      case MAY_PUNCH -> splitRange(offset, lengthBytes, this::zeroIfNeeded, this::unmapOrZero);
      case KEEP_ALLOCATED -> splitRange(offset, lengthBytes, this::zeroRange, this::zeroBlocks);
    }
    completeChange();
  }

  /// Whether unmapping the range would zero it. Ranges covered by the external origin need explicit
  /// zeroes.
  @Override
  public boolean zeroesByPunching(long offset, long lengthBytes) {
    return !content.originCovers(offset / blockBytes * blockBytes);
  }

  /// An action on a range of bytes or virtual blocks.
  @FunctionalInterface
  public interface RangeAction {
    /// Acts on `[from, to)`.
    void apply(long from, long to) throws IOException;
  }

  /// Splits a range into whole blocks and the partial blocks at its edges, which are passed in
  /// bytes. The edges come last: zeroing a shared block needs space, which unmapping the whole
  /// blocks may have freed.
  private void splitRange(long offset, long lengthBytes, RangeAction edge, RangeAction blocks)
      throws IOException {
    long end = offset + lengthBytes;
    long firstWhole = Math.ceilDiv(offset, blockBytes);
    long endWhole = end / blockBytes;
    if (firstWhole > endWhole) {
      edge.apply(offset, end);
      return;
    }
    if (firstWhole < endWhole) {
      blocks.apply(firstWhole, endWhole);
    }
    edgeIfAny(edge, offset, firstWhole * blockBytes);
    edgeIfAny(edge, endWhole * blockBytes, end);
  }

  private static void edgeIfAny(RangeAction edge, long from, long to) throws IOException {
    if (from < to) {
      edge.apply(from, to);
    }
  }

  private void unmap(long begin, long end) throws IOException {
    var listener = unmapListener;
    if (listener != null) {
      listener.apply(begin * blockBytes, end * blockBytes);
    }
    unmap(begin, end, this::requireOpen);
  }

  /// A precondition that is checked under the stripe locks.
  @FunctionalInterface
  private interface Precondition {
    void check() throws StorageException;
  }

  private void unmap(long begin, long end, Precondition precondition) throws IOException {
    for (long at = nextMapped(begin, end); at < end; ) {
      long stop = unmapStep(at, Math.min(end, at + UNMAP_STEP_BLOCKS), precondition);
      at = nextMapped(stop, end);
    }
  }

  /// Returns the block at which it stopped.
  private long unmapStep(long begin, long end, Precondition precondition) throws IOException {
    if (end - begin == 1) {
      var stripe = stripe(begin);
      long stamp = stripe.writeLock();
      try {
        precondition.check();
        return pool.updates.unmap(state, begin, end);
      } finally {
        stripe.unlockWrite(stamp);
        pool.deliverEvents();
      }
    }
    try (var _ = pool.stripes.lockDevices(List.of(state.id))) {
      precondition.check();
      return pool.updates.unmap(state, begin, end);
    } finally {
      pool.deliverEvents();
    }
  }

  /// The first mapped block in `[begin, end)`, or `end`.
  private long nextMapped(long begin, long end) throws IOException {
    long[] found = {end};
    pool.metadata()
        .forEachMapping(
            state,
            begin,
            end,
            (virtualBlock, _) -> {
              found[0] = virtualBlock;
              return false;
            });
    return found[0];
  }

  /// Unmaps the blocks, but writes zeroes where the external origin would become visible. It also
  /// writes zeroes if there is no metadata space to unmap, because a client does not expect an
  /// out-of-space error in an allocated range.
  private void unmapOrZero(long begin, long end) throws IOException {
    var origin = state.externalOrigin;
    long covered =
        origin == null
            ? begin
            : Math.clamp(Math.ceilDiv(origin.sizeBytes(), blockBytes), begin, end);
    if (begin < covered) {
      zeroBlocks(begin, covered);
    }
    try {
      unmap(covered, end);
    } catch (StorageException.OutOfSpace _) {
      for (long at = nextMapped(covered, end); at < end; at = nextMapped(at + 1, end)) {
        zeroBlocks(at, at + 1);
      }
    }
  }

  private void zeroBlocks(long begin, long end) throws IOException {
    zeroRange(begin * blockBytes, end * blockBytes);
  }

  private void zeroIfExclusive(long from, long to) throws IOException {
    if (!isOrBecomesHole(from, to)) {
      for (long at = from; at < to; at += ZEROES.byteSize()) {
        newWrite(at, zeroes(at, to), boundsCheck).overwriteExclusive();
      }
    }
  }

  private void zeroIfMapped(long from, long to) throws IOException {
    if (!isOrBecomesHole(from, to)) {
      zeroRange(from, to);
    }
  }

  private boolean isOrBecomesHole(long from, long to) throws IOException {
    return pool.metadata().lookup(state, from / blockBytes) == BlockMapping.HOLE
        || unmapLast(from, to);
  }

  /// Unmaps the last block if the range covers all of it that lies within the device; otherwise
  /// returns false. Rechecks the size with I/O paused, because data written after a concurrent
  /// extension is outside the range. Also returns false if there is no metadata space to unmap; the
  /// caller then writes zeroes.
  private boolean unmapLast(long from, long to) throws IOException {
    try {
      return from % blockBytes == 0
          && to == sizeBytes()
          && unmapIf(from / blockBytes, () -> to == sizeBytes());
    } catch (StorageException.OutOfSpace _) {
      return false;
    }
  }

  private void zeroBeyondEnd(PendingShrink shrink, long from, long to) throws IOException {
    if (pool.metadata().lookup(state, from / blockBytes) != BlockMapping.HOLE) {
      zeroRange(from, to, (_, _) -> requireCurrent(shrink));
    }
  }

  private void zeroIfNeeded(long from, long to) throws IOException {
    if (unmapListener != null || content.originCovers(from / blockBytes * blockBytes)) {
      zeroRange(from, to);
    } else {
      zeroIfMapped(from, to);
    }
  }

  /// Zeroes a range and leaves its blocks mapped and exclusive.
  private void zeroRange(long from, long to) throws IOException {
    zeroRange(from, to, boundsCheck);
  }

  private void zeroRange(long from, long to, ThinDeviceWrite.RangeCheck check) throws IOException {
    for (long at = from; at < to; at += ZEROES.byteSize()) {
      newWrite(at, zeroes(at, to), check).run();
    }
  }

  /// Returns zeroes for the range, limited to the size of the zero buffer.
  static MemorySegment zeroes(long from, long to) {
    return ZEROES.asSlice(0, Math.min(to - from, ZEROES.byteSize()));
  }

  /// Shrinks the device for all its handles. Blocks past the new end are freed regardless of the
  /// discard mode. If the device grows again, that range reads as zeroes, or from the external
  /// origin if there is one.
  ///
  /// @return a token; the caller records the new size while it [is current][#requireCurrent]
  /// @throws StorageException.Busy if a concurrent operation changed the size or content, which are
  ///   then left unchanged
  public PendingShrink shrink(long newSizeBytes) throws IOException {
    PendingShrink shrink;
    // Wait for in-flight I/O, so that all of its mappings are visible.
    try (var _ = pool.stripes.lockDevices(List.of(state.id))) {
      checkWritable(newSizeBytes, sizeBytes() - newSizeBytes);
      shrink = state.shrink(newSizeBytes);
    }
    try {
      long firstWhole = Math.ceilDiv(newSizeBytes, blockBytes);
      edgeIfAny(
          (from, to) -> zeroBeyondEnd(shrink, from, to),
          newSizeBytes,
          Math.min(firstWhole * blockBytes, shrink.fromBytes));
      unmap(firstWhole, Math.ceilDiv(shrink.fromBytes, blockBytes), () -> requireCurrent(shrink));
    } catch (IOException | RuntimeException e) {
      abortShrink(shrink, shrink.fromBytes);
      throw e;
    }
    return shrink;
  }

  /// Checks that a shrink has not been superseded, in which case it must not free any more blocks.
  ///
  /// @throws StorageException.Busy if another operation changed the size or content
  /// @throws StorageException.Unavailable if the device is closed or lost
  public void requireCurrent(PendingShrink shrink) throws StorageException {
    requireOpen();
    if (state.shrink != shrink) {
      throw new StorageException.Busy(
          ("thin device %s was resized or rolled back concurrently; check its size and"
                  + " retry if needed")
              .formatted(state.id));
    }
  }

  /// Restores the size after a failed shrink, unless another operation has changed it since.
  public void abortShrink(PendingShrink shrink, long sizeBytes) {
    pool.changeSettings(
        state.id,
        device -> {
          if (device.shrink == shrink) {
            device.resize(sizeBytes);
          }
        });
  }

  /// Unmaps blocks that contain only zeroes. Returns the bytes unmapped.
  ///
  /// @throws StorageException.ReadOnly if the device is read-only
  /// @throws IOException if `progress` cancels the operation or an I/O error occurs
  public long trimZeroes(PoolProgressMonitor progress) throws IOException {
    checkWritable(0, 0);
    pool.checksums().awaitRecovery();
    long end = Math.ceilDiv(sizeBytes(), blockBytes);
    long freed = 0;
    for (long block = nextMapped(0, end); block < end; block = nextMapped(block + 1, end)) {
      ThinPool.reportProgress(progress, block, end, "trimming thin device " + state.id);
      if (unmapIfZero(block)) {
        freed += blockBytes;
      }
    }
    progress.update(end, end);
    return freed;
  }

  private boolean unmapIfZero(long virtualBlock) throws IOException {
    return !content.originCovers(virtualBlock * blockBytes)
        && isZero(virtualBlock)
        && unmapIf(virtualBlock, () -> isZero(virtualBlock)); // it may have been written meanwhile
  }

  /// A condition on a block that concurrent I/O can change.
  @FunctionalInterface
  private interface BlockPredicate {
    boolean test() throws IOException;
  }

  /// Unmaps the block if the condition holds while I/O to it is paused.
  private boolean unmapIf(long virtualBlock, BlockPredicate condition) throws IOException {
    var stripe = stripe(virtualBlock);
    long stamp = stripe.writeLock();
    try {
      requireOpen();
      if (!condition.test()) {
        return false;
      }
      pool.updates.unmap(state, virtualBlock, virtualBlock + 1);
      return true;
    } finally {
      stripe.unlockWrite(stamp);
      pool.deliverEvents();
    }
  }

  /// Whether the block is mapped and holds zeroes.
  private boolean isZero(long virtualBlock) throws IOException {
    long mapping = pool.metadata().lookup(state, virtualBlock);
    if (mapping == BlockMapping.HOLE) {
      return false;
    }
    var buffer = pool.buffers.acquire();
    try {
      for (long at = 0; at < blockBytes; ) {
        var piece = buffer.asSlice(0, Math.min(buffer.byteSize(), blockBytes - at));
        data.read(BlockMapping.dataBlock(mapping) * blockBytes + at, piece);
        if (piece.mismatch(ZEROES.asSlice(0, piece.byteSize())) >= 0) {
          return false;
        }
        at += piece.byteSize();
      }
      return true;
    } finally {
      pool.buffers.release(buffer);
    }
  }

  // Relocation

  /// Writes the content of a block that is being [relocated][#relocate].
  @FunctionalInterface
  public interface BlockFiller {
    /// Fills the whole of a free data block, or returns false to decline it.
    ///
    /// @throws IOException if it fails; the block is then not mapped
    boolean fill(long dataBlock) throws IOException;
  }

  /// Maps the unshared block at `offset` to a new data block, which `filler` writes while I/O to
  /// the block is paused. The old data block is unchanged, and is free after the next commit. Never
  /// waits for space, or for the I/O scheduler: it is meant for a [BlockInitializingDevice].
  ///
  /// @param maxOffers how many free blocks `filler` is offered, one after another
  /// @return false, with the mapping unchanged, if the block is unmapped or shared, the pool has no
  ///   data or metadata block to spare, or `filler` declines all
  /// @throws IOException if the device is not writable, or `filler` or the metadata update fails
  public boolean relocate(long offset, int maxOffers, BlockFiller filler) throws IOException {
    checkWritable(offset, 1);
    long block = grid.block(offset);
    boolean relocated;
    try (var _ = stripes.lockRange(block, block + 1, true)) {
      requireInBounds(offset, 1);
      relocated = new ThinDeviceRemapper(pool, state, this).relocate(block, maxOffers, filler);
    } finally {
      pool.deliverEvents();
    }
    completeChange();
    return relocated;
  }

  /// A free data block that takes the place of a block of the device.
  ///
  /// @param unsharedBlock the data block that this frees; [#NONE] for a hole or a shared block
  public record Replacement(long dataBlock, long unsharedBlock) {
    public static final long NONE = -1;
  }

  /// Writes the content of the blocks that are being [replaced][#replace].
  @FunctionalInterface
  public interface ReplacementFiller {
    /// Fills the whole of each new data block, or returns false to decline them all.
    ///
    /// @throws IOException if it fails; no block is then mapped
    boolean fill(List<Replacement> blocks) throws IOException;
  }

  /// Like [#relocate], for consecutive blocks in any state. `filler` gets them in one offer, and so
  /// can write adjacent ones with one request.
  ///
  /// @param offset the start of a block
  /// @return the first blocks, which were replaced: none if the pool has too few data blocks or
  ///   `filler` declines, and not all if the metadata is full
  /// @throws IOException if the device is not writable, or `filler` or the metadata update fails
  public List<Replacement> replace(long offset, int blocks, ReplacementFiller filler)
      throws IOException {
    long lengthBytes = (long) blocks * pool.dataBlockBytes();
    checkWritable(offset, lengthBytes);
    long first = grid.block(offset);
    List<Replacement> replaced;
    try (var _ = stripes.lockRange(first, first + blocks, true)) {
      requireInBounds(offset, lengthBytes);
      replaced = new ThinDeviceRemapper(pool, state, this).replace(first, blocks, filler);
    } finally {
      pool.deliverEvents();
    }
    completeChange();
    return replaced;
  }

  // Repair

  /// Decides whether a range still has the damage that is to be repaired.
  @FunctionalInterface
  public interface DamageCheck {
    /// Examines the range, which is at `dataOffset` of the pool's data device.
    ///
    /// @throws IOException to abort the repair
    boolean isDamaged(BlockDevice data, long dataOffset) throws IOException;
  }

  /// Rewrites part of one data block in place, for all devices that share it. Works through a
  /// read-only handle, and needs no free space. Durable on return.
  ///
  /// The check and the write are atomic with respect to all I/O on the block. No metadata changes,
  /// so a crash leaves each sector either as it was or repaired.
  ///
  /// @param evenIfWritten whether to repair a block that this device has written since it last took
  ///   part in a snapshot
  /// @return false, with no effect, if the block is unmapped, was written, or fails the check
  /// @throws StorageException.InvalidArgument if the range is not within one block
  /// @throws IOException if the pool is read-only or the write fails
  public boolean repair(long offset, MemorySegment good, boolean evenIfWritten, DamageCheck check)
      throws IOException {
    checkRange(offset, good.byteSize());
    if (!grid.isInOneBlock(offset, good.byteSize())) {
      throw new StorageException.InvalidArgument(
          "cannot repair %d bytes at %d: the range spans data blocks"
              .formatted(good.byteSize(), offset));
    }
    long virtualBlock = grid.block(offset);
    pool.checksums().awaitRecovery();
    try (var _ = pool.stripes.lockBlock(virtualBlock)) {
      var metadata = requireMetadata();
      pool.requireWritable();
      long mapping = metadata.lookup(state, virtualBlock);
      if (mapping == BlockMapping.HOLE
          || (!evenIfWritten && isWritten(metadata, virtualBlock, mapping))
          || !check.isDamaged(data, grid.dataOffset(mapping, offset))) {
        return false;
      }
      if (!(data instanceof VerifiedDisk verified)) {
        data.write(grid.dataOffset(mapping, offset), good);
      } else if (!verified.repairs().rewrite(grid.dataOffset(mapping, offset), good)) {
        return false;
      }
      pool.markDataDirty(state);
    }
    flush();
    return true;
  }

  /// The stored snapshot time of a writable device may be a [guard][PoolMetadata#guard].
  private boolean isWritten(PoolMetadata metadata, long virtualBlock, long mapping)
      throws IOException {
    return isSnapshot
        ? BlockMapping.time(mapping) >= state.snapshotTime
        : !metadata.isShared(state, virtualBlock, mapping);
  }

  /// Offers content for a range, and rewrites the damaged pages whose checksums it matches, for all
  /// devices that share them. Works through a read-only handle. Durable on return.
  ///
  /// @param offset a multiple of 4 KiB
  /// @return the bytes rewritten
  public long heal(long offset, MemorySegment candidate) throws IOException {
    checkRange(offset, candidate.byteSize());
    if (offset % PageChecksums.PAGE_BYTES != 0) {
      throw new StorageException.InvalidArgument(
          "cannot repair at byte %d: it is not the start of a page".formatted(offset));
    }
    if (pool.options().readOnly()) {
      pool.requireWritable();
    }
    long healed = 0;
    for (long done = 0; done < candidate.byteSize(); ) {
      long length = grid.lengthInFirstBlock(offset + done, candidate.byteSize() - done);
      healed += healInBlock(offset + done, candidate.asSlice(done, length));
      done += length;
    }
    return healed;
  }

  private long healInBlock(long offset, MemorySegment candidate) throws IOException {
    long block = grid.block(offset);
    try (var _ = stripes.lockRange(block, block + 1, false)) {
      long mapping = requireMetadata().lookup(state, block);
      return mapping != BlockMapping.HOLE && data instanceof VerifiedDisk verified
          ? verified.repairs().heal(grid.dataOffset(mapping, offset), candidate)
          : 0;
    }
  }

  /// Writes the content of one block if that is unmapped, even through a read-only handle.
  public void fillHole(long offset, MemorySegment good) throws IOException {
    pool.requireWritable();
    try {
      newWrite(
              offset,
              good,
              (at, lengthBytes) -> {
                requireInBounds(at, lengthBytes);
                if (pool.metadata().lookup(state, grid.block(at)) != BlockMapping.HOLE) {
                  throw new StorageException.AlreadyExists("the block is mapped");
                }
              })
          .run();
    } catch (StorageException.AlreadyExists _) {
      // A client has written the block, and its data is newer.
    }
  }

  /// Sets the listener for the whole blocks, in bytes, that this handle is about to discard or
  /// zero. It is called with no locks held. Zeroing a part of a hole then maps its block, so that
  /// [#fillHole] leaves it alone.
  public void setUnmapListener(RangeAction listener) {
    unmapListener = listener;
  }

  // Extents

  /// Receives the blocks of [#mappings]. It runs under a lock, and must be quick.
  @FunctionalInterface
  public interface MappedBlockVisitor {
    /// Visits one block by its byte offsets. Returns whether to continue.
    boolean block(long offset, long dataOffset);
  }

  /// Visits the mapped blocks that overlap the bytes `[begin, end)`, in ascending order.
  public void mappings(long begin, long end, MappedBlockVisitor visitor) throws IOException {
    requireMetadata()
        .forEachMapping(
            state,
            begin / blockBytes,
            Math.ceilDiv(end, blockBytes),
            (block, mapping) ->
                visitor.block(block * blockBytes, BlockMapping.dataBlock(mapping) * blockBytes));
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    checkReadable(offset, lengthBytes);
    if (lengthBytes > 0) {
      new ThinExtentScanner(pool, state, offset, offset + lengthBytes, visitor).scan();
    }
  }

  /// Returns the virtual blocks that this device and `other`, of the same pool, map differently.
  /// Pauses I/O to both.
  ///
  /// @throws ArithmeticException if the block count overflows an `int`
  public BitSet unsharedBlocks(ThinDevice other) throws IOException {
    int end = Math.toIntExact(Math.ceilDiv(sizeBytes(), blockBytes));
    var found = new BitSet();
    try (var _ = pool.stripes.lockDevices(List.of(state.id, other.state.id))) {
      requireOpen();
      other.requireOpen();
      pool.metadata()
          .forEachDifference(
              other.state,
              state,
              0,
              end,
              (block, otherMapping, ownMapping) -> {
                found.set(
                    (int) block,
                    BlockMapping.dataBlock(otherMapping) != BlockMapping.dataBlock(ownMapping));
                return true;
              });
    }
    return found;
  }

  /// Visits the extents in which this device may differ from `since`; see
  /// [io.lumeo.thin.volume.ThinVolumeManager#changes]. Neither device may be written concurrently.
  ///
  /// @throws StorageException.OutOfRange if `begin` is outside the device
  public void changes(@Nullable ThinDevice since, long begin, ExtentVisitor visitor)
      throws IOException {
    checkReadable(begin, 0);
    new SnapshotDeltaScanner(pool, state, begin, visitor).scan(since == null ? null : since.state);
  }

  /// Visits the ranges whose mappings are older than a time on the snapshot clock.
  public void mappedBefore(int time, ExtentVisitor visitor) throws IOException {
    requireOpen();
    new SnapshotDeltaScanner(pool, state, 0, visitor).scanOlderThan(time);
  }

  // Helpers

  private StampedLock stripe(long virtualBlock) {
    return stripes.of(virtualBlock);
  }

  private void checkReadable(long offset, long lengthBytes) throws StorageException {
    checkRange(offset, lengthBytes);
    requireOpen();
  }

  /// Returns the metadata for a lookup. It is fetched before the check, because a device lost in an
  /// abort must not be looked up in a commit that lacks it.
  PoolMetadata requireMetadata() throws StorageException {
    var metadata = pool.metadata();
    requireOpen();
    return metadata;
  }

  /// Every data transfer checks this under the stripe lock. Closing a device or pool waits for that
  /// lock, so no I/O runs for a closed handle.
  void requireOpen() throws StorageException {
    pool.requireReadable();
    if (closed.get()) {
      throw new StorageException.Unavailable(
          "thin device %s is closed; open it again".formatted(state.id));
    }
    if (state.isReverted && survivesRestarts && !wasReverted) {
      throw new StorageException.Unavailable(
          "thin device %s lost completed writes when the pool rolled back to its last commit; attach it again"
              .formatted(state.id));
    }
    if (state.lost) {
      throw new StorageException.Unavailable(
          "thin device %s was lost when the pool rolled back to its last commit; close it"
              .formatted(state.id));
    }
  }

  private void checkWritable(long offset, long lengthBytes) throws StorageException {
    checkReadable(offset, lengthBytes);
    if (readOnly) {
      throw new StorageException.ReadOnly(
          "thin device %s is open read-only; write to a clone of it instead".formatted(state.id));
    }
  }

  /// Closes this handle, after waiting for in-flight I/O. Writes that are waiting for space fail.
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      try (var _ = pool.stripes.lockDevices(List.of(state.id))) {
        pool.closeDevice(state);
      } finally {
        stripes.release();
      }
    }
  }

  /// A token for a shrink that has taken effect but is not yet recorded. Compared by identity.
  public static final class PendingShrink {
    /// The end of the range that may still have blocks to free, in bytes.
    public final long fromBytes;

    public PendingShrink(long fromBytes) {
      this.fromBytes = fromBytes;
    }
  }
}
