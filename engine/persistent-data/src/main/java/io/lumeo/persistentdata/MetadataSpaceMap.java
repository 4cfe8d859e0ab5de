package io.lumeo.persistentdata;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The reference counts of the metadata blocks themselves.
///
/// A space map stored in the space that it manages is recursive: updating a count modifies a
/// bitmap, which must be shadowed, which updates a count. The kernel queues operations during the
/// recursion. This class keeps all counts in memory, one byte per block (at most 4 MiB), and
/// generates the bitmaps only when the transaction is sealed. Counts of three or more go to the
/// overflow tree immediately; its nodes are never shared, so updating it never creates another such
/// count.
final class MetadataSpaceMap {
  private static final int ENTRIES = SpaceMapBitmap.ENTRIES;

  /// The mask of the count in [#counts]: 0, 1, 2, or 3 if the real count is in [#overflow].
  private static final int COUNT = 3;

  /// Marks for a block that lost a reference but still has others, in the running and in the sealed
  /// transaction. The last commit may still share such a block. The marks are in the same byte as
  /// the count, so a lock-free reader that sees the lower count cannot miss them.
  private static final int WAS_SHARED = 4;

  private static final int SEALED_WAS_SHARED = 8;

  private final TransactionManager transaction;
  private final RefCountOverflowTree overflowTree;

  /// One byte per block: the count and the marks.
  private volatile byte[] counts;

  private final Map<Long, Integer> overflow = new ConcurrentHashMap<>();

  private long indexBlock;
  private SpaceMapIndexEntry[] index;

  /// Whether the index on the device has hints that the next commit has to correct.
  private boolean hasStaleHints;

  /// Blocks in each bitmap with a count of zero.
  private int[] zeroes;

  private long allocatedCount;

  /// The number of blocks with a count of two or more.
  private long sharedCount;

  /// The dirty bitmaps.
  private final BitSet changed = new BitSet();

  /// Blocks whose count fell to zero in the running and in the sealed transaction: the last commit
  /// still refers to them.
  private BitSet freed = new BitSet();

  private BitSet sealedFreed = new BitSet();

  /// The blocks that are marked [#WAS_SHARED] and [#SEALED_WAS_SHARED].
  private BitSet wasShared = new BitSet();

  private BitSet sealedWasShared = new BitSet();
  private int heldCount;
  private int sealedHeldCount;
  private int cursor;

  MetadataSpaceMap(TransactionManager transaction, long blockCount) {
    this.transaction = transaction;
    this.overflowTree = new RefCountOverflowTree(transaction, "metadata");
    this.counts = new byte[(int) blockCount];
    this.index = newIndex(blockCount);
    this.zeroes = zeroes(0, blockCount);
  }

  private static SpaceMapIndexEntry[] newIndex(long blockCount) {
    var index = new SpaceMapIndexEntry[(int) Math.ceilDiv(blockCount, ENTRIES)];
    Arrays.fill(index, new SpaceMapIndexEntry(0, ENTRIES, 0));
    return index;
  }

  /// The number of blocks in each bitmap that lie in `[begin, end)`.
  private static int[] zeroes(long begin, long end) {
    var zeroes = new int[(int) Math.ceilDiv(end, ENTRIES)];
    for (int bitmap = 0; bitmap < zeroes.length; bitmap++) {
      long first = Math.max(begin, (long) bitmap * ENTRIES);
      long last = Math.min(end, (bitmap + 1L) * ENTRIES);
      zeroes[bitmap] = (int) Math.max(0, last - first);
    }
    return zeroes;
  }

  /// Initializes a map in which only the superblock is allocated.
  void create() throws IOException {
    changed.set(0, index.length);
    claim(0);
    cursor = 1;
    overflowTree.create();
  }

  /// Loads the counts of the last commit.
  void load(SpaceMapRoot root) throws IOException {
    var counts = this.counts;
    indexBlock = root.bitmapRoot();
    overflowTree.open(root.refCountRoot());
    var indexBytes = transaction.readUncached(indexBlock, MetadataBlockKind.INDEX);
    for (int bitmap = 0; bitmap < index.length; bitmap++) {
      index[bitmap] =
          SpaceMapIndexEntry.read(
              MemorySegment.ofArray(indexBytes), SpaceMapIndexEntry.offsetInBlock(bitmap));
      var bytes = transaction.readUncached(index[bitmap].block(), MetadataBlockKind.BITMAP);
      SpaceMapBitmap.unpack(bytes, counts, bitmap * ENTRIES);
      var counted = SpaceMapIndexEntry.of(index[bitmap].block(), bytes);
      hasStaleHints |= index[bitmap].contradicts(counted);
      index[bitmap] = counted;
    }
    overflowTree.forEach(counts.length, overflow::put);
    for (int block = 0; block < counts.length; block++) {
      if (counts[block] != 0) {
        zeroes[block / ENTRIES]--;
        allocatedCount++;
        if (counts[block] > 1) {
          sharedCount++;
        }
        if (counts[block] == SpaceMapBitmap.OVERFLOW && !overflow.containsKey((long) block)) {
          throw new StorageException.Damaged(
              "the count of metadata block %d is not in the overflow tree".formatted(block),
              Remedy.manual("repair the metadata"));
        }
      }
    }
    overflow.keySet().removeIf(block -> counts[block.intValue()] != SpaceMapBitmap.OVERFLOW);
  }

  long blockCount() {
    return counts.length;
  }

  long freeCount() {
    return counts.length - allocatedCount;
  }

  long allocatableCount() {
    return freeCount() - heldCount - sealedHeldCount;
  }

  /// Returns the number of blocks with more than one reference.
  long sharedCount() {
    return sharedCount;
  }

  boolean isChanged() {
    return !changed.isEmpty();
  }

  int count(long block) {
    var counts = this.counts;
    if (block < 0 || block >= counts.length) {
      return 0;
    }
    int count = counts[(int) block] & COUNT;
    return count < SpaceMapBitmap.OVERFLOW
        ? count
        : overflow.getOrDefault(block, SpaceMapBitmap.OVERFLOW);
  }

  boolean isOrWasShared(long block) {
    var counts = this.counts;
    // A count of two or three, or a mark.
    return block >= 0 && block < counts.length && counts[(int) block] > 1;
  }

  /// Whether the block has a count of one and no mark.
  boolean isExclusive(long block) {
    return counts[(int) block] == 1;
  }

  void markWasShared(long block) {
    if (block > 0 && block < counts.length) {
      counts[(int) block] |= WAS_SHARED;
      wasShared.set((int) block);
    }
  }

  void clearWasShared(long block) {
    counts[(int) block] &= ~WAS_SHARED;
    wasShared.clear((int) block);
  }

  /// Allocates a free block with a count of one.
  long allocate() throws StorageException {
    if (allocatableCount() > 0) {
      var counts = this.counts;
      for (int pass = 0; pass < 2; pass++) {
        for (; cursor < counts.length; cursor++) {
          if (zeroes[cursor / ENTRIES] == 0) {
            cursor += ENTRIES - 1 - cursor % ENTRIES;
          } else if ((counts[cursor] & COUNT) == 0
              && !freed.get(cursor)
              && !sealedFreed.get(cursor)) {
            claim(cursor);
            return cursor++;
          }
        }
        cursor = 0;
      }
    }
    throw new StorageException.OutOfSpace(
        freeCount() == 0
            ? "all %d metadata blocks are in use; extend the metadata".formatted(blockCount())
            : ("the %d free metadata blocks cannot be reused before the next commit;"
                    + " commit, or extend the metadata")
                .formatted(freeCount()));
  }

  private void claim(int block) {
    counts[block] = 1;
    zeroes[block / ENTRIES]--;
    allocatedCount++;
    changed.set(block / ENTRIES);
  }

  void increment(long block) throws IOException {
    int count = requireUsed(block) + 1;
    if (count == 2) {
      sharedCount++;
    }
    setCount(block, Math.min(count, SpaceMapBitmap.OVERFLOW), 0);
    changed.set((int) block / ENTRIES);
    if (count >= SpaceMapBitmap.OVERFLOW) {
      overflow.put(block, count);
      if (count == SpaceMapBitmap.OVERFLOW) {
        overflowTree.add(block);
      } else {
        overflowTree.increment(block);
      }
    }
  }

  /// Returns whether that was the last reference.
  boolean decrement(long block) throws IOException {
    int count = requireUsed(block) - 1;
    if (count > 0) {
      wasShared.set((int) block);
    }
    if (count == 1) {
      sharedCount--;
    }
    setCount(block, Math.min(count, SpaceMapBitmap.OVERFLOW), count > 0 ? WAS_SHARED : 0);
    if (count >= SpaceMapBitmap.OVERFLOW) {
      overflow.put(block, count);
      overflowTree.decrement(block);
      return false;
    }
    changed.set((int) block / ENTRIES);
    if (count == SpaceMapBitmap.OVERFLOW - 1) {
      overflow.remove(block);
      overflowTree.decrement(block);
    } else if (count == 0) {
      zeroes[(int) block / ENTRIES]++;
      allocatedCount--;
      freed.set((int) block);
      heldCount++;
    }
    return count == 0;
  }

  private void setCount(long block, int count, int mark) {
    counts[(int) block] = (byte) ((counts[(int) block] & ~COUNT) | mark | count);
  }

  private int requireUsed(long block) throws StorageException {
    int count = count(block);
    if (count == 0) {
      throw new StorageException.Damaged(
          "metadata block %d is in use but its reference count is 0".formatted(block),
          Remedy.manual("check the metadata"));
    }
    return count;
  }

  /// Returns the worst-case blocks needed for `up` increments and `down` decrements of arbitrary
  /// blocks.
  long blocksToUpdateCounts(long up, long down) {
    return overflowTree.blocksToUpdateCounts(up, down, counts.length);
  }

  /// Returns the worst-case blocks that [#seal] needs: one per bitmap, plus the index.
  long blocksToSeal() {
    return index.length + 1L;
  }

  /// Appends free blocks. Their bitmaps are created when the transaction is sealed.
  void extend(long newBlockCount) {
    long oldBlockCount = counts.length;
    var added = zeroes(oldBlockCount, newBlockCount);
    for (int bitmap = 0; bitmap < zeroes.length; bitmap++) {
      added[bitmap] += zeroes[bitmap];
    }
    var newIndex = newIndex(newBlockCount);
    System.arraycopy(index, 0, newIndex, 0, index.length);
    changed.set(index.length, newIndex.length);
    if (newBlockCount > oldBlockCount) {
      // Old tools may not count the last bitmap's entries past the end as free.
      changed.set((int) ((oldBlockCount - 1) / ENTRIES));
    }
    zeroes = added;
    index = newIndex;
    counts = Arrays.copyOf(counts, (int) newBlockCount);
  }

  /// Writes every dirty bitmap, and the index, to new blocks. Allocating a block for one bitmap may
  /// dirty another, which is then relocated too. Each bitmap moves at most once.
  SpaceMapRoot seal() throws IOException {
    if (isChanged() || hasStaleHints) {
      long newIndexBlock = relocate(indexBlock);
      var moved = new BitSet();
      for (int bitmap; (bitmap = firstMissing(moved)) >= 0; ) {
        moved.set(bitmap);
        index[bitmap] = new SpaceMapIndexEntry(relocate(index[bitmap].block()), 0, 0);
      }
      moved.stream().forEach(this::writeBitmap);
      writeIndex(newIndexBlock);
      changed.clear();
      hasStaleHints = false;
    }
    sealedFreed = freed;
    sealedHeldCount = heldCount;
    sealMarks();
    freed = new BitSet();
    heldCount = 0;
    return new SpaceMapRoot(counts.length, allocatedCount, indexBlock, overflowTree.root());
  }

  private void sealMarks() {
    var counts = this.counts;
    for (int i = wasShared.nextSetBit(0); i >= 0; i = wasShared.nextSetBit(i + 1)) {
      counts[i] = (byte) ((counts[i] & ~WAS_SHARED) | SEALED_WAS_SHARED);
    }
    sealedWasShared = wasShared;
    wasShared = new BitSet();
  }

  /// A changed bitmap that is not in `moved`; -1 if there is none.
  private int firstMissing(BitSet moved) {
    var missing = (BitSet) changed.clone();
    missing.andNot(moved);
    return missing.nextSetBit(0);
  }

  /// Allocates a replacement for `block` and frees it. A `block` of 0 means that there is no
  /// previous location.
  private long relocate(long block) throws IOException {
    long newBlock = allocate();
    if (block != 0) {
      transaction.decrement(block);
    }
    return newBlock;
  }

  private void writeBitmap(int bitmap) {
    long block = index[bitmap].block();
    var bytes = transaction.newFrame(block, MetadataBlockKind.BITMAP).bytes();
    SpaceMapBitmap.pack(bytes, counts, bitmap * ENTRIES);
    index[bitmap] = SpaceMapIndexEntry.of(block, bytes);
  }

  private void writeIndex(long block) {
    var bytes = transaction.newFrame(block, MetadataBlockKind.INDEX).segment();
    for (int bitmap = 0; bitmap < index.length; bitmap++) {
      index[bitmap].write(bytes, SpaceMapIndexEntry.offsetInBlock(bitmap));
    }
    indexBlock = block;
  }

  /// Releases the blocks freed by the sealed transaction once it is durable.
  void complete() {
    sealedFreed = new BitSet();
    sealedHeldCount = 0;
    for (int i = sealedWasShared.nextSetBit(0); i >= 0; i = sealedWasShared.nextSetBit(i + 1)) {
      counts[i] &= ~SEALED_WAS_SHARED;
    }
    sealedWasShared = new BitSet();
  }
}
