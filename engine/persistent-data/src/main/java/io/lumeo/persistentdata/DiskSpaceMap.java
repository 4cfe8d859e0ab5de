package io.lumeo.persistentdata;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The reference counts of a pool's data blocks. It consists of bitmaps, a B-tree of [index
/// entries][SpaceMapIndexEntry] that locates them, and a B-tree for counts of three or more.
///
/// The index entries are kept in memory, 16 bytes per 16,320 blocks, and written to the tree by
/// [#commit].
///
/// **Thread safety.** One writer, as for [TransactionManager]. Any thread may call [#count]; a call
/// that races with an update of the same block may return the old or the new count, or throw.
public final class DiskSpaceMap {
  private static final int ENTRIES = SpaceMapBitmap.ENTRIES;
  private static final BTreeCostModel INDEX_COST =
      BTreeCostModel.ofValues(SpaceMapIndexEntry.BYTES);
  private static final int MAX_BITMAPS = Integer.MAX_VALUE - 8;
  private static final VarHandle BITMAP_BLOCK = MethodHandles.arrayElementVarHandle(long[].class);

  private final TransactionManager transaction;
  private final BTree indexTree;
  private final RefCountOverflowTree overflow;
  private final MemorySegment indexEntry =
      MemorySegment.ofArray(new byte[SpaceMapIndexEntry.BYTES]);

  private long indexRoot;
  private volatile long blockCount;
  private long freeCount;

  /// The index. For each bitmap: its block, its number of zero entries (over the entire bitmap, as
  /// on disk), and its number of leading non-zero entries.
  private volatile long[] bitmaps = {};

  private int[] zeroes = {};
  private int[] noneFreeBefore = {};
  private final BitSet changed = new BitSet();

  /// The bitmap last modified in this transaction. The next update often hits the same one.
  private @Nullable MetadataCacheFrame lastShadow;

  /// The blocks freed since the last seal, and the unreleased blocks freed by sealed transactions.
  private FreedBlockSet freed = new FreedBlockSet();

  private final List<FreedBlockSet> sealedFreed = new ArrayList<>();

  /// Blocks that lost a reference but still have others, in the running and in the sealed
  /// transaction. The last commit may still share them.
  private volatile FreedBlockSet dropped = new FreedBlockSet();

  private volatile FreedBlockSet sealedDropped = new FreedBlockSet();

  /// [Reserved][#reserve] blocks: free on disk, but skipped by the allocator.
  private final FreedBlockSet reserved = new FreedBlockSet();

  private long cursor;

  private DiskSpaceMap(TransactionManager transaction) {
    this.transaction = transaction;
    this.indexTree = new BTree(transaction, BTreeValueType.plain(SpaceMapIndexEntry.BYTES));
    this.overflow = new RefCountOverflowTree(transaction, "data");
  }

  /// Creates a space map of `blockCount` free blocks.
  ///
  /// @throws StorageException.OutOfSpace if the metadata is too small for the bitmaps
  /// @throws StorageException.InvalidArgument if `blockCount` is out of range
  public static DiskSpaceMap create(TransactionManager transaction, long blockCount)
      throws IOException {
    var map = new DiskSpaceMap(transaction);
    map.indexRoot = map.indexTree.createEmpty();
    map.overflow.create();
    map.extend(blockCount);
    return map;
  }

  /// Opens the space map at `root`, taken from the superblock.
  ///
  /// @throws StorageException.Damaged if its index is unreadable or lacks a bitmap
  public static DiskSpaceMap open(TransactionManager transaction, SpaceMapRoot root)
      throws IOException {
    var map = new DiskSpaceMap(transaction);
    try {
      map.load(root);
    } catch (StorageException.Damaged e) {
      throw new StorageException.Damaged(
          "the data space map cannot be read: %s".formatted(e.getMessage()), e);
    }
    return map;
  }

  private void load(SpaceMapRoot root) throws IOException {
    indexRoot = root.bitmapRoot();
    overflow.open(root.refCountRoot());
    // Each bitmap takes a metadata block, which bounds the plausible block count.
    if (root.blockCount() < 0
        || Math.ceilDiv(root.blockCount(), ENTRIES) > transaction.blockCount()) {
      throw new StorageException.Damaged(
          "invalid block count %d".formatted(root.blockCount()),
          Remedy.manual("repair the metadata"));
    }
    blockCount = root.blockCount();
    int bitmapCount = bitmapCount(blockCount);
    growIndex(bitmapCount);
    int[] found = {0};
    indexTree.forEach(
        indexRoot,
        0,
        bitmapCount,
        (bitmap, node, offset) -> {
          var entry = SpaceMapIndexEntry.read(node, offset);
          bitmaps[(int) bitmap] = entry.block();
          zeroes[(int) bitmap] = Math.clamp(entry.freeCount(), 0, ENTRIES);
          noneFreeBefore[(int) bitmap] = Math.clamp(entry.noneFreeBefore(), 0, ENTRIES);
          changed.set((int) bitmap, entry.contradicts(indexEntry((int) bitmap)));
          found[0]++;
          return true;
        });
    if (found[0] != bitmapCount) {
      throw new StorageException.Damaged(
          "only %d of %d bitmaps were found".formatted(found[0], bitmapCount),
          Remedy.manual("repair the metadata"));
    }
    if (bitmapCount > 0) {
      // Old tools count the last bitmap's free entries only up to the last block.
      recount(bitmapCount - 1);
    }
    updateFreeCount();
    if (allocatedCount() != root.allocatedCount()) {
      rebuildHints();
    }
  }

  /// Reads every bitmap and corrects the free-entry hints in the index. The next [#commit] writes
  /// them.
  public void rebuildHints() throws IOException {
    for (int bitmap = 0; bitmap < zeroes.length; bitmap++) {
      recount(bitmap);
    }
    updateFreeCount();
  }

  private SpaceMapIndexEntry indexEntry(int bitmap) {
    return new SpaceMapIndexEntry(bitmaps[bitmap], zeroes[bitmap], noneFreeBefore[bitmap]);
  }

  private static int bitmapCount(long blockCount) {
    return (int) Math.ceilDiv(blockCount, ENTRIES);
  }

  private void growIndex(int bitmapCount) {
    zeroes = Arrays.copyOf(zeroes, bitmapCount);
    noneFreeBefore = Arrays.copyOf(noneFreeBefore, bitmapCount);
    bitmaps = Arrays.copyOf(bitmaps, bitmapCount);
  }

  /// Recomputes an index entry from its bitmap.
  private void recount(int bitmap) throws IOException {
    var bytes = transaction.bytes(bitmaps[bitmap], MetadataBlockKind.BITMAP);
    var counted = SpaceMapIndexEntry.of(bitmaps[bitmap], bytes);
    if (indexEntry(bitmap).contradicts(counted)) {
      changed.set(bitmap);
    }
    zeroes[bitmap] = counted.freeCount();
    noneFreeBefore[bitmap] = counted.noneFreeBefore();
  }

  private void updateFreeCount() {
    freeCount = 0;
    for (int bitmap = 0; bitmap < zeroes.length; bitmap++) {
      freeCount += freeIn(bitmap);
    }
  }

  /// The blocks of a bitmap with a count of zero.
  private int freeIn(int bitmap) {
    return zeroes[bitmap] - (ENTRIES - entriesOf(bitmap));
  }

  /// Returns the number of entries in a bitmap that correspond to existing blocks.
  private int entriesOf(int bitmap) {
    return (int) Math.min(ENTRIES, blockCount - (long) bitmap * ENTRIES);
  }

  public long blockCount() {
    return blockCount;
  }

  /// Returns the number of blocks with a non-zero count.
  public long allocatedCount() {
    return blockCount - freeCount;
  }

  /// Returns the number of blocks with a count of zero, including those not yet allocatable.
  public long freeCount() {
    return freeCount;
  }

  /// Returns the reference count of a block.
  ///
  /// @throws StorageException.Damaged if the block is out of range or the space map is damaged
  public int count(long block) throws IOException {
    requireExisting(block, block + 1);
    var bytes = transaction.bytes(bitmaps[(int) (block / ENTRIES)], MetadataBlockKind.BITMAP);
    int count = SpaceMapBitmap.get(bytes, (int) (block % ENTRIES));
    return count < SpaceMapBitmap.OVERFLOW ? count : overflow.count(block);
  }

  /// Returns the number of blocks in `[begin, end)` with a non-zero count. Reads only the first and
  /// last bitmap, and uses the index for the rest.
  ///
  /// @throws StorageException.Damaged if the range is out of bounds or a bitmap is damaged
  public long allocatedCount(long begin, long end) throws IOException {
    requireExisting(begin, end);
    long free = 0;
    for (long from = begin, to; from < end; from = to) {
      int bitmap = (int) (from / ENTRIES);
      to = Math.min(end, Math.min(blockCount, (bitmap + 1L) * ENTRIES));
      free += to - from == entriesOf(bitmap) ? freeIn(bitmap) : freeIn(bitmap, from, to);
    }
    return end - begin - free;
  }

  private int freeIn(int bitmap, long from, long to) throws IOException {
    var bytes = transaction.bytes(bitmaps[bitmap], MetadataBlockKind.BITMAP);
    int free = 0;
    for (long block = from; block < to; block++) {
      free += SpaceMapBitmap.get(bytes, (int) (block % ENTRIES)) == 0 ? 1 : 0;
    }
    return free;
  }

  /// Returns whether a block has more than one reference, or had in the last durable commit. If so,
  /// a write to it may be visible through another reference, now or after a crash.
  ///
  /// Thread-safe: it reads two bits of a bitmap and no tree.
  ///
  /// @throws StorageException.Damaged if the block is out of range or its bitmap is damaged
  public boolean isOrWasShared(long block) throws IOException {
    requireExisting(block, block + 1);
    int bitmap = (int) (block / ENTRIES);
    int entry = (int) (block % ENTRIES);
    if (storedCount(bitmap, entry) > 1) {
      return true;
    }
    // Pairs with the fence in decrement: a thread that sees the lower count also sees the mark.
    VarHandle.acquireFence();
    // Order matters: sealing updates these in the opposite order.
    return dropped.contains(bitmap, entry) || sealedDropped.contains(bitmap, entry);
  }

  /// Returns the reference count of a block, or 3 if it is higher. Thread-safe.
  ///
  /// @throws StorageException.Damaged if the block is out of range or its bitmap is damaged
  public int cappedCount(long block) throws IOException {
    requireExisting(block, block + 1);
    return storedCount((int) (block / ENTRIES), (int) (block % ENTRIES));
  }

  /// Reads a bitmap entry concurrently with the writer. The bitmap may be shadowed and move during
  /// the read, so the result or error is valid only if its location is unchanged afterwards.
  private int storedCount(int bitmap, int entry) throws IOException {
    while (true) {
      long location = (long) BITMAP_BLOCK.getAcquire(bitmaps, bitmap);
      try {
        int count =
            SpaceMapBitmap.get(transaction.bytes(location, MetadataBlockKind.BITMAP), entry);
        if ((long) BITMAP_BLOCK.getAcquire(bitmaps, bitmap) == location) {
          return count;
        }
      } catch (StorageException.Damaged e) {
        if ((long) BITMAP_BLOCK.getAcquire(bitmaps, bitmap) == location) {
          throw e;
        }
      }
    }
  }

  private void requireExisting(long begin, long end) throws StorageException {
    if (begin < 0 || end > blockCount || begin > end) {
      throw new StorageException.Damaged(
          "reference to data blocks %d to %d is out of range: the pool has %d blocks"
              .formatted(begin, end - 1, blockCount),
          Remedy.manual("check the metadata"));
    }
  }

  /// Increments the reference count of each block in `[begin, end)`, including free ones.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void increment(long begin, long end) throws IOException {
    requireExisting(begin, end);
    for (long from = begin, to; from < end; from = to) {
      int bitmap = (int) (from / ENTRIES);
      to = Math.min(end, (bitmap + 1L) * ENTRIES);
      var bytes = shadow(bitmap);
      for (long block = from; block < to; block++) {
        increment(bytes, bitmap, (int) (block % ENTRIES));
      }
    }
  }

  private byte[] shadow(int bitmap) throws IOException {
    var last = lastShadow;
    if (last != null && last.block() == bitmaps[bitmap] && transaction.isExclusive(last)) {
      return last.bytes();
    }
    var frame = transaction.shadow(bitmaps[bitmap], MetadataBlockKind.BITMAP);
    BITMAP_BLOCK.setRelease(bitmaps, bitmap, frame.block());
    changed.set(bitmap);
    lastShadow = frame;
    return frame.bytes();
  }

  private void increment(byte[] bytes, int bitmap, int entry) throws IOException {
    long block = (long) bitmap * ENTRIES + entry;
    int count = SpaceMapBitmap.get(bytes, entry);
    switch (count) {
      case 0 -> {
        freed.removeIfPresent(bitmap, entry);
        claim(bytes, bitmap, entry);
      }
      case 1 -> SpaceMapBitmap.set(bytes, entry, 2);
      case 2 -> {
        overflow.add(block);
        SpaceMapBitmap.set(bytes, entry, SpaceMapBitmap.OVERFLOW);
      }
      default -> overflow.increment(block);
    }
  }

  private void claim(byte[] bytes, int bitmap, int entry) {
    SpaceMapBitmap.set(bytes, entry, 1);
    zeroes[bitmap]--;
    freeCount--;
    if (noneFreeBefore[bitmap] == entry) {
      noneFreeBefore[bitmap]++;
    }
  }

  /// Decrements the reference count of each block in `[begin, end)`.
  ///
  /// @throws StorageException.Damaged if a count is already zero
  public void decrement(long begin, long end) throws IOException {
    requireExisting(begin, end);
    for (long from = begin, to; from < end; from = to) {
      int bitmap = (int) (from / ENTRIES);
      to = Math.min(end, (bitmap + 1L) * ENTRIES);
      var bytes = shadow(bitmap);
      for (long block = from; block < to; block++) {
        decrement(bytes, bitmap, (int) (block % ENTRIES));
      }
    }
  }

  private void decrement(byte[] bytes, int bitmap, int entry) throws IOException {
    long block = (long) bitmap * ENTRIES + entry;
    switch (SpaceMapBitmap.get(bytes, entry)) {
      case 0 ->
          throw new StorageException.Damaged(
              "data block %d is in use but its reference count is 0".formatted(block),
              Remedy.manual("check the metadata"));
      case 1 -> {
        SpaceMapBitmap.set(bytes, entry, 0);
        zeroes[bitmap]++;
        freeCount++;
        noneFreeBefore[bitmap] = Math.min(noneFreeBefore[bitmap], entry);
        freed.add(bitmap, entry);
      }
      case 2 -> {
        markWasShared(bitmap, entry);
        SpaceMapBitmap.set(bytes, entry, 1);
      }
      default -> {
        markWasShared(bitmap, entry);
        int count = overflow.decrement(block);
        if (count < SpaceMapBitmap.OVERFLOW) {
          SpaceMapBitmap.set(bytes, entry, count);
        }
      }
    }
  }

  /// Marks the blocks `[begin, end)` as shared in the last durable commit.
  public void markWereShared(long begin, long end) {
    for (long block = begin; block < end; block++) {
      markWasShared((int) (block / ENTRIES), (int) (block % ENTRIES));
    }
  }

  private void markWasShared(int bitmap, int entry) {
    dropped.add(bitmap, entry);
    VarHandle.releaseFence();
  }

  /// Allocates the next free block with a count of one. Returns -1 if none is available; blocks
  /// that are [reserved][#reserve], or freed but not [released][#release], are unavailable.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public long allocate() throws IOException {
    long block = reserve();
    if (block >= 0) {
      claim(block);
    }
    return block;
  }

  /// Reserves a free block so that it can be filled before it is referenced. Its count stays zero,
  /// also on disk, but the allocator skips it until it is [claimed][#claim] or the reservation is
  /// [canceled][#cancelReservation]. Returns -1 if no block is available.
  public long reserve() throws IOException {
    if (allocatableCount() <= 0) {
      return -1;
    }
    long block = search();
    if (block < 0) {
      // Free blocks exist but were not found, so another tool wrote wrong hints. The rebuild may
      // lower the free count, but no free block may stay hidden.
      rebuildHints();
      block = search();
    }
    if (block >= 0) {
      reserved.add((int) (block / ENTRIES), (int) (block % ENTRIES));
    }
    return block;
  }

  /// [Reserves][#reserve()] a given block. Returns false if it cannot be allocated now.
  ///
  /// @throws IOException if the block is out of range, or its bitmap is unreadable or damaged
  public boolean tryReserve(long block) throws IOException {
    int bitmap = (int) (block / ENTRIES);
    int entry = (int) (block % ENTRIES);
    if (count(block) > 0
        || freed.contains(bitmap, entry)
        || reserved.contains(bitmap, entry)
        || sealedFreed.stream().anyMatch(sealed -> sealed.contains(bitmap, entry))) {
      return false;
    }
    reserved.add(bitmap, entry);
    return true;
  }

  /// Sets the reference count of a reserved block to one.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void claim(long block) throws IOException {
    int bitmap = (int) (block / ENTRIES);
    int entry = (int) (block % ENTRIES);
    var bytes = shadow(bitmap);
    if (SpaceMapBitmap.get(bytes, entry) != 0) {
      throw new StorageException.Damaged(
          "cannot map data block %d: it already has %d references".formatted(block, count(block)),
          Remedy.manual("check the metadata"));
    }
    reserved.removeIfPresent(bitmap, entry);
    claim(bytes, bitmap, entry);
  }

  /// Returns a reserved block to the allocator.
  public void cancelReservation(long block) {
    reserved.removeIfPresent((int) (block / ENTRIES), (int) (block % ENTRIES));
  }

  /// Returns the number of free blocks that can be allocated without a commit.
  public long allocatableCount() {
    return freeCount - unreleasedCount() - reserved.count();
  }

  /// Returns the number of free blocks that cannot be allocated until they are
  /// [released][#release].
  public long unreleasedCount() {
    long count = freed.count();
    for (var sealed : sealedFreed) {
      count += sealed.count();
    }
    return count;
  }

  private long search() throws IOException {
    if (cursor >= blockCount) {
      cursor = 0;
    }
    int first = (int) (cursor / ENTRIES);
    // The first bitmap is searched twice: first from the cursor, and finally from its start.
    for (int pass = 0; pass <= zeroes.length; pass++) {
      int bitmap = (first + pass) % zeroes.length;
      if (freeIn(bitmap) > 0) {
        int from = pass == 0 ? (int) (cursor % ENTRIES) : 0;
        int entry = findFree(bitmap, Math.max(from, noneFreeBefore[bitmap]));
        if (entry >= 0) {
          long block = (long) bitmap * ENTRIES + entry;
          cursor = block + 1;
          return block;
        }
      }
    }
    return -1;
  }

  private int findFree(int bitmap, int from) throws IOException {
    var held = new ArrayList<long[]>(3);
    addBits(held, freed, bitmap);
    addBits(held, reserved, bitmap);
    for (var sealed : sealedFreed) {
      addBits(held, sealed, bitmap);
    }
    var bytes = transaction.bytes(bitmaps[bitmap], MetadataBlockKind.BITMAP);
    return SpaceMapBitmap.findZero(bytes, from, entriesOf(bitmap), held);
  }

  private static void addBits(List<long[]> held, FreedBlockSet freed, int bitmap) {
    var bits = freed.bits(bitmap);
    if (bits != null) {
      held.add(bits);
    }
  }

  /// Returns the worst-case metadata blocks needed for `up` increments and `down` decrements of
  /// arbitrary blocks.
  public long blocksToUpdateCounts(long up, long down) {
    return Math.min(up + down, bitmaps.length)
        + overflow.blocksToUpdateCounts(up, down, blockCount);
  }

  /// Returns the worst-case metadata blocks that [#commit] needs for a map of `blocks` blocks.
  public long blocksToCommit(long blocks) {
    long before = bitmapCount(blockCount);
    long after = Math.ceilDiv(blocks, ENTRIES);
    return after == before
        ? INDEX_COST.toReplace(before, before)
        : INDEX_COST.toAdd(before, after, after - before, after);
  }

  /// Returns the metadata blocks needed to [extend][#extend] the map to `blocks`.
  public long blocksToExtend(long blocks) {
    return Math.max(0, Math.ceilDiv(blocks, ENTRIES) - bitmaps.length);
  }

  /// Appends free blocks.
  ///
  /// @throws StorageException.OutOfSpace if the metadata is too small for the new bitmaps
  public void extend(long newBlockCount) throws IOException {
    if (newBlockCount < blockCount || Math.ceilDiv(newBlockCount, ENTRIES) > MAX_BITMAPS) {
      throw new StorageException.InvalidArgument(
          "cannot resize a space map from %d to %d blocks".formatted(blockCount, newBlockCount));
    }
    int bitmap = zeroes.length;
    int bitmapCount = bitmapCount(newBlockCount);
    if (bitmapCount - bitmap > transaction.allocatableBlockCount()) {
      // Fail before allocating an index of that size in memory.
      throw new StorageException.OutOfSpace(
          ("tracking %d data blocks needs %d more metadata blocks, but only %d are free;"
                  + " use larger metadata or a larger data block size")
              .formatted(newBlockCount, bitmapCount - bitmap, transaction.allocatableBlockCount()));
    }
    if (bitmap > 0) {
      changed.set(bitmap - 1);
    }
    growIndex(bitmapCount);
    for (; bitmap < bitmapCount; bitmap++) {
      bitmaps[bitmap] = transaction.newBlock(MetadataBlockKind.BITMAP).block();
      zeroes[bitmap] = ENTRIES;
      changed.set(bitmap);
    }
    freeCount += newBlockCount - blockCount;
    blockCount = newBlockCount;
  }

  /// Writes the modified index entries to their tree. Must be called before the transaction is
  /// sealed.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public SpaceMapRoot commit() throws IOException {
    for (int i = changed.nextSetBit(0); i >= 0; i = changed.nextSetBit(i + 1)) {
      indexEntry(i).write(indexEntry, 0);
      indexRoot = indexTree.insert(indexRoot, i, indexEntry);
    }
    changed.clear();
    lastShadow = null;
    return new SpaceMapRoot(blockCount, allocatedCount(), indexRoot, overflow.root());
  }

  /// Returns the blocks freed since the last call that are still free. They cannot be allocated
  /// until they are [released][#release].
  public FreedBlockSet sealFreed() {
    var result = freed;
    freed = new FreedBlockSet();
    sealedDropped = dropped;
    dropped = new FreedBlockSet();
    if (!result.isEmpty()) {
      sealedFreed.add(result);
    }
    return result;
  }

  /// Clears the was-shared marks of the sealed transaction once it is durable. Its freed blocks are
  /// [released][#release] separately.
  public void complete() {
    sealedDropped = new FreedBlockSet();
  }

  /// Returns blocks to the allocator once the transaction that freed them is durable.
  public void release(FreedBlockSet released) {
    sealedFreed.remove(released);
  }
}
