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
public final class StoredCounts {
  /// The number of blocks that one bitmap tracks.
  public static final int BLOCKS_PER_BITMAP = Bitmap.ENTRIES;

  private static final int ENTRIES = Bitmap.ENTRIES;

  /// Receives the results of the check.
  public interface Listener {
    /// Called for each metadata block that the space map itself references.
    void pointer(long block);

    /// Called with a one-line description of each problem.
    void problem(String problem);
  }

  private final TransactionManager transaction;
  private final String name;
  private final long blockCount;
  private final Listener listener;
  private final long[] bitmaps;
  private final SparseCounts overflow;
  private final BitSet bitmapsInOverflow = new BitSet();
  private int staleHints;
  private boolean isOverflowWhole = true;
  private long allocated;
  private boolean isWhole = true;

  private StoredCounts(
      TransactionManager transaction, String name, long blockCount, Listener listener) {
    this.transaction = transaction;
    this.name = name;
    this.blockCount = blockCount;
    this.listener = listener;
    this.overflow = new SparseCounts(blockCount);
    this.bitmaps = new long[(int) Math.ceilDiv(blockCount, ENTRIES)];
  }

  /// Reads the metadata space map.
  ///
  /// @param transaction may be opened [without counts][TransactionManager#openUncounted]
  /// @throws IOException if the traversal fails; unreadable blocks are reported to the listener
  ///     instead
  public static StoredCounts ofMetadata(
      TransactionManager transaction, SpaceMapRoot root, Listener listener) throws IOException {
    var counts = new StoredCounts(transaction, "metadata", transaction.blockCount(), listener);
    counts.readOverflow(root.refCountRoot());
    counts.readIndexBlock(root.bitmapRoot());
    counts.compareAllocated(root.allocatedCount(), 1);
    return counts;
  }

  /// Reads a data space map.
  ///
  /// @param root its block count must not exceed the number that the metadata can track
  /// @throws IOException if the traversal fails; unreadable blocks are reported to the listener
  ///     instead
  public static StoredCounts ofData(
      TransactionManager transaction, SpaceMapRoot root, Listener listener) throws IOException {
    var counts = new StoredCounts(transaction, "data", root.blockCount(), listener);
    counts.readOverflow(root.refCountRoot());
    counts.readIndexTree(root.bitmapRoot());
    counts.compareAllocated(root.allocatedCount(), 0);
    return counts;
  }

  /// Reports a problem for each block whose stored count is readable and differs from its count in
  /// `seen`.
  ///
  /// @param sawEverything false if there may be more references than were seen
  /// @throws IOException if a metadata block is unreadable or damaged
  public void compare(ReferenceCounts seen, boolean sawEverything) throws IOException {
    for (int bitmap = 0; bitmap < bitmaps.length; bitmap++) {
      if (bitmaps[bitmap] != 0) {
        compareBitmap(bitmap, seen, sawEverything);
      }
    }
  }

  private void compareBitmap(int bitmap, ReferenceCounts seen, boolean sawEverything)
      throws IOException {
    boolean inOverflow = bitmapsInOverflow.get(bitmap);
    long first = (long) bitmap * ENTRIES;
    for (long word : Bitmap.words(transaction.bytes(bitmaps[bitmap], BlockKind.BITMAP))) {
      long end = Math.min(blockCount, first + Bitmap.ENTRIES_PER_WORD);
      if (inOverflow || word != seen.word(first) || Bitmap.overflowing(word) != 0) {
        for (long block = first; block < end; block++) {
          compareBlock(block, Bitmap.get(word, block), seen.get(block), sawEverything);
        }
      }
      first = end;
    }
  }

  /// A bitmap entry must be marked as overflowed if and only if the overflow tree has the block.
  private void compareBlock(long block, int entry, int seen, boolean sawEverything) {
    int large = overflow.get(block);
    if (entry == Bitmap.OVERFLOW && large == 0) {
      if (isOverflowWhole) {
        listener.problem(
            "the count of %s block %d is not in the overflow tree".formatted(name, block));
      }
      return;
    }
    if (entry != Bitmap.OVERFLOW && large != 0) {
      listener.problem(
          "%s block %d has a count of %d in its bitmap but is also in the overflow tree"
              .formatted(name, block, entry));
    }
    int counted = entry == Bitmap.OVERFLOW ? large : entry;
    if (sawEverything ? counted != seen : counted < seen) {
      listener.problem(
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
    var tree = new BTree(transaction, ValueType.plain(Integer.BYTES));
    listener.pointer(root);
    tree.walk(
        root,
        new TreeReader() {
          @Override
          void entry(long key, MemorySegment leaf, long offset) {
            int count = leaf.get(LittleEndian.U32, offset);
            if (key >= blockCount) {
              listener.problem(
                  "the %s space map has a count for block %d, but there are only %d blocks"
                      .formatted(name, key, blockCount));
            } else if (count < Bitmap.OVERFLOW) {
              listener.problem(
                  "the overflow tree of the %s space map lists block %d with a count of only %d"
                      .formatted(name, key, count));
            } else {
              overflow.set(key, count);
              bitmapsInOverflow.set((int) (key / ENTRIES));
            }
          }

          @Override
          void lost() {
            isOverflowWhole = false;
          }
        });
  }

  private void readIndexBlock(long block) throws IOException {
    listener.pointer(block);
    MemorySegment index;
    try {
      index = transaction.read(block, BlockKind.INDEX);
    } catch (IOException e) {
      isWhole = false;
      listener.problem(String.valueOf(e.getMessage()));
      return;
    }
    for (int bitmap = 0; bitmap < bitmaps.length; bitmap++) {
      readBitmap(bitmap, IndexEntry.read(index, IndexEntry.offsetInBlock(bitmap)));
    }
  }

  private void readIndexTree(long root) throws IOException {
    var found = new boolean[bitmaps.length];
    listener.pointer(root);
    new BTree(transaction, ValueType.plain(IndexEntry.BYTES))
        .walk(
            root,
            new TreeReader() {
              @Override
              void entry(long key, MemorySegment leaf, long offset) throws IOException {
                if (key >= bitmaps.length) {
                  listener.problem(
                      "the data space map has an unexpected bitmap %d; it needs only %d bitmaps"
                          .formatted(key, bitmaps.length));
                } else {
                  found[(int) key] = true;
                  readBitmap((int) key, IndexEntry.read(leaf, offset));
                }
              }

              @Override
              void lost() {
                isWhole = false;
              }
            });
    for (int bitmap = 0; bitmap < found.length; bitmap++) {
      if (!found[bitmap]) {
        isWhole = false;
        listener.problem("the data space map has no bitmap %d".formatted(bitmap));
      }
    }
  }

  private void readBitmap(int bitmap, IndexEntry entry) {
    listener.pointer(entry.block());
    byte[] bytes;
    try {
      bytes = transaction.bytes(entry.block(), BlockKind.BITMAP);
    } catch (IOException e) {
      isWhole = false;
      listener.problem(String.valueOf(e.getMessage()));
      return;
    }
    bitmaps[bitmap] = entry.block();
    int entries = (int) Math.min(ENTRIES, blockCount - (long) bitmap * ENTRIES);
    int zeroes = Bitmap.zeroCount(bytes);
    int stray = entries == ENTRIES ? 0 : Bitmap.nonZeroCount(bytes, entries);
    if (stray > 0) {
      listener.problem(
          "bitmap %d of the %s space map has %d allocated blocks past the end of the device"
              .formatted(bitmap, name, stray));
    }
    int freeBlocks = zeroes - (ENTRIES - entries) + stray;
    // Old tools count the last bitmap's free entries only up to the last block.
    boolean miscounts = entry.freeCount() != zeroes && entry.freeCount() != freeBlocks;
    int skipped = freeBlocks == 0 ? 0 : Math.min(entries, entry.noneFreeBefore());
    if (miscounts || Bitmap.findZero(bytes, 0, skipped, List.of()) >= 0) {
      staleHints++;
    }
    allocated += entries - freeBlocks;
  }

  private void compareAllocated(long recorded, long tolerance) {
    if (isWhole && (recorded < allocated || recorded > allocated + tolerance)) {
      listener.problem(
          "the %s space map records %d allocated blocks, but its bitmaps have %d"
              .formatted(name, recorded, allocated));
    }
  }

  /// Reads one of the space map's own trees, which are never shared.
  private abstract class TreeReader implements NodeVisitor {
    abstract void entry(long key, MemorySegment leaf, long offset) throws IOException;

    /// Part of the tree could not be read.
    abstract void lost();

    @Override
    public boolean visit(NodeView node, int depth) throws IOException {
      if (depth > 0 && node.isUnderfull()) {
        listener.problem(
            "node %d has only %d of %d entries"
                .formatted(node.block(), node.entryCount(), node.maxEntries()));
      }
      for (int i = 0; i < node.entryCount(); i++) {
        if (node.isLeaf()) {
          entry(node.key(i), node.segment(), node.valueOffset(i));
        } else {
          listener.pointer(node.child(i));
        }
      }
      return true;
    }

    @Override
    public void damaged(long block, long keyBegin, long keyEnd, IOException why) {
      lost();
      listener.problem(String.valueOf(why.getMessage()));
    }
  }
}
