package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.thin.DataBlockAllocator.Reservation;
import io.lumeo.thin.DiskSpaceWaiter.DiskFullException;
import io.lumeo.thin.DiskSpaceWaiter.WaitLimit;
import io.lumeo.thin.blocks.BlockBufferPool;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.disk.IoScheduler;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.DataBlockSize;
import io.lumeo.thin.metadata.ExclusiveBlockCounter;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A thin pool in the kernel's dm-thin format: a metadata device, and a data device from which thin
/// devices allocate.
///
/// Devices are identified by number, as in the kernel; [io.lumeo.thin.volume.ThinVolumeManager]
/// adds names and sizes. [PoolState] holds the metadata and mode, [CommitCoordinator] commits
/// transactions, and [FreeSpaceManager] handles waiting for space. Thread-safe.
///
/// **Lock order:** stripe lock ([StripedBlockLocks]), [DataBlockAllocator] or commit lock, metadata
/// lock, device lock ([ThinDeviceState#tree]).
public final class ThinPool implements Closeable {
  /// The number of virtual blocks scanned per lock acquisition when computing usage.
  private static final long USAGE_STEP_BLOCKS = 1 << 16;

  /// The number of data blocks that are withheld from writers while they are punched.
  private static final int PUNCH_STEP_BLOCKS = 256;

  final StripedBlockLocks stripes;
  final OriginReader origins;
  final BlockBufferPool buffers;
  final BlockGeometry grid;
  final DataBlockAllocator allocator;

  /// Null for a [BlockInitializingDevice], which has its own flow control.
  private final @Nullable IoScheduler scheduler;

  private final Executor executor;

  private final PoolState state;
  private final FreeSpaceManager space;
  private final DiskSpaceWaiter disk;
  private final CommitCoordinator commits;
  private final ChecksumCoordinator checksums;
  private final BlockDevice data;
  private final long dataBlockBytes;
  private volatile BiConsumer<Long, Long> failedBlockListener = (_, _) -> {};

  private ThinPool(PoolState state, PoolClock clock) {
    this.state = state;
    this.space = new FreeSpaceManager(state, clock, this::growData, this::growMetadata);
    this.disk = new DiskSpaceWaiter(state, clock, this::commitToEndShortage, this::hasDiskSpace);
    this.checksums = new ChecksumCoordinator(state);
    this.commits = new CommitCoordinator(state, space, disk, checksums, clock);
    this.data = state.data;
    this.dataBlockBytes = state.dataBlockBytes;
    this.buffers = new BlockBufferPool(dataBlockBytes);
    this.allocator = new DataBlockAllocator(state, space, clock);
    boolean isPlainDisk = !(data instanceof BlockInitializingDevice);
    this.stripes = new StripedBlockLocks(!isPlainDisk);
    this.origins = new OriginReader(clock);
    this.grid = new BlockGeometry(dataBlockBytes, isPlainDisk);
    this.scheduler = isPlainDisk ? new IoScheduler(clock::nanoTime) : null;
    this.executor = clock.executor();
  }

  /// Formats an empty pool on two devices. Overwrites the metadata device; the data device is not
  /// touched.
  ///
  /// @param dataBlockBytes 64 KiB to 1 GiB in steps of 64 KiB; fixed for the pool's lifetime
  /// @throws StorageException.InvalidArgument if a size is invalid
  public static void format(BlockDevice metadata, BlockDevice data, long dataBlockBytes)
      throws IOException {
    int sectors = DataBlockSize.sectorsOf(dataBlockBytes);
    long blocks = data.sizeBytes() / dataBlockBytes;
    if (blocks == 0) {
      throw new StorageException.InvalidArgument(
          ("the data device (%d bytes) is smaller than one data block (%d bytes); use a"
                  + " larger device or a smaller block size")
              .formatted(data.sizeBytes(), dataBlockBytes));
    }
    PoolMetadata.format(metadata, sectors, blocks);
  }

  /// Opens a pool. The caller owns the devices: it locks them beforehand and closes them after the
  /// pool.
  ///
  /// A pool whose metadata needs a check opens in read-only mode.
  ///
  /// @throws StorageException.Damaged if the metadata is damaged or the data device is too small
  public static ThinPool open(
      BlockDevice metadataDevice, BlockDevice data, PoolOptions options, PoolClock clock)
      throws IOException {
    var metadata =
        PoolMetadata.open(metadataDevice, options.metadataCacheBytes(), !options.readOnly());
    var state = new PoolState(metadata, metadataDevice, data, options);
    long needed = metadata.dataBlocks() * state.dataBlockBytes;
    if (data.sizeBytes() < needed) {
      throw new StorageException.Damaged(
          ("the data device has %d bytes but the pool needs %d; it is truncated or belongs"
                  + " to another pool")
              .formatted(data.sizeBytes(), needed));
    }
    return new ThinPool(state, clock);
  }

  // Internal API for thin devices

  BlockDevice data() {
    return data;
  }

  public long dataBlockBytes() {
    return dataBlockBytes;
  }

  PoolMetadata metadata() {
    return state.metadata();
  }

  /// Returns whether discards are no-ops: by configuration or, as in the kernel, because the pool
  /// needs a check. A discard is advisory, so a file system that uses online discard need not see
  /// errors.
  boolean ignoresDiscards() {
    return options().discard() == DiscardMode.IGNORE || state.mode() == PoolMode.READ_ONLY;
  }

  /// Records that the data device needs a flush.
  void markDataDirty(ThinDeviceState device) {
    commits.markDataDirty(device);
  }

  /// Reports that I/O to a mapped block may have failed.
  void onFailedIo(long virtualBlock, long dataBlock) {
    failedBlockListener.accept(dataBlock, virtualBlock);
  }

  /// See [PoolState#requireAllocated].
  void requireAllocated(PoolMetadata mapped, long dataBlock) throws IOException {
    state.requireAllocated(mapped, dataBlock);
  }

  /// Rejects I/O if the pool is closed or has failed.
  void requireReadable() throws StorageException {
    state.requireReadable();
  }

  /// Rejects a write if the pool is read-only, closed or has failed.
  void requireWritable() throws StorageException {
    state.requireWritable();
  }

  /// Waits until a device may use the disk for one request.
  IoScheduler.Permit admit(ThinDeviceState device, IoQueue.Direction direction, long bytes) {
    return scheduler == null
        ? IoScheduler.Permit.NONE
        : scheduler.acquire(device.id, direction, bytes);
  }

  /// Runs an action with a permit: at once, or later on the queue.
  void admit(
      ThinDeviceState device,
      IoQueue.Direction direction,
      long bytes,
      IoQueue queue,
      Consumer<IoScheduler.Permit> action) {
    if (scheduler == null) {
      action.accept(IoScheduler.Permit.NONE);
    } else {
      scheduler.acquire(device.id, direction, bytes, queue, action);
    }
  }

  boolean areMappingsPreserved(ThinDeviceState device) {
    return state.log.isSafe(device.logPosition);
  }

  boolean isIdle(ThinDeviceState device) {
    return scheduler == null || scheduler.isIdle(device.id);
  }

  boolean isScheduled() {
    return scheduler != null;
  }

  boolean isContended() {
    return scheduler != null && scheduler.isContended();
  }

  boolean hasWaitingReads(ThinDeviceState device) {
    return scheduler != null && scheduler.hasWaitingReads(device.id);
  }

  /// Waits until a job that uses the data device directly may transfer `bytes`. It waits only while
  /// it competes with a device.
  public IoScheduler.Permit admitJob(Object job, long bytes) {
    if (scheduler == null) {
      return IoScheduler.Permit.NONE;
    }
    scheduler.recordActivity(job);
    return scheduler.isContended()
        ? scheduler.acquire(job, IoQueue.Direction.READ, bytes)
        : IoScheduler.Permit.NONE;
  }

  Executor executor() {
    return executor;
  }

  /// Makes the earlier writes of one device durable.
  void flush(ThinDeviceState device, FreeSpaceManager.WaitingWriter writer) throws IOException {
    if (scheduler != null) {
      scheduler.recordActivity(device.id);
    }
    commits.flush(device, writer);
  }

  /// Maps a hole to the reserved block, whose content has been written. Returns false, with no
  /// effect, if metadata space ran out in the meantime; the caller then proceeds as if the
  /// reservation had failed.
  boolean provision(long virtualBlock, Reservation reservation) throws IOException {
    return map(
        virtualBlock,
        reservation,
        now -> now.provision(reservation.device(), virtualBlock, reservation.dataBlock()));
  }

  /// Like [#provision], but replaces the mapping of a shared block.
  boolean unshare(long virtualBlock, Reservation reservation, long sharedBlock) throws IOException {
    return map(
        virtualBlock,
        reservation,
        now ->
            now.unshare(reservation.device(), virtualBlock, reservation.dataBlock(), sharedBlock));
  }

  private boolean map(long virtualBlock, Reservation reservation, MetadataUpdate change)
      throws IOException {
    state.lock();
    try {
      state.requireReadable();
      requireNotLost(reservation.device());
      var metadata = state.metadata();
      if (reservation.owner() != metadata || state.mode() == PoolMode.READ_ONLY) {
        throw state.readOnlyError();
      }
      if (!metadata.canAllocate(metadata.blocksForUpdate())) {
        return false;
      }
      space.checkLowWater(); // the blocks of a batch were all free when they were reserved
      var device = reservation.device();
      applyLogged(
          device,
          new MappingLogRecord.MapBlock(device.id, virtualBlock, reservation.dataBlock()),
          change);
      if (reservation.additional()) {
        reservation.device().reservedBlocks--;
      }
      return true;
    } finally {
      state.unlock();
    }
  }

  /// Unmaps as many blocks of `[begin, end)` as the free metadata space allows in one step, and
  /// returns the block at which it stopped. The caller holds the write locks of all their stripes.
  ///
  /// This also works in out-of-metadata-space mode while the metadata reserve lasts, because
  /// unmapping frees metadata.
  long unmap(ThinDeviceState device, long begin, long end) throws IOException {
    return unmap(device, begin, end, PoolMetadata::blocksToDiscard);
  }

  private long unmap(ThinDeviceState device, long begin, long end, StepSpaceEstimate estimate)
      throws IOException {
    commits.throttleDirtyMetadata();
    for (int commitsLeft = FreeSpaceManager.MAX_COMMIT_ATTEMPTS; ; commitsLeft--) {
      long stop = tryUnmap(device, begin, end, estimate, commitsLeft);
      if (stop > begin) {
        return stop;
      }
      commits.makeDurable();
    }
  }

  /// Returns `begin`, with no effect, if a commit may free the missing metadata space.
  private long tryUnmap(
      ThinDeviceState device, long begin, long end, StepSpaceEstimate estimate, int commitsLeft)
      throws IOException {
    state.lock();
    try {
      state.requireWritable();
      requireNotLost(device);
      long step = stepSize(end - begin, estimate);
      if (!hasMetadataSpace(now -> estimate.blocks(now, step), commitsLeft)) {
        return begin;
      }
      applyLogged(
          device,
          new MappingLogRecord.UnmapBlocks(device.id, begin, begin + step),
          now -> now.unmap(device, begin, begin + step));
      if (state.mode() == PoolMode.OUT_OF_DATA_SPACE
          || state.mode() == PoolMode.OUT_OF_METADATA_SPACE) {
        commits.scheduleEarly();
      }
      return begin + step;
    } finally {
      state.unlock();
    }
  }

  /// Halves the requested block count until it fits in the free metadata space; at least one.
  private long stepSize(long requested, StepSpaceEstimate estimate) {
    var metadata = state.metadata();
    long step = requested;
    while (step > 1 && !metadata.canAllocate(estimate.blocks(metadata, step))) {
      step /= 2;
    }
    return step;
  }

  static void requireNotLost(ThinDeviceState device) throws StorageException {
    if (device.lost) {
      throw new StorageException.Unavailable(
          "thin device %s was lost when the pool rolled back to its last commit; close it"
              .formatted(device.id));
    }
  }

  /// Obtains space for a write whose reservation failed. It commits to release freed blocks,
  /// extends the data device if allowed, and otherwise waits or fails according to the pool's
  /// options. The caller must hold no locks.
  ///
  /// @param writer checked before each wait; throws to abort the write
  void awaitSpace(FreeSpaceManager.WaitingWriter writer) throws IOException {
    space.await(writer, () -> commits.commit(writer));
  }

  /// Delivers pending events to the listeners, in order. The caller must hold no locks.
  public void deliverEvents() {
    state.events.deliver();
  }

  /// Defers event delivery on any thread for which `held` returns true. Such a thread holds one of
  /// the caller's locks, and calls [#deliverEvents] after releasing it.
  public void deferEventsWhile(BooleanSupplier held) {
    state.events.deferWhile(held);
  }

  /// Fails writes that wait for space, now and later. Used at shutdown.
  public void failWaitingWrites() {
    space.stop();
    disk.stop();
  }

  // A full disk

  /// Makes writes and commits wait if a device is out of space, and commits if memory is. Each
  /// device must allow a refused write to be repeated, and must not report a failed flush as a lack
  /// of space.
  ///
  /// @param pauseRunner runs each pause on the waiting thread, and may release its locks meanwhile
  public void waitOutShortages(Consumer<Runnable> pauseRunner) {
    disk.enable(pauseRunner);
  }

  /// Returns whether the disk under the pool refuses writes for lack of space.
  public boolean isDiskFull() {
    return disk.isFull();
  }

  /// Returns whether a commit is unfinished because the disk is full.
  public boolean isCommitStalled() {
    return commits.isStalled();
  }

  /// Returns whether a stop has ended the wait of [#commitChange].
  public boolean hasAbandonedChange() {
    return commits.isAbandoned();
  }

  /// A write that is safe to repeat after it has failed.
  @FunctionalInterface
  public interface RepeatableWrite {
    /// Makes one attempt, and returns a result for the caller.
    boolean run() throws IOException;
  }

  /// Runs a write to another file of the pool. It waits for space as a data write does, but for at
  /// most a minute, because nothing ends the wait when its client leaves.
  ///
  /// @throws IOException if it fails, or the wait ends first
  public boolean writeWhenSpaceAllows(RepeatableWrite write) throws IOException {
    return writeWhenSpaceAllows(DiskSpaceWaiter.waitingUpTo(Duration.ofMinutes(1)), write);
  }

  private boolean writeWhenSpaceAllows(FreeSpaceManager.WaitingWriter writer, RepeatableWrite write)
      throws IOException {
    return disk.run(
        WaitLimit.AS_CONFIGURED,
        writer,
        () -> {
          try {
            return write.run();
          } catch (StorageException.OutOfSpace e) {
            throw new DiskFullException(e);
          }
        });
  }

  /// See [DiskSpaceWaiter#run]. The caller must hold no stripe.
  boolean repeatWhileDiskIsFull(FreeSpaceManager.WaitingWriter writer, RepeatableWrite write)
      throws IOException {
    return disk.run(WaitLimit.AS_CONFIGURED, writer, write);
  }

  /// Makes the writers that wait for space check whether they still may.
  void wakeWaitingWriters() {
    state.lock();
    try {
      state.signalChange();
    } finally {
      state.unlock();
    }
  }

  /// Returns the disk space of a reserved block that will not be mapped.
  void punchUnused(long dataBlock) throws IOException {
    if (disk.isEnabled() && options().punchesFreedBlocks()) {
      try {
        state.punch(dataBlock, dataBlock + 1);
      } catch (StorageException.OutOfSpace _) {
        // Punching can need space too. The block keeps its own until it is used.
      }
    }
  }

  private void commitToEndShortage() {
    boolean helps;
    state.lock();
    try {
      helps = commits.isStalled() || metadata().hasUnreleasedDataBlocks();
    } finally {
      state.unlock();
    }
    if (helps) {
      commits.commitWithoutWaiting();
    }
  }

  /// Writes a free block, because a file system's free space says nothing about quotas.
  private boolean hasDiskSpace() {
    try {
      if (commits.isStalled()) {
        return false;
      }
      writeTrialBlock();
      return true;
    } catch (IOException e) {
      // The pool's mode or its error log shows any other failure.
      return !(e instanceof StorageException.OutOfSpace);
    }
  }

  private void writeTrialBlock() throws IOException {
    var owner = metadata();
    long block =
        withAllocatorPaused(now -> {
          state.requireWritable();
          long free = state.runOrAbort(now::reserveDataBlock);
          if (free >= 0) {
            space.beginPunching();
          }
          return free;
        });
    if (block < 0) {
      return;
    }
    try (Closeable _ = () -> punchUnused(block)) {
      if (!options().reserveSpace()) {
        data.allocate(block * dataBlockBytes, dataBlockBytes);
      }
      data.write(block * dataBlockBytes, ThinDevice.zeroes(0, dataBlockBytes));
    } finally {
      state.lock();
      try {
        owner.cancelReservation(block);
        space.endPunching();
        state.signalChange();
      } finally {
        state.unlock();
      }
    }
  }

  /// Punches free blocks out of the data file until it occupies at most `allocatedBytes`, or none
  /// is left. Writes continue meanwhile. Does nothing on a block device.
  ///
  /// @throws IOException if the pool is not writable, or punching fails
  public void punchFreeBlocks(long allocatedBytes) throws IOException {
    long blocks = status().dataTotalBlocks();
    for (long begin = 0;
        begin < blocks
            && data.hostSpace().filter(it -> it.allocatedBytes() > allocatedBytes).isPresent();
        begin += PUNCH_STEP_BLOCKS) {
      punchFreeRange(begin, (int) Math.min(PUNCH_STEP_BLOCKS, blocks - begin));
    }
  }

  /// Reserves the blocks as a write does, so that neither a writer nor a commit refers to them.
  private void punchFreeRange(long begin, int count) throws IOException {
    var free = new BitSet(count);
    var owner =
        underMetadataLock(now -> {
          state.requireWritable();
          space.beginPunching();
          return now;
        });
    try {
      withAllocatorPaused(_ -> {
        state.requireWritable();
        for (int i = 0; i < count; i++) {
          free.set(i, owner.tryReserveDataBlock(begin + i));
        }
        return free;
      });
      for (int from = free.nextSetBit(0); from >= 0; ) {
        int to = free.nextClearBit(from);
        state.punch(begin + from, begin + to);
        from = free.nextSetBit(to);
      }
    } finally {
      state.lock();
      try {
        free.stream().forEach(i -> owner.cancelReservation(begin + i));
        space.endPunching();
        state.signalChange();
      } finally {
        state.unlock();
      }
    }
  }

  /// Returns when the discards and extensions of the data device that are in progress have
  /// finished, and no free block is assumed to be preallocated.
  public void awaitDataDevice() {
    allocator.release();
    space.awaitDataDevice();
  }

  // Devices

  /// Opens a thin device. A device may have several open handles, which share its size and origin.
  ///
  /// @param sizeBytes the device size, which the pool's metadata does not store
  /// @param externalOrigin the source for reads of unmapped blocks, or null for zeroes; owned by
  ///   the caller
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws StorageException.InvalidArgument if the size is negative or the origin is in this pool
  public ThinDevice openDevice(
      ThinDeviceId id, long sizeBytes, boolean readOnly, @Nullable BlockDevice externalOrigin)
      throws IOException {
    if (sizeBytes < 0) {
      throw new StorageException.InvalidArgument(
          "invalid thin device size of %d bytes: must not be negative".formatted(sizeBytes));
    }
    if (externalOrigin instanceof ThinDevice origin && origin.belongsTo(this)) {
      throw new StorageException.InvalidArgument(
          "thin device %s cannot be the external origin of %s: both are in the same pool; snapshot it instead"
              .formatted(origin.id(), id));
    }
    var window = stripes.acquire(id);
    state.lock();
    try {
      state.requireReadable();
      var device = metadata().pin(id);
      if (device.openCount == 1) {
        device.sizeBytes = sizeBytes;
        device.externalOrigin = externalOrigin;
        device.quotaBlocks = Long.MAX_VALUE;
        device.logPosition = state.log.position();
        commits.requireNextDataFlush(device);
      }
      return new ThinDevice(this, device, window, readOnly);
    } catch (IOException | RuntimeException | Error e) {
      window.release();
      throw e;
    } finally {
      state.unlock();
    }
  }

  void closeDevice(ThinDeviceState device) {
    boolean isLast;
    state.lock();
    try {
      metadata().unpin(device);
      isLast = device.openCount == 0;
      // A write through this handle may be waiting for space.
      state.signalChange();
    } finally {
      state.unlock();
    }
    if (isLast) {
      allocator.forget(device);
    }
  }

  /// Limits how many data blocks the open handles of a device may map.
  public void setQuota(ThinDeviceId id, long quotaBlocks) {
    changeSettings(id, device -> device.quotaBlocks = quotaBlocks);
  }

  /// Sets the size that the open handles of a device see.
  public void setSize(ThinDeviceId id, long sizeBytes) {
    changeSettings(id, device -> device.resize(sizeBytes));
  }

  /// Does nothing if the device is not open.
  void changeSettings(ThinDeviceId id, Consumer<ThinDeviceState> change) {
    state.lock();
    try {
      var device = metadata().pinned(id);
      if (device != null) {
        change.accept(device);
      }
    } finally {
      state.unlock();
    }
  }

  /// Whether a write must [wait][#throttleDirtyMetadata] before it maps a block.
  boolean hasTooMuchDirtyMetadata() {
    return commits.hasTooMuchDirtyMetadata();
  }

  /// Waits for a commit if too much metadata is dirty.
  void throttleDirtyMetadata(FreeSpaceManager.WaitingWriter writer) throws IOException {
    commits.throttleDirtyMetadata(writer);
  }

  /// Creates an empty thin device. Durable after the next commit.
  ///
  /// @throws StorageException.AlreadyExists if the id is in use
  public void createThin(ThinDeviceId id) throws IOException {
    change(now -> now.createThin(id));
  }

  /// Snapshots one device; see [#createSnapshots].
  ///
  /// @throws StorageException.NotFound if the origin does not exist
  /// @throws StorageException.AlreadyExists if the snapshot id is in use
  public void createSnapshot(ThinDeviceId snapshot, ThinDeviceId origin) throws IOException {
    createSnapshots(List.of(new SnapshotPair(snapshot, origin)));
  }

  /// The id of a snapshot to create, and its origin.
  public record SnapshotPair(ThinDeviceId snapshot, ThinDeviceId origin) {}

  /// Snapshots several devices atomically, in one transaction and one tick of the snapshot clock.
  /// I/O to the origins pauses for a few tree inserts per device. Durable after the next commit.
  ///
  /// @throws StorageException.NotFound if an origin does not exist
  /// @throws StorageException.AlreadyExists if a snapshot id is in use
  /// @throws IOException if the pool is not writable, is out of metadata space, or an I/O error
  ///   occurs
  public void createSnapshots(List<SnapshotPair> pairs) throws IOException {
    share(
        () -> stripes.lockDevices(pairs.stream().map(SnapshotPair::origin).toList()),
        now -> now.blocksForSnapshots(pairs),
        now -> now.createSnapshots(pairs));
  }

  /// Replaces the content of `target` with that of `source`, whether open or not. Durable after the
  /// next commit.
  ///
  /// @throws StorageException.NotFound if either device does not exist
  /// @throws IOException if the pool is not writable, is out of metadata space, or an I/O error
  ///   occurs
  public void rollBack(ThinDeviceId target, ThinDeviceId source) throws IOException {
    rollBack(target, source, null, _ -> {});
  }

  /// Like [#rollBack(ThinDeviceId, ThinDeviceId)], and atomically switches open handles to the size
  /// and external origin of the new content. Durable on return. If the commit fails, the content,
  /// size and origin are unchanged.
  ///
  /// @param displaced a new device that receives the old content of `target`, to be [deleted
  ///   incrementally][#deleteIncrementally]; null drops that content in the same update
  /// @throws StorageException.NotFound if either device does not exist
  /// @throws IOException if the pool is not writable, is out of metadata space, or an I/O error
  ///   occurs
  public void rollBack(
      ThinDeviceId target,
      ThinDeviceId source,
      @Nullable ThinDeviceId displaced,
      long sizeBytes,
      @Nullable BlockDevice externalOrigin)
      throws IOException {
    var before = new AtomicReference<ThinDeviceState.@Nullable Settings>();
    var after = new ThinDeviceState.Settings(sizeBytes, externalOrigin);
    rollBack(target, source, displaced, device -> before.set(device.swapSettings(after)));
    try {
      commitChange();
    } catch (IOException | RuntimeException e) {
      var settings = before.get();
      if (settings != null) {
        changeSettings(target, device -> device.swapSettings(settings));
      }
      throw e;
    }
  }

  private void rollBack(
      ThinDeviceId target,
      ThinDeviceId source,
      @Nullable ThinDeviceId displaced,
      Consumer<ThinDeviceState> whenOpen)
      throws IOException {
    share(
        () -> stripes.lockDevices(List.of(target, source)),
        now -> now.blocksToRollBack(target, displaced),
        now -> {
          now.rollBack(target, source, displaced);
          var device = now.pinned(target);
          if (device != null) {
            device.logPosition = state.log.append(null);
            whenOpen.accept(device);
          }
        });
  }

  /// Deletes a closed device, in time proportional to its exclusive blocks. Durable after the next
  /// commit. Also works in out-of-metadata-space mode.
  ///
  /// If the free metadata space is too small for a single update, the device is deleted
  /// [incrementally][#deleteIncrementally].
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws StorageException.Busy if it is open
  public void delete(ThinDeviceId id) throws IOException {
    try {
      commits.throttleDirtyMetadata();
      if (!tryDelete(id)) {
        commits.makeDurable();
        if (!tryDelete(id)) {
          deleteIncrementally(id, PoolProgressMonitor.NONE);
        }
      }
    } finally {
      deliverEvents();
    }
  }

  /// Returns false, with no effect, if there is not enough metadata space.
  private boolean tryDelete(ThinDeviceId id) throws IOException {
    state.lock();
    try {
      state.requireWritable();
      var metadata = metadata();
      metadata.requireClosed(id);
      if (!metadata.canAllocate(metadata.blocksToDelete(id))) {
        return false;
      }
      apply(now -> now.delete(id));
      return true;
    } finally {
      state.unlock();
    }
  }

  /// Like [#delete], but first unmaps the device's exclusive blocks in steps, so that other
  /// operations can interleave. After a crash, a cancellation or a lack of metadata space the
  /// device can still be deleted, but its content is lost. Returns false if canceled.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws StorageException.Busy if it is open
  /// @throws IOException if the pool is not writable, is out of metadata space, or an I/O error
  ///   occurs
  public boolean deleteIncrementally(ThinDeviceId id, PoolProgressMonitor progress)
      throws IOException {
    var device = underMetadataLock(now -> now.beginDeletion(id));
    try {
      if (!unmapExclusive(device, progress)) {
        return false;
      }
      commits.makeDurable();
      while (!tryDelete(device)) {
        unmapFirstBatch(device);
        commits.makeDurable();
      }
      return true;
    } finally {
      endDeletion(device);
      deliverEvents();
    }
  }

  /// Unmaps the device's unshared leaves, which leaves little work for the deletion. Returns false
  /// if canceled.
  private boolean unmapExclusive(ThinDeviceState device, PoolProgressMonitor progress)
      throws IOException {
    long end = underMetadataLock(now -> now.highestMapped(device)) + 1;
    for (long at = 0; ; ) {
      if (!progress.update(Math.min(at, end), end)) {
        return false;
      }
      long from = at;
      var own =
          underMetadataLock(now -> now.exclusiveBlocks(device, from, ThinDevice.UNMAP_STEP_BLOCKS));
      if (own.isEmpty()) {
        progress.update(end, end);
        return true;
      }
      for (at = own.begin(); at < own.end(); ) {
        at = unmap(device, at, own.end(), PoolMetadata::blocksForDeletionStep);
      }
    }
  }

  /// Checks the preconditions of [#deleteIncrementally].
  ///
  /// @throws StorageException.Busy if the device is open
  /// @throws StorageException.ReadOnly if the pool is read-only
  public void requireDeletable(ThinDeviceId id) throws IOException {
    state.lock();
    try {
      state.requireWritable();
      metadata().requireClosed(id);
    } finally {
      state.unlock();
    }
  }

  /// Unmaps the first mapped blocks of a device that is being deleted.
  private void unmapFirstBatch(ThinDeviceState device) throws IOException {
    long first = underMetadataLock(now -> now.lowestMapped(device));
    if (first < 0) {
      throw FreeSpaceManager.outOfMetadataSpace();
    }
    long end = first + ThinDevice.UNMAP_STEP_BLOCKS;
    for (long at = first; at < end; ) {
      at = unmap(device, at, end, PoolMetadata::blocksForDeletionStep);
    }
  }

  private boolean tryDelete(ThinDeviceState deleting) throws IOException {
    state.lock();
    try {
      requireNotLost(deleting);
      var metadata = metadata();
      if (!metadata.canAllocate(metadata.blocksToDelete(deleting.id))) {
        return false;
      }
      metadata.endDeletion(deleting);
      return tryDelete(deleting.id);
    } finally {
      state.unlock();
    }
  }

  private void endDeletion(ThinDeviceState deleting) {
    state.lock();
    try {
      metadata().endDeletion(deleting);
    } finally {
      state.unlock();
    }
  }

  /// Returns whether the device exists.
  ///
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public boolean exists(ThinDeviceId id) throws IOException {
    return underMetadataLock(now -> now.exists(id));
  }

  /// Returns all devices, sorted by id.
  ///
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public List<ThinDeviceDetails> devices() throws IOException {
    return underMetadataLock(now -> {
      var devices = new ArrayList<ThinDeviceDetails>(now.deviceCount());
      now.forEachDevice(devices::add);
      return devices;
    });
  }

  /// Returns false if the devices map exactly as many blocks as the pool uses, so that none is
  /// shared.
  public boolean mayShareBlocks() throws IOException {
    long usedBlocks = status().dataUsedBytes() / dataBlockBytes();
    return underMetadataLock(now -> now.countMappings(usedBlocks)) != usedBlocks;
  }

  /// Returns the details of a device.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public ThinDeviceDetails details(ThinDeviceId id) throws IOException {
    return underMetadataLock(now -> now.device(id).details());
  }

  /// Returns the time before which the kernel takes a device's committed mappings for shared.
  ///
  /// @throws IOException like [#details]
  public int storedSnapshotTime(ThinDeviceId id) throws IOException {
    return underMetadataLock(now -> now.device(id).storedDetails().snapshotTime());
  }

  /// Returns the highest mapped virtual block of a device, or -1 if none is mapped.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public long highestMappedBlock(ThinDeviceId id) throws IOException {
    return underMetadataLock(now -> now.highestMapped(now.device(id)));
  }

  /// Returns the next mappings of a device from `begin` on, as data blocks by virtual block. Unlike
  /// an open device, this needs no external origin.
  ///
  /// @throws IOException if the device does not exist, or the metadata is unreadable
  public NavigableMap<Long, Long> mappings(ThinDeviceId id, long begin, int limit)
      throws IOException {
    return underMetadataLock(now -> now.mappings(now.device(id), begin, limit));
  }

  /// Returns whether a device maps a virtual block to a data block.
  ///
  /// @throws IOException if the device does not exist, or the metadata is unreadable
  public boolean maps(ThinDeviceId id, long virtualBlock, long dataBlock) throws IOException {
    long mapping = underMetadataLock(now -> now.lookup(now.device(id), virtualBlock));
    return mapping != BlockMapping.HOLE && BlockMapping.dataBlock(mapping) == dataBlock;
  }

  /// The parameters of the kernel's `dmsetup status` line for a `thin` target: mapped sectors and
  /// the highest mapped sector.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  public String thinStatusLine(ThinDeviceId id) throws IOException {
    if (state.mode() == PoolMode.FAIL) {
      return PoolMode.FAIL.kernelName();
    }
    return underMetadataLock(now -> {
      var device = now.device(id);
      long sectors = now.dataBlockSectors();
      long highest = now.highestMapped(device);
      return "%d %s"
          .formatted(
              device.mappedBlocks * sectors,
              highest < 0 ? "-" : Long.toString((highest + 1) * sectors - 1));
    });
  }

  /// Computes a device's space usage. Scans its exclusive blocks in steps so that writes can
  /// continue.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws InterruptedIOException if `progress` cancels the scan
  public ThinDeviceUsage usage(ThinDeviceId id, PoolProgressMonitor progress) throws IOException {
    long exclusiveBytes = freedBytes(Set.of(id), progress);
    long mappedBytes = details(id).mappedBlocks() * dataBlockBytes;
    exclusiveBytes = Math.min(exclusiveBytes, mappedBytes);
    return new ThinDeviceUsage(mappedBytes, exclusiveBytes, mappedBytes - exclusiveBytes);
  }

  /// Computes the data space that deleting all of these devices would free. Scans in steps so that
  /// writes can continue; blocks that they unshare meanwhile may be missed.
  ///
  /// @throws StorageException.NotFound if a device does not exist
  /// @throws InterruptedIOException if `progress` cancels the scan
  public long freedBytes(Set<ThinDeviceId> ids, PoolProgressMonitor progress) throws IOException {
    long end = 0;
    for (var id : ids) {
      end = Math.max(end, highestMappedBlock(id) + 1);
    }
    long blocks = 0;
    for (long begin = 0; begin < end; begin += USAGE_STEP_BLOCKS) {
      var counter = new ExclusiveBlockCounter(ids.size(), begin, begin + USAGE_STEP_BLOCKS);
      for (var id : ids) {
        reportProgress(progress, begin, end, "counting the blocks of thin device " + id);
        underMetadataLock(now -> {
          now.countExclusive(now.device(id), counter);
          return counter;
        });
      }
      blocks += counter.count();
    }
    progress.update(end, end);
    return blocks * dataBlockBytes;
  }

  /// Reports progress and checks for cancellation.
  ///
  /// @throws InterruptedIOException if `progress` cancels the operation
  public static void reportProgress(
      PoolProgressMonitor progress, long done, long total, String operation)
      throws InterruptedIOException {
    if (!progress.update(done, total)) {
      throw new InterruptedIOException(operation + " was stopped after " + done + " of " + total);
    }
  }

  // Pool-wide operations

  /// Divides the data device into at most `parts` equal regions (the last may be shorter) and
  /// returns the used bytes of each, in order. Holds the lock for one region at a time.
  ///
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public List<Long> usedBytes(int parts) throws IOException {
    var found = new ArrayList<Long>(parts);
    long length = Math.ceilDiv(status().dataTotalBlocks(), parts);
    for (long begin = 0; ; begin += length) {
      state.lock();
      try {
        state.requireReadable();
        long end = Math.min(begin + length, metadata().dataBlocks());
        if (begin >= end || found.size() == parts) { // it may have grown meanwhile
          return found;
        }
        found.add(metadata().usedDataBlocks(begin, end) * dataBlockBytes);
      } finally {
        state.unlock();
      }
    }
  }

  /// Returns the number of used data blocks in `[begin, end)`.
  ///
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public long usedDataBlocks(long begin, long end) throws IOException {
    state.lock();
    try {
      state.requireReadable();
      return metadata().usedDataBlocks(begin, end);
    } finally {
      state.unlock();
    }
  }

  /// Returns the current status without committing.
  public PoolStatus status() {
    state.lock();
    try {
      var metadata = metadata();
      long held = metadata.heldRoot();
      return new PoolStatus(
          mode(),
          metadata.needsCheck(),
          metadata.transactionId(),
          dataBlockBytes,
          metadata.metadataBlocks() - metadata.freeMetadataBlocks(),
          metadata.metadataBlocks(),
          metadata.metadataLowWaterBlocks(),
          metadata.dataBlocks() - metadata.freeDataBlocks(),
          metadata.dataBlocks(),
          held == 0 ? null : held,
          options().discard(),
          space.errorIfNoSpace() || disk.hasTimedOut(),
          metadata.snapshotTime(),
          (long) BlockMapping.MAX_TIME - metadata.snapshotTime(),
          metadata.deviceCount());
    } finally {
      state.unlock();
    }
  }

  /// Returns the current mode without blocking. A full disk counts as a lack of data space.
  public PoolMode mode() {
    var mode = state.mode();
    return mode == PoolMode.WRITE && disk.isFull() ? PoolMode.OUT_OF_DATA_SPACE : mode;
  }

  /// Returns the needs-check flag without blocking.
  public boolean needsCheck() {
    return metadata().needsCheck();
  }

  /// Estimates the metadata bytes that the next commit will write, without blocking.
  public long uncommittedMetadataBytes() {
    return (long) metadata().dirtyBlockCount() * Superblock.BLOCK_BYTES;
  }

  /// Commits, as the kernel does, and returns the kernel's status line.
  public String statusLine() throws IOException {
    if (!disk.isFull()
        && (state.mode() == PoolMode.WRITE || state.mode() == PoolMode.OUT_OF_DATA_SPACE)) {
      commit();
    }
    return status().kernelLine();
  }

  /// Returns the current options.
  public PoolOptions options() {
    return state.options();
  }

  /// Updates the options. The read-only flag and the cache size keep the values that the pool was
  /// opened with.
  public void setOptions(PoolOptions requested) {
    state.lock();
    try {
      var period = state.options().commitPeriod();
      state.setOptions(requested);
      if (!requested.commitPeriod().equals(period)) {
        commits.onPeriodChanged();
      }
      space.checkLowWater();
      state.signalChange();
    } finally {
      state.unlock();
      deliverEvents();
    }
  }

  /// Adds an event listener. It is called on a thread that raised events, with no locks held.
  public void addListener(Consumer<PoolEvent> listener) {
    state.events.addListener(listener);
  }

  /// Sets the listener that receives the data block and the virtual block of each failed I/O. It
  /// must not call the pool.
  public void setFailedBlockListener(BiConsumer<Long, Long> listener) {
    failedBlockListener = listener;
  }

  /// Returns the devices whose external origins have stopped answering, without blocking.
  public Set<ThinDeviceId> devicesWithHungOrigin() {
    return origins.stalled();
  }

  /// Returns when the reads and writes that are in progress have finished.
  public void awaitIo() {
    stripes.lockAll().close();
  }

  /// Compares and sets the volume manager's transaction id. Durable after the next commit.
  ///
  /// @throws StorageException.InvalidArgument if the id is not `current`
  public void setTransactionId(long current, long next) throws IOException {
    change(now -> now.setTransactionId(current, next));
  }

  /// Creates a metadata snapshot for tools that read a live pool. Durable after the next commit.
  ///
  /// @throws StorageException.Busy if the pool already has one
  public void reserveMetadataSnapshot() throws IOException {
    share(stripes::lockAll, PoolMetadata::blocksForUpdate, PoolMetadata::reserveMetadataSnapshot);
  }

  /// Releases the metadata snapshot and frees its exclusive blocks. Durable after the next commit.
  ///
  /// @throws StorageException.NotFound if the pool has none
  public void releaseMetadataSnapshot() throws IOException {
    change(
        this::pauseNothing,
        PoolMetadata::blocksToReleaseMetadataSnapshot,
        PoolMetadata::releaseMetadataSnapshot);
  }

  /// Extends the data device to `newBytes`, rounded down to whole blocks, and resumes queued
  /// writes. Durable on return.
  ///
  /// @throws StorageException.InvalidArgument if the data would shrink
  /// @throws IOException if the pool is not writable, is out of metadata space, or an I/O error
  ///   occurs
  public void extendData(long newBytes) throws IOException {
    space.beginExtension();
    try {
      growData(newBytes);
    } finally {
      space.endExtension();
      deliverEvents();
    }
    commit();
  }

  /// Extends the device first, without blocking other threads, and then the space map. A power
  /// failure in between only leaves the device larger than needed. Called with no locks held, by
  /// one thread at a time.
  private void growData(long newBytes) throws IOException {
    long before = status().dataTotalBytes();
    retryWithCommits(commitsLeft -> canExtendData(newBytes, commitsLeft));
    long alignedBytes = newBytes / dataBlockBytes * dataBlockBytes;
    if (options().reserveSpace()) {
      PoolDisk.requireSpaceToReserve(data, alignedBytes);
    }
    if (data.sizeBytes() < alignedBytes) {
      data.extend(alignedBytes);
    }
    if (options().reserveSpace()) {
      reserveExtension(before, alignedBytes - before);
    }
    retryWithCommits(commitsLeft -> tryExtendData(newBytes, commitsLeft));
  }

  /// Preallocates all or nothing of a range beyond the pool's last block.
  private void reserveExtension(long offset, long lengthBytes) throws IOException {
    try {
      data.allocate(offset, lengthBytes);
    } catch (IOException failure) {
      try (Closeable _ = () -> data.discard(offset, lengthBytes)) {
        throw failure;
      }
    }
  }

  /// Returns false if a commit may free the missing metadata space.
  private boolean canExtendData(long newBytes, int commitsLeft) throws IOException {
    long blocks = newBytes / dataBlockBytes;
    state.lock();
    try {
      state.requireWritable();
      long before = metadata().dataBlocks();
      if (blocks < before) {
        throw new StorageException.InvalidArgument(
            "cannot shrink the pool's data from %d to %d bytes; specify a larger size"
                .formatted(before * dataBlockBytes, newBytes));
      }
      return blocks == before
          || hasMetadataSpace(now -> now.blocksToExtendData(blocks), commitsLeft);
    } finally {
      state.unlock();
    }
  }

  /// Returns false, with no effect, if a commit may free the missing metadata space.
  private boolean tryExtendData(long newBytes, int commitsLeft) throws IOException {
    long blocks = newBytes / dataBlockBytes;
    state.lock();
    try {
      if (!canExtendData(newBytes, commitsLeft)) {
        return false;
      }
      long before = metadata().dataBlocks();
      if (blocks > before) {
        apply(now -> now.extendData(blocks));
        state.events.add(new PoolEvent.DataExtended(before, blocks));
        space.checkLowWater();
      }
      space.onDataExtended();
      return true;
    } finally {
      state.unlock();
    }
  }

  /// Extends the metadata device to `newBytes`, rounded down to whole metadata blocks and capped at
  /// the format's limit. Durable on return.
  ///
  /// @throws StorageException.InvalidArgument if the metadata would shrink
  /// @throws IOException if the pool is not writable or an I/O error occurs
  public void extendMetadata(long newBytes) throws IOException {
    space.beginExtension();
    try {
      growMetadata(newBytes);
    } finally {
      space.endExtension();
      deliverEvents();
    }
    commit();
  }

  /// Like [#growData], but preallocates the device, so that a full host disk cannot fail a commit.
  private void growMetadata(long newBytes) throws IOException {
    state.requireWritable();
    long blocks = Math.min(newBytes / Superblock.BLOCK_BYTES, TransactionManager.MAX_BLOCKS);
    long target = blocks * Superblock.BLOCK_BYTES;
    var device = state.metadataDevice;
    long before = device.sizeBytes();
    try (Closeable _ = state.log::endMetadataWrite) {
      state.log.beginMetadataWrite();
      if (target > before) {
        device.extend(target);
        device.writeZeroes(before, target - before, WriteZeroesMode.KEEP_ALLOCATED);
      }
      // All of it: an earlier attempt may have extended the device and then run out of space.
      device.allocate(0, Math.max(0, target));
    }
    extendMetadataTo(blocks, newBytes);
  }

  private void extendMetadataTo(long blocks, long newBytes) throws IOException {
    state.lock();
    try {
      state.requireWritable();
      long from = metadata().metadataBlocks();
      if (blocks < from) {
        throw new StorageException.InvalidArgument(
            "cannot shrink the pool's metadata from %d to %d bytes; specify a larger size"
                .formatted(from * Superblock.BLOCK_BYTES, newBytes));
      }
      if (blocks > from) {

        apply(now -> now.extendMetadata(blocks));
        state.events.add(new PoolEvent.MetadataExtended(from, blocks));
      }
      space.onMetadataExtended();
    } finally {
      state.unlock();
    }
  }

  /// Executes a dm-thin pool message and commits.
  ///
  /// @throws StorageException.InvalidArgument if the message is unknown or has invalid arguments
  public void message(String message) throws IOException {
    ThinPoolMessage.parse(message).applyTo(this);
    commitChange();
  }

  // Metadata updates

  /// An update that runs under the metadata lock.
  @FunctionalInterface
  interface MetadataUpdate {
    void apply(PoolMetadata metadata) throws IOException;
  }

  /// A query that runs under the metadata lock.
  @FunctionalInterface
  private interface MetadataQuery<T> {
    T execute(PoolMetadata metadata) throws IOException;
  }

  private <T> T underMetadataLock(MetadataQuery<T> query) throws IOException {
    state.lock();
    try {
      state.requireReadable();
      return query.execute(metadata());
    } finally {
      state.unlock();
    }
  }

  /// Runs a query that reserves data blocks.
  private <T> T withAllocatorPaused(MetadataQuery<T> query) throws IOException {
    try (var _ = allocator.pause()) {
      return underMetadataLock(query);
    }
  }

  /// The worst-case metadata blocks that an update needs, including its commit.
  @FunctionalInterface
  private interface SpaceEstimate {
    long blocks(PoolMetadata metadata) throws IOException;
  }

  /// The worst-case metadata blocks for one step of a divisible update.
  @FunctionalInterface
  private interface StepSpaceEstimate {
    long blocks(PoolMetadata metadata, long virtualBlocks);
  }

  private void change(MetadataUpdate change) throws IOException {
    change(this::pauseNothing, PoolMetadata::blocksForUpdate, change);
  }

  private StripedBlockLocks.WriteGuard pauseNothing() {
    return stripes.lockDevices(List.of());
  }

  /// Like [#change], for an update after which the devices share blocks. Their checksums become
  /// durable with it.
  private void share(
      Supplier<StripedBlockLocks.WriteGuard> pause, SpaceEstimate estimate, MetadataUpdate change)
      throws IOException {
    state.requireChangeable();
    checksums.settle(); // most of the work, so that other flushes do not wait for it in the commit
    change(
        pause,
        estimate,
        now -> {
          change.apply(now);
          commits.onSharing();
        });
  }

  /// Applies an update that is not part of a write, with some I/O paused. As in the kernel, a pool
  /// that is out of metadata space, read-only or failed rejects it.
  private void change(
      Supplier<StripedBlockLocks.WriteGuard> pause, SpaceEstimate estimate, MetadataUpdate change)
      throws IOException {
    space.extendMetadataIfLow();
    state.requireChangeable();
    commits.throttleDirtyMetadata();
    try (var _ = pause.get()) {
      retryWithCommits(commitsLeft -> tryChange(estimate, change, commitsLeft));
    } finally {
      deliverEvents();
    }
  }

  /// An operation that returns false, with no effect, if a commit may free the metadata space that
  /// it needs.
  @FunctionalInterface
  private interface Attempt {
    boolean tryOnce(int commitsLeft) throws IOException;
  }

  private void retryWithCommits(Attempt attempt) throws IOException {
    for (int commitsLeft = FreeSpaceManager.MAX_COMMIT_ATTEMPTS;
        !attempt.tryOnce(commitsLeft);
        commitsLeft--) {
      commits.makeDurable();
    }
  }

  /// Returns false, with no effect, if a commit may free the missing metadata space.
  private boolean tryChange(SpaceEstimate estimate, MetadataUpdate change, int commitsLeft)
      throws IOException {
    state.lock();
    try {
      state.requireChangeable();
      if (!hasMetadataSpace(estimate, commitsLeft)) {
        return false;
      }
      apply(change);
      return true;
    } finally {
      state.unlock();
    }
  }

  /// Returns true if enough metadata space is free, and false if a commit may free it. Requires the
  /// metadata lock.
  ///
  /// @param commitsLeft the remaining commit attempts; other threads may consume the freed space
  /// @throws StorageException.OutOfSpace if a commit cannot help
  private boolean hasMetadataSpace(SpaceEstimate estimate, int commitsLeft) throws IOException {
    var metadata = state.metadata();
    if (metadata.canAllocate(estimate.blocks(metadata))) {
      return true;
    }
    if (commitsLeft > 0 && metadata.hasUnreleasedBlocks()) {
      return false;
    }
    requireMetadataSpace(estimate);
    return true;
  }

  private void requireMetadataSpace(SpaceEstimate estimate) throws IOException {
    var metadata = state.metadata();
    if (!metadata.canAllocate(estimate.blocks(metadata))) {
      space.checkLowWater();
      if (metadata.isFull()) {
        state.setMode(PoolMode.OUT_OF_METADATA_SPACE, "no metadata block is free");
      }
      throw FreeSpaceManager.outOfMetadataSpace();
    }
  }

  /// Applies an update that only a commit can preserve.
  private void apply(MetadataUpdate change) throws IOException {
    update(change);
    commits.requireForFlushes(state.log.append(null));
  }

  /// The record comes first: another request may rely on the update as soon as it is visible.
  private void applyLogged(ThinDeviceState device, MappingLogRecord record, MetadataUpdate change)
      throws IOException {
    update(now -> {
      device.logPosition = state.log.append(record);
      change.apply(now);
    });
  }

  private void update(MetadataUpdate change) throws IOException {
    if (state.isBroken()) {
      throw state.readOnlyError();
    }
    state.runOrAbort(() -> {
      change.apply(state.metadata());
      return null;
    });
    commits.schedule();
  }

  /// Makes all earlier data and metadata changes durable. Concurrent callers share one commit.
  ///
  /// @throws IOException if the pool is closed, or this or an earlier commit failed
  public void commit() throws IOException {
    commits.commit();
  }

  /// Makes the completed data writes durable, and no mappings.
  ///
  /// @throws IOException if this or an earlier flush or commit failed
  public void flushData() throws IOException {
    state.requireReadable();
    commits.markDataDirty();
    commits.flushData();
    state.requireCommitted();
  }

  /// See [PoolMetadata#nextRollbackTime].
  public int nextRollbackTime() throws IOException {
    return underMetadataLock(PoolMetadata::nextRollbackTime);
  }

  /// Returns the rules for the checksums of the pool's blocks.
  public ChecksumCoordinator checksums() {
    return checksums;
  }

  /// Returns the [stamp][Superblock#checksumStamp] of the checksums that describe this pool.
  public long checksumStamp() throws IOException {
    return underMetadataLock(PoolMetadata::checksumStamp);
  }

  /// Commits a stamp. It takes no stripes, so it can run [during a close][#close(Runnable)].
  ///
  /// @param devices the writable ones that have mappings from before the first stamp; see
  ///   [PoolMetadata#guard]
  public void commitChecksumStamp(long stamp, List<ThinDeviceId> devices) throws IOException {
    changeUnpaused(now -> now.setChecksumStamp(stamp));
    for (var id : devices) {
      changeUnpaused(now -> now.guard(id));
    }
    commits.makeDurable();
  }

  private void changeUnpaused(MetadataUpdate change) throws IOException {
    retryWithCommits(commitsLeft -> {
      state.lock();
      try {
        state.requireWritable();
        if (!hasMetadataSpace(PoolMetadata::blocksForUpdate, commitsLeft)) {
          return false;
        }
        apply(change);
        return true;
      } finally {
        state.unlock();
      }
    });
  }

  /// Commits a change of the set of devices. On a full disk it waits without a timeout, because the
  /// change cannot be taken back.
  ///
  /// @throws IOException if the commit fails or the pool is stopped; the next open shows whether
  ///   the change took effect
  public void commitChange() throws IOException {
    commits.commitChange();
  }

  /// Starts to log mappings in an unused file, so that [ThinDevice#surviveRestarts] needs no
  /// commits. The caller closes the file after [#stopLog] or [#close].
  ///
  /// @throws IOException if the pool is read-only, or the file is unsuitable or cannot be written
  public void startLog(MappingLogStore store) throws IOException {
    state.commitLock.lock();
    try {
      state.requireWritable();
      state.log.start(store, state.metadataDevice);
    } finally {
      state.commitLock.unlock();
    }
  }

  /// Commits and stops logging. I/O pauses for a second, short commit.
  ///
  /// @throws IOException if the log stays pending, because completed writes may be lost
  public void stopLog() throws IOException {
    commits.makeDurable();
    try (var _ = stripes.lockAll()) {
      commits.makeDurable();
      state.log.stop();
    }
  }

  boolean isLogging() {
    return state.log.isStarted();
  }

  /// Makes the changes of a device's mappings survive this process.
  void preserveMappings(ThinDeviceState device, FreeSpaceManager.WaitingWriter writer)
      throws IOException {
    if (!writeWhenSpaceAllows(writer, () -> state.log.write(device.logPosition))) {
      commits.commit(writer);
    }
  }

  /// Runs `action` before the first commit writes any metadata. It must not call the pool or wait
  /// for a thread that does.
  public void beforeFirstCommit(Runnable action) {
    commits.beforeFirstCommit(action);
  }

  /// Returns the shutdown record of a cleanly closed pool.
  public PoolShutdownRecord shutdownRecord() throws IOException {
    return metadata().shutdownRecord(state.metadataDevice);
  }

  /// Waits for in-flight I/O, commits and stops using the devices, which the caller must close.
  /// Handles that are still open fail afterwards.
  @Override
  public void close() throws IOException {
    close(() -> {});
  }

  /// Like [#close()], and runs `last` when all writes are durable and no other can begin.
  public void close(Runnable last) throws IOException {
    failWaitingWrites();
    try (var _ = stripes.lockAll()) {
      if (state.isClosed()) {
        return;
      }
      try {
        allocator.release();
        if (state.mode() != PoolMode.FAIL) {
          commits.makeDurable();
          last.run();
          state.log.stop();
        }
      } finally {
        state.close();
        space.awaitDataDevice();
      }
    } finally {
      deliverEvents();
    }
  }
}
