package io.lumeo.persistentdata;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Manages metadata transactions: reads, allocates and shadows metadata blocks, maintains their
/// reference counts, and commits all changes atomically.
///
/// **Shadowing.** A block of an earlier transaction is never modified in place. The first change in
/// a transaction copies it to a free block. The blocks that reference it are updated in turn, up to
/// the superblock, whose single write publishes the transaction. A freed block is not reused until
/// the transaction that freed it is durable, so the previous commit always stays intact.
///
/// **Pipelined commit.** [#seal] ends the running transaction in memory and starts the next. The
/// sealed blocks are written without the caller's lock, concurrently with the next transaction,
/// which shadows sealed blocks like committed ones.
///
/// **Thread safety.** One writer at a time (the caller holds its metadata lock). Any thread may
/// call [#read] and [#count] without a lock. A reader that traverses a tree during a modification
/// may get an arbitrary block or an exception, and must check afterwards whether the tree changed.
///
/// **Failures.** If a mutating method throws, the running transaction is inconsistent. The caller
/// must not seal it, and must reopen the last commit. To avoid running out of metadata space
/// mid-operation, check [#freeBlockCount] first.
public final class TransactionManager {
  /// The size of a metadata block.
  public static final int BLOCK_BYTES = 4096;

  /// The maximum number of metadata blocks (15.875 GiB), limited by the single index block.
  public static final long MAX_BLOCKS =
      (long) SpaceMapIndexEntry.PER_BLOCK * SpaceMapBitmap.ENTRIES;

  private final BlockDevice device;
  private final MetadataBlockCache cache;
  private final MetadataSpaceMap space;
  private long transaction = MetadataCacheFrame.COMMITTED + 1;
  private @Nullable SealedTransaction sealed;

  private TransactionManager(BlockDevice device, long blockCount, long cacheBytes)
      throws StorageException {
    if (blockCount < 1 || blockCount > MAX_BLOCKS) {
      throw new StorageException.InvalidArgument(
          "invalid metadata size of %d blocks: must be between 1 and %d"
              .formatted(blockCount, MAX_BLOCKS));
    }
    this.device = device;
    this.cache = new MetadataBlockCache(this::readVerified, cacheBytes);
    this.space = new MetadataSpaceMap(this, blockCount);
  }

  /// Creates metadata of `blockCount` blocks of [#BLOCK_BYTES] on `device`, with block 0 allocated
  /// for the superblock. Nothing is written before the first commit. The cache of clean blocks uses
  /// about `cacheBytes` of memory.
  ///
  /// @throws StorageException.InvalidArgument if `blockCount` is out of range or the device is too
  ///   small
  public static TransactionManager create(BlockDevice device, long blockCount, long cacheBytes)
      throws IOException {
    requireCapacity(device, blockCount);
    var manager = new TransactionManager(device, blockCount, cacheBytes);
    manager.space.create();
    return manager;
  }

  /// Opens the metadata whose space map is at `root`, taken from the superblock.
  ///
  /// @throws StorageException.Damaged if the space map is unreadable or the device is too small
  public static TransactionManager open(BlockDevice device, SpaceMapRoot root, long cacheBytes)
      throws IOException {
    if (root.blockCount() < 1 || root.blockCount() > MAX_BLOCKS) {
      throw new StorageException.Damaged(
          "the metadata space map has an invalid size of %d blocks: must be between 1 and %d"
              .formatted(root.blockCount(), MAX_BLOCKS),
          Remedy.manual("repair the metadata"));
    }
    if (device.sizeBytes() / BLOCK_BYTES < root.blockCount()) {
      throw new StorageException.Damaged(
          "the metadata has %d blocks but its device holds only %d"
              .formatted(root.blockCount(), device.sizeBytes() / BLOCK_BYTES),
          Remedy.manual("restore the device to its original size"));
    }
    var manager = new TransactionManager(device, root.blockCount(), cacheBytes);
    try {
      manager.space.load(root);
    } catch (StorageException.Damaged e) {
      throw new StorageException.Damaged(
          "the metadata space map cannot be read: %s".formatted(e.getMessage()), e);
    }
    return manager;
  }

  /// Opens metadata for reading without loading the space map, for check and repair tools.
  ///
  /// @throws StorageException.InvalidArgument if the device has fewer than `blockCount` blocks
  public static TransactionManager openWithoutSpaceMap(
      BlockDevice device, long blockCount, long cacheBytes) throws IOException {
    requireCapacity(device, blockCount);
    return new TransactionManager(device, blockCount, cacheBytes);
  }

  private static void requireCapacity(BlockDevice device, long blockCount) throws StorageException {
    if (device.sizeBytes() / BLOCK_BYTES < blockCount) {
      throw new StorageException.InvalidArgument(
          "the metadata device holds %d blocks, but %d are needed; extend it"
              .formatted(device.sizeBytes() / BLOCK_BYTES, blockCount));
    }
  }

  /// Returns a read-only view of a block. Its checksum, block number and kind are verified on load,
  /// and for a node also its header and key order.
  ///
  /// @throws StorageException.Damaged if verification fails
  public MemorySegment read(long block, MetadataBlockKind kind) throws IOException {
    return MemorySegment.ofArray(bytes(block, kind)).asReadOnly();
  }

  /// Like [#read], for nodes on the hot path, without the read-only wrapper.
  byte[] node(long block) throws IOException {
    return cache.bytes(block, MetadataBlockKind.BTREE_NODE);
  }

  /// Like [#node], but returns null if the node is not cached. Never blocks.
  byte @Nullable [] cachedNode(long block) {
    return cache.cachedBytes(block, MetadataBlockKind.BTREE_NODE);
  }

  /// Like [#node], for any kind of block.
  byte[] bytes(long block, MetadataBlockKind kind) throws IOException {
    return cache.bytes(block, kind);
  }

  static void requireExisting(long block, long blockCount) throws StorageException.Damaged {
    if (block <= 0 || block >= blockCount) {
      throw new StorageException.Damaged(
          "reference to metadata block %d is out of range: must be between 1 and %d"
              .formatted(block, blockCount - 1),
          Remedy.manual("check the metadata"));
    }
  }

  private MetadataCacheFrame readVerified(long block, MetadataBlockKind kind) throws IOException {
    requireExisting(block, space.blockCount());
    var bytes = new byte[BLOCK_BYTES];
    device.read(block * BLOCK_BYTES, MemorySegment.ofArray(bytes));
    MetadataBlockChecksum.verify(bytes, block, kind);
    if (kind == MetadataBlockKind.BTREE_NODE) {
      BTreeNode.verify(bytes, block);
    }
    return new MetadataCacheFrame(block, kind, bytes, MetadataCacheFrame.COMMITTED);
  }

  /// Reads a block that will not be needed again soon, bypassing the cache.
  byte[] readUncached(long block, MetadataBlockKind kind) throws IOException {
    return readVerified(block, kind).bytes();
  }

  /// Allocates a zero-filled block with a count of one.
  ///
  /// @throws StorageException.OutOfSpace if no block is free, other than those freed since the last
  ///   completed commit
  public AllocatedMetadataBlock newBlock(MetadataBlockKind kind) throws IOException {
    var frame = newFrame(kind);
    return new AllocatedMetadataBlock(frame.block(), frame.segment());
  }

  MetadataCacheFrame newFrame(MetadataBlockKind kind) throws IOException {
    return newFrame(space.allocate(), kind);
  }

  /// Creates the frame for a block that is already allocated.
  MetadataCacheFrame newFrame(long block, MetadataBlockKind kind) {
    return add(block, kind, new byte[BLOCK_BYTES]);
  }

  private MetadataCacheFrame add(long block, MetadataBlockKind kind, byte[] bytes) {
    MetadataBlockHeader.setBlockNumber(bytes, block);
    var frame = new MetadataCacheFrame(block, kind, bytes, transaction);
    cache.add(frame);
    return frame;
  }

  /// Returns a writable version of a block for one of its references: the block itself if this
  /// transaction created it and it is unshared, otherwise a copy that takes over that reference. If
  /// the block [was shared][#isShared], the caller must increment the counts of the copy's
  /// children.
  MetadataCacheFrame shadow(long block, MetadataBlockKind kind) throws IOException {
    var original = cache.frame(block, kind);
    if (original.transaction() == transaction && count(block) == 1) {
      return original;
    }
    long copy = space.allocate();
    var shadow = add(copy, kind, original.bytes().clone());
    decrement(block);
    return shadow;
  }

  /// Returns whether the frame can be modified in place: this transaction created it, and it has
  /// never been shared.
  boolean isExclusive(MetadataCacheFrame frame) {
    return frame.transaction() == transaction && space.isExclusive(frame.block());
  }

  /// Returns the reference count of a block; 0 if the block is out of range.
  public int count(long block) {
    return space.count(block);
  }

  /// Returns whether the block has more than one reference.
  public boolean isShared(long block) {
    return count(block) > 1;
  }

  /// Returns whether the block has more than one reference, or had in the last durable commit. A
  /// block unshared only by the running transaction is shared again after a crash.
  public boolean isOrWasShared(long block) {
    return space.isOrWasShared(block);
  }

  /// Marks the block as shared in the last durable commit.
  void markWasShared(long block) {
    space.markWasShared(block);
  }

  void clearWasShared(long block) {
    space.clearWasShared(block);
  }

  /// Increments the reference count of an allocated block.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void increment(long block) throws IOException {
    space.increment(block);
  }

  /// Decrements the reference count, and frees the block at zero. Does not recurse into its
  /// children.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void decrement(long block) throws IOException {
    if (space.decrement(block)) {
      cache.drop(block);
    }
  }

  /// The number of metadata blocks, the superblock included.
  public long blockCount() {
    return space.blockCount();
  }

  /// Returns the number of unreferenced blocks, including those allocatable only after a commit.
  public long freeBlockCount() {
    return space.freeCount();
  }

  /// Returns the number of blocks that can be allocated without a commit.
  public long allocatableBlockCount() {
    return space.allocatableCount();
  }

  /// Returns the number of blocks with more than one reference.
  public long sharedBlockCount() {
    return space.sharedCount();
  }

  /// Returns the worst-case blocks needed for `up` increments and `down` decrements of arbitrary
  /// blocks.
  public long blocksToUpdateCounts(long up, long down) {
    return space.blocksToUpdateCounts(up, down);
  }

  /// Returns the worst-case blocks that [#seal] needs.
  public long blocksToSeal() {
    return space.blocksToSeal();
  }

  /// Extends the metadata to `newBlockCount` blocks after the device has grown. Durable after the
  /// next commit.
  ///
  /// @throws StorageException.InvalidArgument if the count is below the current one, or exceeds
  ///   [#MAX_BLOCKS] or the device
  public void extend(long newBlockCount) throws IOException {
    if (newBlockCount < blockCount() || newBlockCount > MAX_BLOCKS) {
      throw new StorageException.InvalidArgument(
          ("cannot resize the metadata from %d to %d blocks: the new size must be between"
                  + " %d and %d blocks")
              .formatted(blockCount(), newBlockCount, blockCount(), MAX_BLOCKS));
    }
    requireCapacity(device, newBlockCount);
    space.extend(newBlockCount);
  }

  /// Returns the number of dirty blocks in the running transaction, excluding the space map's.
  public int dirtyBlockCount() {
    return cache.dirtyCount();
  }

  /// Ends the running transaction and starts the next. The sealed transaction is durable once
  /// [SealedTransaction#write] returns, and its freed blocks are reusable after
  /// [SealedTransaction#complete].
  ///
  /// @throws IllegalStateException if an earlier sealed transaction is not complete
  /// @throws StorageException.OutOfSpace if no blocks are free for the space map
  public SealedTransaction seal() throws IOException {
    if (sealed != null) {
      throw new IllegalStateException(
          "cannot seal transaction %d: transaction %d is not complete"
              .formatted(transaction, transaction - 1));
    }
    var root = space.seal();
    var frames = new ArrayList<>(cache.seal());
    frames.sort(Comparator.comparingLong(MetadataCacheFrame::block));
    var result = new SealedTransaction(this, device, root, frames);
    sealed = result;
    transaction++;
    return result;
  }

  void complete(SealedTransaction completed) {
    if (sealed != completed) {
      throw new IllegalStateException(
          "the transaction is already complete or belongs to another pool");
    }
    sealed = null;
    cache.complete();
    space.complete();
  }
}
