package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.thin.DiskSpaceWaiter.DiskFullException;
import io.lumeo.thin.DiskSpaceWaiter.WaitLimit;
import io.lumeo.thin.blocks.BlockBufferPool;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.disk.IoScheduler;
import io.lumeo.thin.log.MappingLogStore;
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
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A thin pool in the kernel's dm-thin format: a metadata device, and a data device from which thin
/// devices allocate.
///
/// Devices are identified by number, as in the kernel; [io.lumeo.thin.volume.ThinVolumeManager]
/// adds names and sizes. [PoolState] holds the metadata and mode, [MetadataUpdater] changes it,
/// [CommitCoordinator] commits transactions, and [FreeSpaceManager] handles waiting for space.
/// Thread-safe.
///
/// **Lock order:** stripe lock ([StripedBlockLocks]), [DataBlockAllocator] or commit lock, metadata
/// lock, device lock ([ThinDeviceState#tree]).
public final class ThinPool implements Closeable {
  /// The number of virtual blocks scanned per lock acquisition when computing usage.
  private static final long USAGE_STEP_BLOCKS = 1 << 16;

  final StripedBlockLocks stripes;
  final OriginReader origins;
  final BlockBufferPool buffers;
  final BlockGeometry grid;
  final DataBlockAllocator allocator;
  final MetadataUpdater updates;
  final FreeBlockPuncher puncher;

  /// Null for a [BlockInitializingDevice], which has its own flow control.
  private final @Nullable IoScheduler scheduler;

  private final Executor executor;

  private final PoolState state;
  private final FreeSpaceManager space;
  private final DiskSpaceWaiter disk;
  private final CommitCoordinator commits;
  private final ChecksumCoordinator checksums;
  private final ThinDeviceDeleter deleter;
  private final PoolExtender extender;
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
    this.updates = new MetadataUpdater(state, space, commits, checksums, stripes);
    this.puncher = new FreeBlockPuncher(state, space, disk, allocator, updates);
    this.deleter = new ThinDeviceDeleter(state, commits, updates);
    this.extender = new PoolExtender(state, space, commits, updates);
  }

  private void growData(long newBytes) throws IOException {
    extender.growData(newBytes);
  }

  private void growMetadata(long newBytes) throws IOException {
    extender.growMetadata(newBytes);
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
      puncher.writeTrialBlock();
      return true;
    } catch (IOException e) {
      // The pool's mode or its error log shows any other failure.
      return !(e instanceof StorageException.OutOfSpace);
    }
  }

  /// Punches free blocks out of the data file until it occupies at most `allocatedBytes`, or none
  /// is left. Writes continue meanwhile. Does nothing on a block device.
  ///
  /// @throws IOException if the pool is not writable, or punching fails
  public void punchFreeBlocks(long allocatedBytes) throws IOException {
    puncher.punchFreeBlocks(allocatedBytes);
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
    updates.change(now -> now.createThin(id));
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
    updates.share(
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
    updates.share(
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
    deleter.delete(id);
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
    return deleter.deleteIncrementally(id, progress);
  }

  /// Checks the preconditions of [#deleteIncrementally].
  ///
  /// @throws StorageException.Busy if the device is open
  /// @throws StorageException.ReadOnly if the pool is read-only
  public void requireDeletable(ThinDeviceId id) throws IOException {
    deleter.requireDeletable(id);
  }

  /// Returns whether the device exists.
  ///
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public boolean exists(ThinDeviceId id) throws IOException {
    return updates.underMetadataLock(now -> now.exists(id));
  }

  /// Returns all devices, sorted by id.
  ///
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public List<ThinDeviceDetails> devices() throws IOException {
    return updates.underMetadataLock(now -> {
      var devices = new ArrayList<ThinDeviceDetails>(now.deviceCount());
      now.forEachDevice(devices::add);
      return devices;
    });
  }

  /// Returns false if the devices map exactly as many blocks as the pool uses, so that none is
  /// shared.
  public boolean mayShareBlocks() throws IOException {
    long usedBlocks = status().dataUsedBytes() / dataBlockBytes();
    return updates.underMetadataLock(now -> now.countMappings(usedBlocks)) != usedBlocks;
  }

  /// Returns the details of a device.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public ThinDeviceDetails details(ThinDeviceId id) throws IOException {
    return updates.underMetadataLock(now -> now.device(id).details());
  }

  /// Returns the time before which the kernel takes a device's committed mappings for shared.
  ///
  /// @throws IOException like [#details]
  public int storedSnapshotTime(ThinDeviceId id) throws IOException {
    return updates.underMetadataLock(now -> now.device(id).storedDetails().snapshotTime());
  }

  /// Returns the highest mapped virtual block of a device, or -1 if none is mapped.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws IOException if the pool is closed or has failed, or its metadata cannot be read
  public long highestMappedBlock(ThinDeviceId id) throws IOException {
    return updates.underMetadataLock(now -> now.highestMapped(now.device(id)));
  }

  /// Returns the next mappings of a device from `begin` on, as data blocks by virtual block. Unlike
  /// an open device, this needs no external origin.
  ///
  /// @throws IOException if the device does not exist, or the metadata is unreadable
  public NavigableMap<Long, Long> mappings(ThinDeviceId id, long begin, int limit)
      throws IOException {
    return updates.underMetadataLock(now -> now.mappings(now.device(id), begin, limit));
  }

  /// Returns whether a device maps a virtual block to a data block.
  ///
  /// @throws IOException if the device does not exist, or the metadata is unreadable
  public boolean maps(ThinDeviceId id, long virtualBlock, long dataBlock) throws IOException {
    long mapping = updates.underMetadataLock(now -> now.lookup(now.device(id), virtualBlock));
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
    return updates.underMetadataLock(now -> {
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
        updates.underMetadataLock(now -> {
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
    updates.change(now -> now.setTransactionId(current, next));
  }

  /// Creates a metadata snapshot for tools that read a live pool. Durable after the next commit.
  ///
  /// @throws StorageException.Busy if the pool already has one
  public void reserveMetadataSnapshot() throws IOException {
    updates.share(
        stripes::lockAll, PoolMetadata::blocksForUpdate, PoolMetadata::reserveMetadataSnapshot);
  }

  /// Releases the metadata snapshot and frees its exclusive blocks. Durable after the next commit.
  ///
  /// @throws StorageException.NotFound if the pool has none
  public void releaseMetadataSnapshot() throws IOException {
    updates.change(
        updates::pauseNothing,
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
    extender.extendData(newBytes);
  }

  /// Extends the metadata device to `newBytes`, rounded down to whole metadata blocks and capped at
  /// the format's limit. Durable on return.
  ///
  /// @throws StorageException.InvalidArgument if the metadata would shrink
  /// @throws IOException if the pool is not writable or an I/O error occurs
  public void extendMetadata(long newBytes) throws IOException {
    extender.extendMetadata(newBytes);
  }

  /// Executes a dm-thin pool message and commits.
  ///
  /// @throws StorageException.InvalidArgument if the message is unknown or has invalid arguments
  public void message(String message) throws IOException {
    ThinPoolMessage.parse(message).applyTo(this);
    commitChange();
  }

  // Commits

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
    return updates.underMetadataLock(PoolMetadata::nextRollbackTime);
  }

  /// Returns the rules for the checksums of the pool's blocks.
  public ChecksumCoordinator checksums() {
    return checksums;
  }

  /// Returns the [stamp][Superblock#checksumStamp] of the checksums that describe this pool.
  public long checksumStamp() throws IOException {
    return updates.underMetadataLock(PoolMetadata::checksumStamp);
  }

  /// Commits a stamp. It takes no stripes, so it can run [during a close][#close(Runnable)].
  ///
  /// @param devices the writable ones that have mappings from before the first stamp; see
  ///   [PoolMetadata#guard]
  public void commitChecksumStamp(long stamp, List<ThinDeviceId> devices) throws IOException {
    updates.changeUnpaused(now -> now.setChecksumStamp(stamp));
    for (var id : devices) {
      updates.changeUnpaused(now -> now.guard(id));
    }
    commits.makeDurable();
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
