package io.lumeo.persistentdata;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A B-tree from block to reference count for counts of three or more, which do not fit in a space
/// map's bitmaps. Its nodes are never shared.
///
/// **Thread safety.** One writer. Any thread may call [#count]; a call that races with an update of
/// the same block may return the old or the new count, or throw.
final class RefCountOverflowTree {
  private static final BTreeCostModel COST = BTreeCostModel.ofValues(Integer.BYTES);

  private final String name;
  private final BTree tree;
  private final MemorySegment value = MemorySegment.ofArray(new byte[Integer.BYTES]);
  private volatile long root;

  /// An upper bound on the entry count. The tree may be large, so entries are not counted on open.
  private long maxEntries;

  /// @param name the space map's name in messages: `data` or `metadata`
  RefCountOverflowTree(TransactionManager transaction, String name) {
    this.name = name;
    this.tree = new BTree(transaction, BTreeValueType.plain(Integer.BYTES));
  }

  void create() throws IOException {
    root = tree.createEmpty();
  }

  void open(long root) throws IOException {
    this.root = root;
    maxEntries = tree.maxEntries(root, COST);
  }

  long root() {
    return root;
  }

  /// A visitor for reference counts.
  @FunctionalInterface
  interface Visitor {
    void count(long block, int count) throws IOException;
  }

  /// Visits the counts of blocks below `end` in ascending order.
  void forEach(long end, Visitor visitor) throws IOException {
    tree.forEach(
        root,
        0,
        end,
        (block, leaf, offset) -> {
          visitor.count(block, leaf.get(LittleEndian.U32, offset));
          return true;
        });
  }

  /// Returns the count of a block that its bitmap marks as overflowed.
  int count(long block) throws IOException {
    var leaf = tree.leaf(root, block);
    int index = BTreeNode.find(leaf, block);
    if (index < 0) {
      throw missing(block);
    }
    return BTreeNode.intValue(leaf, index);
  }

  /// Adds a block whose count has just reached three.
  void add(long block) throws IOException {
    value.set(LittleEndian.U32, 0, SpaceMapBitmap.OVERFLOW);
    root = tree.insert(root, block, value);
    maxEntries++;
  }

  void increment(long block) throws IOException {
    adjust(block, 1);
  }

  /// Returns the new count, and removes the entry if the count now fits in a bitmap.
  int decrement(long block) throws IOException {
    int count = adjust(block, -1);
    if (count < SpaceMapBitmap.OVERFLOW) {
      root = tree.remove(root, block).root();
      maxEntries--;
    }
    return count;
  }

  /// Updates a count in place. The blocks of one mapping leaf hit the same few leaves here, so the
  /// tree's cached path is usually reused.
  private int adjust(long block, int difference) throws IOException {
    var leaf = tree.writableLeaf(root, block);
    root = tree.changedRoot();
    int index = BTreeNode.find(leaf, block);
    if (index < 0) {
      throw missing(block);
    }
    int count = BTreeNode.intValue(leaf, index) + difference;
    BTreeNode.setIntValue(leaf, index, count);
    return count;
  }

  /// Returns the worst-case metadata blocks that this tree needs for `up` increments and `down`
  /// decrements among `blockCount` blocks.
  long blocksToUpdateCounts(long up, long down, long blockCount) {
    long entries = Math.min(maxEntries, blockCount);
    return COST.toAdd(entries, Math.min(entries + up, blockCount), up, up + down);
  }

  private StorageException.Damaged missing(long block) {
    return new StorageException.Damaged(
        "the count of %s block %d is not in the overflow tree".formatted(name, block),
        Remedy.manual("check the metadata"));
  }
}
