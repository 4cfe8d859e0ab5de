package io.lumeo.thin.metadata;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BTreeDiffVisitor;
import io.lumeo.persistentdata.BTreeValueType;
import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.FreedBlockSet;
import io.lumeo.persistentdata.KeyRange;
import io.lumeo.persistentdata.MetadataBlockChecksum;
import io.lumeo.persistentdata.MetadataBlockKind;
import io.lumeo.persistentdata.SealedTransaction;
import io.lumeo.persistentdata.SpaceMapRoot;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.PoolShutdownRecord;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// A pool's metadata: its trees and space maps, and the operations on them. Corresponds to the
/// kernel's `dm-thin-metadata.c`.
///
/// **Thread safety.** The caller holds the pool's metadata lock for every method except the lookups
/// ([#lookup], [#isShared]), which take no pool lock and validate against the device's lock.
///
/// **Failures.** [StorageException.NotFound], [StorageException.AlreadyExists],
/// [StorageException.InvalidArgument], [StorageException.Busy] and [StorageException.Unsupported]
/// are thrown before anything is modified. Any other exception from a mutating method leaves the
/// running transaction inconsistent: the caller must abort it by discarding this object and
/// reopening the last commit.
///
/// **Roots.** A modified device's root is kept in [ThinDeviceState], and the top-level tree is
/// updated when the transaction is sealed. This is safe because the first modification in a
/// transaction unshares the device's path in the top-level tree ([#markChanged]), so the stale root
/// cannot gain a reference.
public final class PoolMetadata {
  /// The minimum metadata size in blocks: enough for the trees, the space maps and one commit.
  public static final long MIN_BLOCKS = 64;

  /// The maximum size of the metadata reserve in blocks, as in the kernel.
  private static final long MAX_RESERVE_BLOCKS = 4096;

  private static final long MAX_LOW_WATER_BLOCKS = 1024;

  private final TransactionManager transaction;
  private final DiskSpaceMap dataMap;
  private final BTree mappings;
  private final BTree topLevel;
  private final BTree details;

  private final int dataBlockSectors;
  private final long formattedBlocks;
  private long topLevelRoot;
  private long detailsRoot;
  private int snapshotTime;
  private long transactionId;

  /// Also read without the metadata lock.
  private volatile long checksumStamp;

  /// The latest time that a [#guard] has stored. The superblock's clock must not be earlier.
  private int guardTime;

  /// Also read without the metadata lock.
  private volatile long heldRoot;

  /// Also read without the metadata lock.
  private volatile boolean needsCheck;

  /// Whether the disk may hold the previous commit instead of this one.
  private boolean durabilityUnknown;

  private int deviceCount;

  private boolean changed;
  private final Map<ThinDeviceId, ThinDeviceState> states = new HashMap<>();
  private final List<ThinDeviceState> changedDevices = new ArrayList<>();

  private PoolMetadata(
      TransactionManager transaction,
      DiskSpaceMap dataMap,
      int dataBlockSectors,
      long formattedBlocks) {
    this.transaction = transaction;
    this.dataMap = dataMap;
    this.dataBlockSectors = dataBlockSectors;
    this.formattedBlocks = formattedBlocks;
    this.mappings = new BTree(transaction, new MappingValueType(dataMap));
    this.topLevel = new BTree(transaction, new SubtreeValueType(transaction, mappings));
    this.details = new BTree(transaction, BTreeValueType.plain(DeviceDetailsLayout.BYTES));
  }

  /// Writes and commits the metadata of an empty pool, overwriting `device`.
  ///
  /// @throws StorageException.InvalidArgument if the device has fewer than [#MIN_BLOCKS] blocks
  /// @throws StorageException.OutOfSpace if it is too small to track `dataBlocks`
  public static void format(BlockDevice device, int dataBlockSectors, long dataBlocks)
      throws IOException {
    long blocks = usableBlocks(device);
    if (blocks < MIN_BLOCKS) {
      throw new StorageException.InvalidArgument(
          "a metadata device of %d bytes is too small; the minimum is %d bytes"
              .formatted(device.sizeBytes(), MIN_BLOCKS * Superblock.BLOCK_BYTES));
    }
    var transaction = TransactionManager.create(device, blocks, 1 << 20);
    var dataMap = DiskSpaceMap.create(transaction, dataBlocks);
    var metadata = new PoolMetadata(transaction, dataMap, dataBlockSectors, blocks);
    metadata.topLevelRoot = metadata.topLevel.createEmpty();
    metadata.detailsRoot = metadata.details.createEmpty();
    metadata.seal().write();
  }

  /// Loads the last commit.
  ///
  /// @param writable whether the metadata will be modified
  /// @throws StorageException.Damaged if the metadata is damaged or truncated
  /// @throws StorageException.Unsupported if its version or features are unknown
  public static PoolMetadata open(BlockDevice device, long cacheBytes, boolean writable)
      throws IOException {
    var superblock = readSuperblock(device, writable);
    long blocks = superblock.metadataMap().blockCount();
    if (blocks > usableBlocks(device)) {
      throw new StorageException.Damaged(
          ("the metadata device is truncated: it has %d blocks but the pool needs %d;"
                  + " restore it from a backup")
              .formatted(usableBlocks(device), blocks));
    }
    var metadata = openSpaceMaps(device, superblock, cacheBytes);
    metadata.topLevelRoot = superblock.mappingRoot();
    metadata.detailsRoot = superblock.detailsRoot();
    metadata.snapshotTime = superblock.snapshotTime();
    metadata.transactionId = superblock.transactionId();
    metadata.heldRoot = superblock.heldRoot();
    metadata.checksumStamp = superblock.checksumStamp();
    metadata.needsCheck = superblock.needsCheck();
    metadata.deviceCount = metadata.countDevices();
    return metadata;
  }

  /// Opens the space maps. Without them a pool cannot be opened even read-only, but its trees can
  /// still be checked and repaired.
  private static PoolMetadata openSpaceMaps(
      BlockDevice device, Superblock superblock, long cacheBytes) throws IOException {
    try {
      var transaction = TransactionManager.open(device, superblock.metadataMap(), cacheBytes);
      var dataMap = DiskSpaceMap.open(transaction, superblock.dataMap());
      return new PoolMetadata(
          transaction, dataMap, superblock.dataBlockSectors(), superblock.metadataBlocks());
    } catch (StorageException.Damaged e) {
      throw new StorageException.Damaged(
          "%s (run '%s' to list the damage, and '%s' to repair it)"
              .formatted(
                  e.getMessage(),
                  RemedyAction.CHECK_POOL.of().command(),
                  RemedyAction.REPAIR_POOL.of().command()),
          e);
    }
  }

  /// Reads and validates the superblock.
  ///
  /// @throws StorageException.Damaged if the device has no valid superblock
  /// @throws StorageException.Unsupported if its version or features are unknown
  public static Superblock readSuperblock(BlockDevice device, boolean writable) throws IOException {
    if (device.sizeBytes() < Superblock.BLOCK_BYTES) {
      throw new StorageException.Damaged(
          ("the metadata device (%d bytes) is too small for a superblock; specify the"
                  + " pool's metadata file or device")
              .formatted(device.sizeBytes()));
    }
    var block = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
    device.read(0, block);
    return Superblock.read(block, 0, writable);
  }

  /// The blocks of `device` the format can address.
  public static long usableBlocks(BlockDevice device) {
    return Math.min(device.sizeBytes() / Superblock.BLOCK_BYTES, TransactionManager.MAX_BLOCKS);
  }

  /// The largest metadata device the format can address, in bytes.
  public static long maxBytes() {
    return TransactionManager.MAX_BLOCKS * Superblock.BLOCK_BYTES;
  }

  /// Returns whether the first block has any non-zero byte.
  public static boolean isFormatted(BlockDevice device) throws IOException {
    var block = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
    if (device.sizeBytes() >= block.byteSize()) {
      device.read(0, block);
    }
    return !Superblock.isZeroed(block);
  }

  /// Clears the needs-check flag and rebuilds the space map hints.
  public static void clearNeedsCheck(BlockDevice device) throws IOException {
    var metadata = open(device, 1 << 20, true);
    metadata.dataMap.rebuildHints();
    metadata.setNeedsCheck(false);
    metadata.seal().write();
  }

  private int countDevices() throws IOException {
    int[] count = {0};
    details.forEach(
        detailsRoot,
        0,
        ThinDeviceId.MAX + 1L,
        (key, node, offset) -> {
          count[0]++;
          return true;
        });
    return count[0];
  }

  // Queries

  public int dataBlockSectors() {
    return dataBlockSectors;
  }

  public int deviceCount() {
    return deviceCount;
  }

  public int snapshotTime() {
    return snapshotTime;
  }

  public long transactionId() {
    return transactionId;
  }

  public long heldRoot() {
    return heldRoot;
  }

  public long checksumStamp() {
    return checksumStamp;
  }

  public boolean needsCheck() {
    return needsCheck;
  }

  public long metadataBlocks() {
    return transaction.blockCount();
  }

  /// Free metadata blocks beyond the reserve, as the kernel's status reports them.
  public long freeMetadataBlocks() {
    return Math.max(0, transaction.freeBlockCount() - reserveBlocks());
  }

  /// Returns whether `blocks` metadata blocks can be allocated before the next commit.
  public boolean canAllocate(long blocks) {
    return transaction.allocatableBlockCount() >= blocks;
  }

  /// Returns whether some free metadata blocks become allocatable only after a commit.
  public boolean hasUnreleasedBlocks() {
    return transaction.freeBlockCount() > transaction.allocatableBlockCount();
  }

  /// Returns the metadata blocks that updates can use before they are rejected, assuming that
  /// everything is committed.
  public long blocksLeftForChanges() {
    return Math.max(0, surplusAfterCommit());
  }

  /// Returns whether an update that adds a mapping would not fit even after a commit.
  public boolean isFull() {
    return surplusAfterCommit() < 0;
  }

  private long surplusAfterCommit() {
    var idle = new MetadataSpaceEstimator(transaction, dataMap, deviceCount, 0, heldRoot != 0);
    return transaction.freeBlockCount() - blocksForUpdate(idle);
  }

  /// The free blocks required for an update that adds a mapping or a device.
  public long blocksForUpdate() {
    return blocksForUpdate(estimator());
  }

  private long blocksForUpdate(MetadataSpaceEstimator estimator) {
    return withHeadroom(estimator, Math.max(estimator.toMap(), estimator.toAddDevices(1, 1)));
  }

  /// The free blocks required to create the snapshots in one transaction.
  public long blocksForSnapshots(List<ThinPool.SnapshotPair> pairs) {
    long origins = pairs.stream().map(ThinPool.SnapshotPair::origin).distinct().count();
    var estimator = estimator();
    return withHeadroom(estimator, estimator.toAddDevices(pairs.size(), origins));
  }

  /// The free blocks required to roll back a device.
  ///
  /// @param displaced as for [#rollBack]
  /// @throws StorageException.NotFound if the device does not exist
  public long blocksToRollBack(ThinDeviceId target, @Nullable ThinDeviceId displaced)
      throws IOException {
    var estimator = estimator();
    return displaced == null
        ? blocksForUpdate() + estimator.toDelete(mappedBlocks(target))
        : withHeadroom(estimator, estimator.toAddDevices(1, 2));
  }

  /// The free blocks required to extend the data device to `blocks`.
  public long blocksToExtendData(long blocks) {
    var estimator = estimator();
    return withHeadroom(estimator, estimator.toExtendData(blocks));
  }

  /// Adds headroom to an estimate. An allocating update leaves space to discard, and a discard
  /// leaves space to delete, so a full pool can always recover. The headroom is capped for very
  /// small metadata.
  private long withHeadroom(MetadataSpaceEstimator estimator, long change) {
    long discardAndDelete = Math.min(2 * estimator.toFreeMinimum(), metadataBlocks() / 4);
    return Math.max(reserveBlocks() + 1, change + discardAndDelete);
  }

  /// The free blocks required to discard `virtualBlocks` blocks. May be less than the reserve,
  /// which exists for this purpose.
  public long blocksToDiscard(long virtualBlocks) {
    var estimator = estimator();
    return estimator.toFree(virtualBlocks)
        + Math.min(estimator.toFreeMinimum(), metadataBlocks() / 8);
  }

  /// The free blocks required to unmap `virtualBlocks` blocks of a device that is being deleted.
  public long blocksForDeletionStep(long virtualBlocks) {
    return estimator().toFree(virtualBlocks);
  }

  /// The free blocks required to delete a device in one update.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  public long blocksToDelete(ThinDeviceId id) throws IOException {
    return estimator().toDelete(mappedBlocks(id));
  }

  /// The free blocks required to release the metadata snapshot.
  public long blocksToReleaseMetadataSnapshot() {
    return estimator().toReleaseMetadataSnapshot();
  }

  private MetadataSpaceEstimator estimator() {
    return new MetadataSpaceEstimator(
        transaction, dataMap, deviceCount, changedDevices.size(), heldRoot != 0);
  }

  private long reserveBlocks() {
    return Math.min(MAX_RESERVE_BLOCKS, metadataBlocks() / 10);
  }

  public long metadataLowWaterBlocks() {
    return Math.min(MAX_LOW_WATER_BLOCKS, metadataBlocks() / 4);
  }

  public long dataBlocks() {
    return dataMap.blockCount();
  }

  /// Data blocks that nothing on disk or in the running transaction refers to.
  public long freeDataBlocks() {
    return dataMap.freeCount();
  }

  /// Returns the number of referenced data blocks in `[begin, end)`.
  public long usedDataBlocks(long begin, long end) throws IOException {
    return dataMap.allocatedCount(begin, end);
  }

  /// Free data blocks that can be used before the next commit.
  public long allocatableDataBlocks() {
    return dataMap.allocatableCount();
  }

  /// Returns whether some free data blocks become allocatable only after a commit.
  public boolean hasUnreleasedDataBlocks() {
    return dataMap.unreleasedCount() > 0;
  }

  public boolean isChanged() {
    return changed;
  }

  public int dirtyBlockCount() {
    return transaction.dirtyBlockCount();
  }

  // Devices

  /// Returns the device's state, from memory or from the trees.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws StorageException.Damaged if it has details but no mapping tree
  public ThinDeviceState device(ThinDeviceId id) throws IOException {
    var known = states.get(id);
    if (known != null) {
      return known;
    }
    var value = MemorySegment.ofArray(new byte[DeviceDetailsLayout.BYTES]);
    if (!details.get(detailsRoot, id.value(), value)) {
      throw new StorageException.NotFound(
          "thin device %s does not exist".formatted(id),
          RemedyAction.LIST_VOLUMES.of().withInstruction("run '{command}' to list volumes"));
    }
    long root = topLevel.lookup(topLevelRoot, id.value(), BlockMapping.HOLE);
    if (root == BlockMapping.HOLE) {
      throw new StorageException.Damaged(
          "the pool metadata is inconsistent: thin device %s has details but no mappings"
              .formatted(id),
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    }
    return new ThinDeviceState(DeviceDetailsLayout.read(id, value, 0), root);
  }

  long mappedBlocks(ThinDeviceId id) throws IOException {
    return device(id).mappedBlocks;
  }

  /// Returns whether the device exists.
  public boolean exists(ThinDeviceId id) throws IOException {
    return states.containsKey(id)
        || details.get(
            detailsRoot, id.value(), MemorySegment.ofArray(new byte[DeviceDetailsLayout.BYTES]));
  }

  /// Keeps the device in memory until a matching [#unpin].
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws StorageException.Busy if it is being deleted
  public ThinDeviceState pin(ThinDeviceId id) throws IOException {
    var state = device(id);
    requireNotDeleting(state);
    state.openCount++;
    states.put(id, state);
    return state;
  }

  public void unpin(ThinDeviceState state) {
    state.openCount--;
    evictIfIdle(state);
  }

  /// Pins a closed device for incremental deletion. Until [#endDeletion], it cannot be opened,
  /// snapshotted or used in a rollback.
  ///
  /// @throws StorageException.Busy if it is open or already being deleted
  public ThinDeviceState beginDeletion(ThinDeviceId id) throws IOException {
    requireClosed(id);
    var state = pin(id);
    state.deleting = true;
    return state;
  }

  public void endDeletion(ThinDeviceState state) {
    if (state.deleting) {
      state.deleting = false;
      unpin(state);
    }
  }

  private static void requireNotDeleting(ThinDeviceState state) throws StorageException {
    if (state.deleting) {
      throw new StorageException.Busy(
          "thin device %s is being deleted; wait for the deletion to finish".formatted(state.id));
    }
  }

  /// Checks that a device is not in use.
  ///
  /// @throws StorageException.Busy if it is open or being deleted
  public void requireClosed(ThinDeviceId id) throws IOException {
    var state = device(id);
    requireNotDeleting(state);
    if (state.openCount > 0) {
      throw new StorageException.Busy(
          "thin device %s is open; close it and try again".formatted(id));
    }
  }

  private void evictIfIdle(ThinDeviceState state) {
    if (state.openCount == 0 && !state.changed) {
      states.remove(state.id, state);
    }
  }

  /// Returns the device if it is open, otherwise null.
  public @Nullable ThinDeviceState pinned(ThinDeviceId id) {
    var state = states.get(id);
    return state == null || state.openCount == 0 ? null : state;
  }

  public Collection<ThinDeviceState> pinned() {
    return states.values().stream().filter(state -> state.openCount > 0).toList();
  }

  /// Takes over a device that was open before an abort: resets it to this commit, or marks it lost.
  public void adopt(ThinDeviceState state) throws IOException {
    if (exists(state.id)) {
      state.reset(device(state.id));
      states.put(state.id, state);
    } else {
      state.lost = true;
    }
  }

  /// Visits all devices in ascending order of id.
  public void forEachDevice(DeviceVisitor visitor) throws IOException {
    forEachDeviceWhile(device -> {
      visitor.device(device);
      return true;
    });
  }

  private interface DevicePredicate {
    boolean test(ThinDeviceDetails details) throws IOException;
  }

  private void forEachDeviceWhile(DevicePredicate goesOn) throws IOException {
    details.forEach(
        detailsRoot,
        0,
        ThinDeviceId.MAX + 1L,
        (key, node, offset) -> {
          var id = new ThinDeviceId((int) key);
          var state = states.get(id);
          return goesOn.test(
              state == null ? DeviceDetailsLayout.read(id, node, offset) : state.details());
        });
  }

  /// Adds up the mapped blocks of the devices, and stops as soon as the sum exceeds `limit`.
  public long countMappings(long limit) throws IOException {
    var total = new AtomicLong();
    forEachDeviceWhile(device -> total.addAndGet(device.mappedBlocks()) <= limit);
    return total.get();
  }

  /// A visitor for thin devices.
  @FunctionalInterface
  public interface DeviceVisitor {
    /// Visits one device.
    ///
    /// @throws IOException to abort the traversal
    void device(ThinDeviceDetails details) throws IOException;
  }

  /// Creates an empty thin device.
  ///
  /// @throws StorageException.AlreadyExists if the id is in use
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void createThin(ThinDeviceId id) throws IOException {
    checkNew(id);
    begin();
    addDevice(
        new ThinDeviceDetails(id, 0, transactionId, snapshotTime, snapshotTime),
        mappings.createEmpty());
  }

  private void checkNew(ThinDeviceId id) throws IOException {
    if (exists(id)) {
      throw new StorageException.AlreadyExists(
          "thin device %s already exists; choose another id".formatted(id));
    }
  }

  private void addDevice(ThinDeviceDetails created, long root) throws IOException {
    topLevelRoot = topLevel.insert(topLevelRoot, created.id().value(), root);
    detailsRoot =
        details.insert(detailsRoot, created.id().value(), DeviceDetailsLayout.write(created));
    deviceCount++;
  }

  /// Creates all snapshots on one tick of the snapshot clock. This is valid because sharing depends
  /// only on `mapping time < snapshot time`. The caller pauses I/O to the origins.
  ///
  /// @throws StorageException.AlreadyExists if a snapshot id is in use or repeated
  /// @throws StorageException.NotFound if an origin does not exist
  /// @throws StorageException.Unsupported if the snapshot clock is exhausted
  public void createSnapshots(List<ThinPool.SnapshotPair> pairs) throws IOException {
    checkSnapshotClock();
    Set<ThinDeviceId> created = new HashSet<>();
    for (var pair : pairs) {
      checkNew(pair.snapshot());
      if (!created.add(pair.snapshot())) {
        throw new StorageException.AlreadyExists(
            "thin device %s appears twice in one batch; choose another id"
                .formatted(pair.snapshot()));
      }
      if (!created.contains(pair.origin())) {
        requireNotDeleting(device(pair.origin()));
      }
    }
    begin();
    snapshotTime++;
    for (var pair : pairs) {
      createSnapshot(pair);
    }
  }

  private void createSnapshot(ThinPool.SnapshotPair pair) throws IOException {
    var origin = device(pair.origin());
    markChanged(origin);
    transaction.increment(origin.root);
    addDevice(
        new ThinDeviceDetails(
            pair.snapshot(), origin.mappedBlocks, transactionId, snapshotTime, snapshotTime),
        origin.root);
    origin.snapshotTime = snapshotTime;
  }

  private void checkSnapshotClock() throws StorageException {
    if (snapshotTime >= BlockMapping.MAX_TIME) {
      throw new StorageException.Unsupported(
          ("cannot take more snapshots: the pool's snapshot clock is exhausted after %d"
                  + " snapshots, its lifetime limit; copy the volumes to a new pool")
              .formatted(BlockMapping.MAX_TIME));
    }
  }

  /// Replaces the mappings of `target` with those of `source`, which they then share. The caller
  /// pauses I/O to both.
  ///
  /// @param displaced a new device for the old mappings of `target`, or null to drop them
  ///   immediately
  /// @throws StorageException.NotFound if either device does not exist
  /// @throws StorageException.Unsupported if the snapshot clock is exhausted
  public void rollBack(ThinDeviceId target, ThinDeviceId source, @Nullable ThinDeviceId displaced)
      throws IOException {
    checkSnapshotClock();
    if (displaced != null) {
      checkNew(displaced);
    }
    var to = device(target);
    var from = device(source);
    requireNotDeleting(to);
    requireNotDeleting(from);
    begin();
    markChanged(to);
    markChanged(from);
    snapshotTime = nextRollbackTime();
    transaction.increment(from.root);
    long oldRoot = to.root;
    long oldMappedBlocks = to.mappedBlocks;
    to.setRoot(from.root);
    to.mappedBlocks = from.mappedBlocks;
    to.snapshotTime = snapshotTime;
    from.snapshotTime = snapshotTime;
    if (displaced == null) {
      mappings.delete(oldRoot);
    } else {
      addDevice(
          new ThinDeviceDetails(
              displaced, oldMappedBlocks, transactionId, snapshotTime, snapshotTime),
          oldRoot);
    }
  }

  /// Deletes a device, in time proportional to its exclusive blocks.
  ///
  /// @throws StorageException.NotFound if the device does not exist
  /// @throws StorageException.Busy if it is open or being deleted
  public void delete(ThinDeviceId id) throws IOException {
    requireClosed(id);
    var state = device(id);
    begin();
    if (state.changed) {
      topLevelRoot = topLevel.insert(topLevelRoot, id.value(), state.root);
      changedDevices.remove(state);
    }
    states.remove(id);
    detailsRoot = details.remove(detailsRoot, id.value()).root();
    topLevelRoot = topLevel.remove(topLevelRoot, id.value()).root();
    deviceCount--;
  }

  // Mappings

  /// Returns the packed mapping of a virtual block, or [BlockMapping#HOLE]. Takes no pool lock: it
  /// reads optimistically, and retries under the device's lock if the tree changed concurrently.
  public long lookup(ThinDeviceState state, long virtualBlock) throws IOException {
    long stamp = state.tree.tryOptimisticRead();
    if (stamp != 0) {
      try {
        long mapping = mappings.lookup(state.root, virtualBlock, BlockMapping.HOLE);
        if (state.tree.validate(stamp)) {
          return mapping;
        }
      } catch (IOException | RuntimeException e) {
        if (state.tree.validate(stamp)) {
          throw e;
        }
      }
    }
    stamp = state.tree.readLock();
    try {
      return mappings.lookup(state.root, virtualBlock, BlockMapping.HOLE);
    } finally {
      state.tree.unlockRead(stamp);
    }
  }

  /// Like [#lookup], but returns [BlockMapping#UNKNOWN] instead of waiting for a disk or another
  /// thread.
  public long lookupCached(ThinDeviceState state, long virtualBlock) {
    long stamp = state.tree.tryOptimisticRead();
    if (stamp == 0) {
      return BlockMapping.UNKNOWN;
    }
    try {
      long mapping =
          mappings.lookupCached(state.root, virtualBlock, BlockMapping.HOLE, BlockMapping.UNKNOWN);
      return state.tree.validate(stamp) ? mapping : BlockMapping.UNKNOWN;
    } catch (IOException | RuntimeException _) {
      return BlockMapping.UNKNOWN; // a concurrent update, or damage that #lookup will report
    }
  }

  /// Returns whether a write to the mapped block needs a copy. The mapping's time over-reports
  /// sharing: after the origin has unshared a block, the snapshot owns it but would still copy it.
  /// So if the time indicates sharing, the reference counts decide: the block is exclusive if it
  /// and every node on its path have a count of one. The data block's count alone is not enough,
  /// because a leaf shared by many devices counts its blocks once.
  ///
  /// A block unshared only by the running transaction still counts as shared: after a crash the
  /// other reference would reappear, and must not see an in-place overwrite.
  ///
  /// If this commit's [durability is unknown][#markDurabilityUnknown], every block counts as
  /// shared.
  ///
  /// The caller blocks snapshots of this device, so no count on an exclusive path can rise, and a
  /// stale count causes at worst an unnecessary copy.
  public boolean isShared(ThinDeviceState state, long virtualBlock, long mapping)
      throws IOException {
    return durabilityUnknown
        || (heldRoot != 0 && checksumStamp != 0 && !state.hasCurrentCounts)
        || isSharedInThisCommit(state, virtualBlock, mapping);
  }

  /// Like [#isShared], but assumes that the disk has this commit.
  public boolean isSharedInThisCommit(ThinDeviceState state, long virtualBlock, long mapping)
      throws IOException {
    // The recovery of checksums skips what a metadata snapshot shares, so that must not be
    // overwritten.
    if (BlockMapping.time(mapping) >= state.snapshotTime && (heldRoot == 0 || checksumStamp == 0)) {
      // The times allow a write in place. The count must agree, unless a metadata snapshot adds to
      // it.
      return heldRoot == 0 && referencesTo(BlockMapping.dataBlock(mapping)) > 1;
    }
    long stamp = state.tree.readLock();
    try {
      return mappings.isPathShared(state.root, virtualBlock)
          || dataMap.isOrWasShared(BlockMapping.dataBlock(mapping));
    } finally {
      state.tree.unlockRead(stamp);
    }
  }

  /// Returns the reference count of a data block, or 3 if it is higher. Takes no pool lock.
  public int referencesTo(long dataBlock) throws IOException {
    return dataMap.cappedCount(dataBlock);
  }

  /// Reserves a free data block, in memory only. Returns -1 if none is available before the next
  /// commit.
  public long reserveDataBlock() throws IOException {
    return dataMap.reserve();
  }

  /// Reserves a given data block. Returns false if it cannot be allocated now.
  public boolean tryReserveDataBlock(long dataBlock) throws IOException {
    return dataMap.tryReserve(dataBlock);
  }

  public void cancelReservation(long dataBlock) {
    dataMap.cancelReservation(dataBlock);
  }

  /// Maps a hole to a reserved block whose content has already been written.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void provision(ThinDeviceState state, long virtualBlock, long reservedBlock)
      throws IOException {
    begin();
    markChanged(state);
    dataMap.claim(reservedBlock);
    map(state, virtualBlock, reservedBlock);
    state.addMapped(1);
  }

  /// Remaps a shared virtual block to a reserved block, and drops the reference to the shared one.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void unshare(
      ThinDeviceState state, long virtualBlock, long reservedBlock, long sharedBlock)
      throws IOException {
    begin();
    markChanged(state);
    dataMap.claim(reservedBlock);
    map(state, virtualBlock, reservedBlock);
    dataMap.decrement(sharedBlock, sharedBlock + 1);
  }

  private void map(ThinDeviceState state, long virtualBlock, long dataBlock) throws IOException {
    guard(state);
    long stamp = state.tree.writeLock();
    try {
      state.root =
          mappings.insert(state.root, virtualBlock, BlockMapping.pack(dataBlock, snapshotTime));
    } finally {
      state.tree.unlockWrite(stamp);
    }
  }

  /// Unmaps the virtual blocks in `[begin, end)`. Returns the number that were mapped.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public long unmap(ThinDeviceState state, long begin, long end) throws IOException {
    begin();
    markChanged(state);
    long stamp = state.tree.writeLock();
    try {
      var removal = mappings.removeRange(state.root, begin, end);
      state.root = removal.root();
      state.addMapped(-removal.count());
      return removal.count();
    } finally {
      state.tree.unlockWrite(stamp);
    }
  }

  /// Visits the mappings in `[begin, end)` in order until the visitor stops. Holds the device's
  /// read lock, so the visitor must be quick.
  public void forEachMapping(ThinDeviceState state, long begin, long end, MappingVisitor visitor)
      throws IOException {
    long stamp = state.tree.readLock();
    try {
      mappings.forEach(state.root, begin, end, visitor::mapping);
    } finally {
      state.tree.unlockRead(stamp);
    }
  }

  /// Returns at most `limit` mappings from `begin` on, as data blocks by virtual block.
  public NavigableMap<Long, Long> mappings(ThinDeviceState state, long begin, int limit)
      throws IOException {
    var found = new TreeMap<Long, Long>();
    forEachMapping(
        state,
        begin,
        Long.MAX_VALUE,
        (virtualBlock, mapping) -> {
          found.put(virtualBlock, BlockMapping.dataBlock(mapping));
          return found.size() < limit;
        });
    return found;
  }

  /// A visitor for block mappings.
  @FunctionalInterface
  public interface MappingVisitor {
    /// Visits one mapping. Returns whether to continue.
    ///
    /// @throws IOException to abort the traversal
    boolean mapping(long virtualBlock, long mapping) throws IOException;
  }

  /// Visits the mappings in which two devices differ, in time proportional to the difference. Takes
  /// no lock; neither device may be written concurrently.
  ///
  /// @param older null for an empty device
  public void forEachDifference(
      @Nullable ThinDeviceState older,
      ThinDeviceState newer,
      long begin,
      long end,
      BTreeDiffVisitor visitor)
      throws IOException {
    if (older == null) {
      mappings.forEach(
          newer.root,
          begin,
          end,
          (virtualBlock, mapping) -> visitor.difference(virtualBlock, BlockMapping.HOLE, mapping));
    } else {
      mappings.forEachDifference(older.root, newer.root, begin, end, BlockMapping.HOLE, visitor);
    }
  }

  /// Returns the next range of at most `maxBlocks` virtual blocks, at or after `begin`, that lies
  /// in the device's unshared leaves; empty if none remain.
  public KeyRange exclusiveBlocks(ThinDeviceState state, long begin, long maxBlocks)
      throws IOException {
    return mappings.exclusiveKeys(state.root, begin, maxBlocks);
  }

  /// The lowest mapped virtual block, or -1.
  public long lowestMapped(ThinDeviceState state) throws IOException {
    long[] found = {-1};
    forEachMapping(
        state,
        0,
        Long.MAX_VALUE,
        (virtualBlock, _) -> {
          found[0] = virtualBlock;
          return false;
        });
    return found[0];
  }

  /// The highest mapped virtual block, or -1.
  public long highestMapped(ThinDeviceState state) throws IOException {
    long stamp = state.tree.readLock();
    try {
      return mappings.highestKey(state.root).orElse(-1);
    } finally {
      state.tree.unlockRead(stamp);
    }
  }

  /// Adds a device to the set whose exclusive data blocks `counter` counts.
  public void countExclusive(ThinDeviceState state, ExclusiveBlockCounter counter)
      throws IOException {
    long stamp = state.tree.readLock();
    try {
      counter.add(mappings, state.root, transaction, dataMap);
    } finally {
      state.tree.unlockRead(stamp);
    }
  }

  // Pool-wide operations

  /// Compares and sets the transaction id.
  ///
  /// @throws StorageException.InvalidArgument if the id is not `current`
  public void setTransactionId(long current, long next) throws StorageException {
    if (current != transactionId) {
      throw new StorageException.InvalidArgument(
          "the pool's transaction id is %s, not %s; reread it before retrying"
              .formatted(Long.toUnsignedString(transactionId), Long.toUnsignedString(current)));
    }
    begin();
    transactionId = next;
  }

  /// Creates a metadata snapshot for tools that read a live pool.
  ///
  /// @throws StorageException.Busy if the pool already has one
  public void reserveMetadataSnapshot() throws IOException {
    if (heldRoot != 0) {
      throw new StorageException.Busy(
          "the pool already has a metadata snapshot at block %d; release it first"
              .formatted(heldRoot));
    }
    begin();
    storeChangedDevices();
    states.values().forEach(state -> state.hasCurrentCounts = false);
    var none = new SpaceMapRoot(0, 0, 0, 0);
    var copy = transaction.newBlock(MetadataBlockKind.SUPERBLOCK);
    superblock(none, none).asMetadataSnapshot().write(copy.bytes());
    // It may be released, and so read, before it was ever written.
    MetadataBlockChecksum.seal(copy.bytes(), copy.block(), MetadataBlockKind.SUPERBLOCK);
    transaction.increment(topLevelRoot);
    transaction.increment(detailsRoot);
    heldRoot = copy.block();
  }

  /// Releases the metadata snapshot.
  ///
  /// @throws StorageException.NotFound if the pool has none
  public void releaseMetadataSnapshot() throws IOException {
    if (heldRoot == 0) {
      throw new StorageException.NotFound("the pool has no metadata snapshot to release");
    }
    var held =
        Superblock.read(transaction.read(heldRoot, MetadataBlockKind.SUPERBLOCK), heldRoot, false);
    begin();
    topLevel.delete(held.mappingRoot());
    details.delete(held.detailsRoot());
    transaction.decrement(heldRoot);
    heldRoot = 0;
  }

  /// Extends the data space map to `newBlocks` blocks.
  ///
  /// @throws StorageException.OutOfSpace if the metadata is too small to track them
  public void extendData(long newBlocks) throws IOException {
    begin();
    dataMap.extend(newBlocks);
  }

  /// Extends the metadata to `newBlocks` blocks.
  ///
  /// @throws StorageException.InvalidArgument if the count is out of range or exceeds the device
  public void extendMetadata(long newBlocks) throws IOException {
    begin();
    transaction.extend(newBlocks);
  }

  public void setNeedsCheck(boolean needed) {
    begin();
    needsCheck = needed;
  }

  /// Records that the disk may hold the previous commit instead of this one. Call before publishing
  /// this object. Blocks unshared by this commit must then not be overwritten, and it is unknown
  /// which they are.
  public void markDurabilityUnknown() {
    durabilityUnknown = true;
  }

  /// Sets the [stamp][Superblock#checksumStamp] of the next commits.
  public void setChecksumStamp(long stamp) {
    begin();
    checksumStamp = stamp;
  }

  /// Makes the kernel take the present mappings of a device for shared, so that it cannot overwrite
  /// their blocks without a commit, which erases the stamp.
  public void guard(ThinDeviceId id) throws IOException {
    var state = device(id);
    if (state.mappedBlocks > 0) {
      begin();
      markChanged(state);
      guard(state);
    }
  }

  /// The commit looks as if the device had been snapshotted at the next tick. Half of the clock is
  /// left to real snapshots.
  private void guard(ThinDeviceState state) {
    if (checksumStamp != 0 && snapshotTime < BlockMapping.MAX_TIME / 2) {
      guardTime = snapshotTime + 1;
      state.guardTime = guardTime;
    }
  }

  /// Returns the snapshot time that the next rollback gives its devices. No [#guard] has it before.
  public int nextRollbackTime() {
    return snapshotTime + (checksumStamp != 0 && snapshotTime < BlockMapping.MAX_TIME / 2 ? 2 : 1);
  }

  public void release(FreedBlockSet freed) {
    dataMap.release(freed);
  }

  /// Creates the shutdown record after the final commit to `device`.
  public PoolShutdownRecord shutdownRecord(BlockDevice device) throws IOException {
    var free = new ArrayList<Long>();
    for (long block = 1;
        block < metadataBlocks() && free.size() < PoolShutdownRecord.FREE_BLOCKS;
        block++) {
      if (transaction.count(block) == 0) {
        free.add(block);
      }
    }
    return PoolShutdownRecord.of(device, topLevelRoot, detailsRoot, free);
  }

  // Transactions

  /// Ends the running transaction in memory and starts the next.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public SealedCommit seal() throws IOException {
    storeChangedDevices();
    var dataRoot = dataMap.commit();
    var freed = dataMap.sealFreed();
    var sealed = transaction.seal();
    var block = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
    superblock(dataRoot, sealed.metadataRoot()).write(block);
    changed = false;
    return new SealedCommit(sealed, dataMap, block, freed);
  }

  /// Writes the modified devices to the trees. The next modification of each must unshare its
  /// top-level path again, because the current trees may gain another reference.
  private void storeChangedDevices() throws IOException {
    for (var state : changedDevices) {
      topLevelRoot = topLevel.insert(topLevelRoot, state.id.value(), state.root);
      detailsRoot =
          details.insert(
              detailsRoot, state.id.value(), DeviceDetailsLayout.write(state.storedDetails()));
    }
    for (var state : changedDevices) {
      state.changed = false;
      evictIfIdle(state);
    }
    changedDevices.clear();
  }

  /// A transaction that is complete in memory and not yet on disk.
  public record SealedCommit(
      SealedTransaction transaction,
      DiskSpaceMap dataMap,
      MemorySegment superblock,
      FreedBlockSet freed) {
    /// Makes the transaction durable. Call without the metadata lock.
    ///
    /// @throws IOException if a write or flush fails
    public void write() throws IOException {
      transaction.write(superblock);
    }

    /// Releases the freed metadata blocks and clears the was-shared marks. Call under the metadata
    /// lock, after [#write].
    public void complete() {
      transaction.complete();
      dataMap.complete();
    }
  }

  private Superblock superblock(SpaceMapRoot dataRoot, SpaceMapRoot metadataRoot) {
    return new Superblock(
        needsCheck ? Superblock.NEEDS_CHECK : 0,
        Math.max(snapshotTime, guardTime),
        transactionId,
        heldRoot,
        dataRoot,
        metadataRoot,
        topLevelRoot,
        detailsRoot,
        dataBlockSectors,
        formattedBlocks,
        checksumStamp);
  }

  private void begin() {
    changed = true;
  }

  private void markChanged(ThinDeviceState state) throws IOException {

    if (state.changed) {
      return;
    }
    topLevelRoot = topLevel.insert(topLevelRoot, state.id.value(), state.root);
    state.changed = true;
    state.hasCurrentCounts = true;
    states.put(state.id, state);
    changedDevices.add(state);
  }

  /// The values of the top-level tree: roots of mapping trees, each counted as a reference to that
  /// block.
  private record SubtreeValueType(TransactionManager transaction, BTree mappings)
      implements BTreeValueType {
    private static final ValueLayout.OfLong U64 =
        ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    @Override
    public int sizeBytes() {
      return Long.BYTES;
    }

    @Override
    public void increment(MemorySegment values, long offset, int count) throws IOException {
      for (int i = 0; i < count; i++) {
        transaction.increment(values.get(U64, offset + 8L * i));
      }
    }

    @Override
    public void decrement(MemorySegment values, long offset, int count) throws IOException {
      for (int i = 0; i < count; i++) {
        mappings.delete(values.get(U64, offset + 8L * i));
      }
    }
  }
}
