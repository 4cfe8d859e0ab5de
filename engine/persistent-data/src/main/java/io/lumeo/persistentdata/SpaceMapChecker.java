package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.List;

/// Validates an on-disk space map and compares it with observed reference counts. It reports every
/// structural problem and reads as much as it can. For metadata checks only; normal use opens the
/// space map.
///
/// The index's free-entry counts are hints that can be rebuilt from the bitmaps, so stale hints are
/// counted but are not problems. Neither is a count of allocated metadata blocks that is one too
/// high. thin-provisioning-tools 0.9.0 produces both.
public final class SpaceMapChecker {
  /// The number of blocks that one bitmap tracks.
  public static final int BLOCKS_PER_BITMAP = SpaceMapBitmap.ENTRIES;

  private static final int ENTRIES = SpaceMapBitmap.ENTRIES;

  /// Receives the results of the check.
  public interface Listener {
    /// Called for each metadata block that the space map itself references.
    void onReference(long block);

    /// Called with a one-line description of each problem.
    void onProblem(String problem);
  }

  private final TransactionManager transaction;
  private final String name;
  private final long blockCount;
  private final Listener listener;
  private final long[] bitmaps;
  private final SparseCountArray overflow;
  private final BitSet bitmapsInOverflow = new BitSet();
  private int staleHints;
  private boolean isOverflowComplete = true;
  private long allocated;
  private boolean isComplete = true;

  private SpaceMapChecker(
      TransactionManager transaction, String name, long blockCount, Listener listener) {
    this.transaction = transaction;
    this.name = name;
    this.blockCount = blockCount;
    this.listener = listener;
    this.overflow = new SparseCountArray(blockCount);
    this.bitmaps = new long[(int) Math.ceilDiv(blockCount, ENTRIES)];
  }

  /// Reads the metadata space map.
  ///
  /// @param transaction may be opened [without counts][TransactionManager#openWithoutSpaceMap]
  /// @throws IOException if the traversal fails; unreadable blocks are reported to the listener
  ///   instead
  public static SpaceMapChecker ofMetadata(
      TransactionManager transaction, SpaceMapRoot root, Listener listener) throws IOException {
    var counts = new SpaceMapChecker(transaction, "metadata", transaction.blockCount(), listener);
    counts.readOverflow(root.refCountRoot());
    counts.readIndexBlock(root.bitmapRoot());
    counts.compareAllocated(root.allocatedCount(), 1);
    return counts;
  }

  /// Reads a data space map.
  ///
  /// @param root its block count must not exceed the number that the metadata can track
  /// @throws IOException if the traversal fails; unreadable blocks are reported to the listener
  ///   instead
  public static SpaceMapChecker ofData(
      TransactionManager transaction, SpaceMapRoot root, Listener listener) throws IOException {
    var counts = new SpaceMapChecker(transaction, "data", root.blockCount(), listener);
    counts.readOverflow(root.refCountRoot());
    counts.readIndexTree(root.bitmapRoot());
    counts.compareAllocated(root.allocatedCount(), 0);
    return counts;
  }

  /// Reports a problem for each block whose stored count is readable and differs from its count in
  /// `seen`.
  ///
  /// @param scanComplete false if there may be more references than were seen
  public void compare(ReferenceCounts seen, boolean scanComplete) throws IOException {
    for (int bitmap = 0; bitmap < bitmaps.length; bitmap++) {
      if (bitmaps[bitmap] != 0) {
        compareBitmap(bitmap, seen, scanComplete);
      }
    }
  }

  private void compareBitmap(int bitmap, ReferenceCounts seen, boolean scanComplete)
      throws IOException {
    boolean inOverflow = bitmapsInOverflow.get(bitmap);
    long first = (long) bitmap * ENTRIES;
    for (long word :
        SpaceMapBitmap.toLongs(transaction.bytes(bitmaps[bitmap], MetadataBlockKind.BITMAP))) {
      long end = Math.min(blockCount, first + SpaceMapBitmap.ENTRIES_PER_WORD);
      if (inOverflow || word != seen.word(first) || SpaceMapBitmap.overflowing(word) != 0) {
        for (long block = first; block < end; block++) {
          compareBlock(block, SpaceMapBitmap.get(word, block), seen.get(block), scanComplete);
        }
      }
      first = end;
    }
  }

  /// A bitmap entry must be marked as overflowed if and only if the overflow tree has the block.
  private void compareBlock(long block, int entry, int seen, boolean scanComplete) {
    int large = overflow.get(block);
    if (entry == SpaceMapBitmap.OVERFLOW && large == 0) {
      if (isOverflowComplete) {
        listener.onProblem(
            "the count of %s block %d is not in the overflow tree".formatted(name, block));
      }
      return;
    }
    if (entry != SpaceMapBitmap.OVERFLOW && large != 0) {
      listener.onProblem(
          "%s block %d has a count of %d in its bitmap but is also in the overflow tree"
              .formatted(name, block, entry));
    }
    int counted = entry == SpaceMapBitmap.OVERFLOW ? large : entry;
    if (scanComplete ? counted != seen : counted < seen) {
      listener.onProblem(
          "%s block %d has %d references but a reference count of %d"
              .formatted(name, block, seen, counted));
    }
  }

  /// Returns the number of bitmaps with wrong free-entry hints in the index.
  public int staleHints() {
    return staleHints;
  }

  /// Returns the number of blocks with a non-zero count in the readable bitmaps.
  public long allocatedCount() {
    return allocated;
  }

  private void readOverflow(long root) throws IOException {
    var tree = new BTree(transaction, BTreeValueType.plain(Integer.BYTES));
    listener.onReference(root);
    tree.walk(
        root,
        new TreeReader() {
          @Override
          void entry(long key, MemorySegment leaf, long offset) {
            int count = leaf.get(LittleEndian.U32, offset);
            if (key >= blockCount) {
              listener.onProblem(
                  ("the %s space map has a reference count for block %d, but there are only"
                          + " %d blocks")
                      .formatted(name, key, blockCount));
            } else if (count < SpaceMapBitmap.OVERFLOW) {
              listener.onProblem(
                  "the overflow tree of the %s space map lists block %d with a count of only %d"
                      .formatted(name, key, count));
            } else {
              overflow.set(key, count);
              bitmapsInOverflow.set((int) (key / ENTRIES));
            }
          }

          @Override
          void onUnreadable() {
            isOverflowComplete = false;
          }
        });
  }

  private void readIndexBlock(long block) throws IOException {
    listener.onReference(block);
    MemorySegment index;
    try {
      index = transaction.read(block, MetadataBlockKind.INDEX);
    } catch (IOException e) {
      isComplete = false;
      listener.onProblem(String.valueOf(e.getMessage()));
      return;
    }
    for (int bitmap = 0; bitmap < bitmaps.length; bitmap++) {
      readBitmap(bitmap, SpaceMapIndexEntry.read(index, SpaceMapIndexEntry.offsetInBlock(bitmap)));
    }
  }

  private void readIndexTree(long root) throws IOException {
    var found = new boolean[bitmaps.length];
    listener.onReference(root);
    new BTree(transaction, BTreeValueType.plain(SpaceMapIndexEntry.BYTES))
        .walk(
            root,
            new TreeReader() {
              @Override
              void entry(long key, MemorySegment leaf, long offset) throws IOException {
                if (key >= bitmaps.length) {
                  listener.onProblem(
                      "the data space map has an unexpected bitmap %d; it needs only %d bitmaps"
                          .formatted(key, bitmaps.length));
                } else {
                  found[(int) key] = true;
                  readBitmap((int) key, SpaceMapIndexEntry.read(leaf, offset));
                }
              }

              @Override
              void onUnreadable() {
                isComplete = false;
              }
            });
    for (int bitmap = 0; bitmap < found.length; bitmap++) {
      if (!found[bitmap]) {
        isComplete = false;
        listener.onProblem("the data space map has no bitmap %d".formatted(bitmap));
      }
    }
  }

  private void readBitmap(int bitmap, SpaceMapIndexEntry entry) {
    listener.onReference(entry.block());
    byte[] bytes;
    try {
      bytes = transaction.bytes(entry.block(), MetadataBlockKind.BITMAP);
    } catch (IOException e) {
      isComplete = false;
      listener.onProblem(String.valueOf(e.getMessage()));
      return;
    }
    bitmaps[bitmap] = entry.block();
    int entries = (int) Math.min(ENTRIES, blockCount - (long) bitmap * ENTRIES);
    int zeroes = SpaceMapBitmap.zeroCount(bytes);
    int stray = entries == ENTRIES ? 0 : SpaceMapBitmap.nonZeroCount(bytes, entries);
    if (stray > 0) {
      listener.onProblem(
          "bitmap %d of the %s space map has %d allocated blocks past the end of the device"
              .formatted(bitmap, name, stray));
    }
    int freeBlocks = zeroes - (ENTRIES - entries) + stray;
    // Old tools count the last bitmap's free entries only up to the last block.
    boolean miscounts = entry.freeCount() != zeroes && entry.freeCount() != freeBlocks;
    int skipped = freeBlocks == 0 ? 0 : Math.min(entries, entry.noneFreeBefore());
    if (miscounts || SpaceMapBitmap.findZero(bytes, 0, skipped, List.of()) >= 0) {
      staleHints++;
    }
    allocated += entries - freeBlocks;
  }

  private void compareAllocated(long recorded, long tolerance) {
    if (isComplete && (recorded < allocated || recorded > allocated + tolerance)) {
      listener.onProblem(
          "the %s space map records %d allocated blocks, but its bitmaps have %d"
              .formatted(name, recorded, allocated));
    }
  }

  /// Reads one of the space map's own trees, which are never shared.
  private abstract class TreeReader implements BTreeNodeVisitor {
    abstract void entry(long key, MemorySegment leaf, long offset) throws IOException;

    /// Part of the tree could not be read.
    abstract void onUnreadable();

    @Override
    public boolean visit(BTreeNodeView node, int depth) throws IOException {
      if (depth > 0 && node.isUnderfull()) {
        listener.onProblem(
            "B-tree node %d has only %d of %d entries"
                .formatted(node.block(), node.entryCount(), node.maxEntries()));
      }
      for (int i = 0; i < node.entryCount(); i++) {
        if (node.isLeaf()) {
          entry(node.key(i), node.segment(), node.valueOffset(i));
        } else {
          listener.onReference(node.child(i));
        }
      }
      return true;
    }

    @Override
    public void onDamage(long block, long keyBegin, long keyEnd, IOException cause) {
      onUnreadable();
      listener.onProblem(String.valueOf(cause.getMessage()));
    }
  }
}
