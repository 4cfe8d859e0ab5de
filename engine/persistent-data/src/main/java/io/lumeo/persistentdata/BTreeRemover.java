package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/// Removes entries from a [BTree] and deletes entire trees. A node that falls below one third full
/// borrows from a sibling or merges with it (Linux, `dm-btree-remove.c`).
final class BTreeRemover {
  private final TransactionManager transaction;
  private final BTreeValueType type;
  private final BTreeShadowPath path;

  BTreeRemover(TransactionManager transaction, BTreeValueType type, BTreeShadowPath path) {
    this.transaction = transaction;
    this.type = type;
    this.path = path;
  }

  /// Removes the entry of `key`, which must exist, and decrements its value. Returns the new root.
  long removeKey(long root, long key) throws IOException {
    path.follow(root, key);
    int index = BTreeNode.find(path.leaf(), key);
    removeFromLeaf(index, index + 1);
    return collapseRoot();
  }

  /// Removes one batch of the entries with keys in `[begin, end)`, of which `first` is the lowest.
  /// The batch is the topmost run of children on the path to `first` that lie entirely in the
  /// range, or else the leaf's entries in the range.
  BTreeRemovalResult removeBatch(long root, long begin, long first, long end) throws IOException {
    path.follow(root, first);
    long entries = removeBatch(begin, first, end);
    return new BTreeRemovalResult(collapseRoot(), entries);
  }

  private long removeBatch(long begin, long first, long end) throws IOException {
    long keyEnd = Long.MAX_VALUE;
    for (int level = 0; level < path.leafLevel(); level++) {
      var node = path.node(level);
      int count = BTreeNode.entryCount(node);
      int from = path.index(level);
      if (BTreeNode.key(node, from) < begin) {
        from++;
      }
      int to = from;
      while (to < count && (to + 1 < count ? BTreeNode.key(node, to + 1) : keyEnd) <= end) {
        to++;
      }
      if (to > from) {
        return removeChildren(level, from, to);
      }
      if (path.index(level) + 1 < count) {
        keyEnd = BTreeNode.key(node, path.index(level) + 1);
      }
    }
    int from = BTreeNode.ceiling(path.leaf(), first);
    int to = BTreeNode.ceiling(path.leaf(), end);
    int entries = to - from;
    removeFromLeaf(from, to);
    return entries;
  }

  private long removeChildren(int level, int from, int to) throws IOException {
    var node = path.node(level);
    long entries = 0;
    for (int i = from; i < to; i++) {
      entries += drop(BTreeNode.longValue(node, i), true);
    }
    BTreeNode.remove(node, from, to);
    rebalance(level);
    path.invalidate();
    return entries;
  }

  private void removeFromLeaf(int from, int to) throws IOException {
    var leaf = path.leaf();
    type.decrement(MemorySegment.ofArray(leaf), BTreeNode.valueOffset(leaf, from), to - from);
    BTreeNode.remove(leaf, from, to);
    if (isUnderfull(path.leafLevel())) {
      rebalance(path.leafLevel());
      path.invalidate();
    }
  }

  private boolean isUnderfull(int level) {
    var node = path.node(level);
    return level > 0
        && BTreeNode.entryCount(node) < BTreeNode.minEntries(node)
        && BTreeNode.entryCount(path.node(level - 1)) >= 2;
  }

  /// Restores the node at `level`, and then its ancestors, to one third full by redistributing
  /// entries evenly with a sibling or by merging with it.
  private void rebalance(int level) throws IOException {
    for (; isUnderfull(level); level--) {
      var parent = path.node(level - 1);
      int leftIndex = Math.max(0, path.index(level - 1) - 1);
      var left = path.shadowChild(parent, leftIndex).bytes();
      var right = path.shadowSibling(parent, leftIndex + 1, left);
      int leftCount = BTreeNode.entryCount(left);
      int rightCount = BTreeNode.entryCount(right.bytes());
      int total = leftCount + rightCount;
      if (total < 2 * (BTreeNode.minEntries(left) + 1)) {
        BTreeNode.moveLeft(left, right.bytes(), rightCount);
        BTreeNode.remove(parent, leftIndex + 1, leftIndex + 2);
        transaction.decrement(right.block());
      } else {
        if (leftCount < total / 2) {
          BTreeNode.moveLeft(left, right.bytes(), total / 2 - leftCount);
        } else {
          BTreeNode.moveRight(left, right.bytes(), leftCount - total / 2);
        }
        BTreeNode.setKey(parent, leftIndex + 1, BTreeNode.key(right.bytes(), 0));
        return;
      }
    }
  }

  /// Returns the root after a removal. A root with a single child is replaced by that child; a root
  /// without children becomes an empty leaf.
  private long collapseRoot() throws IOException {
    long block = path.root();
    while (true) {
      var node = transaction.node(block);
      if (BTreeNode.isLeaf(node) || BTreeNode.entryCount(node) > 1) {
        return block;
      }
      path.invalidate();
      var root = path.shadow(block);
      if (BTreeNode.entryCount(node) == 0) {
        BTreeNode.format(root.bytes(), BTreeNode.LEAF, type.sizeBytes());
        return root.block();
      }
      block = BTreeNode.longValue(node, 0);
      transaction.decrement(root.block());
    }
  }

  /// Drops one reference to the subtree of `root`. Returns the number of entries in the entire
  /// subtree if `countShared`, otherwise in the freed leaves.
  long drop(long root, boolean countShared) throws IOException {
    long entries = 0;
    var stack = new BlockStack();
    stack.push(root, true);
    while (!stack.isEmpty()) {
      boolean referenced = stack.isTopReferenced();
      long block = stack.pop();
      boolean freed = referenced && !transaction.isShared(block);
      if (freed || countShared) {
        var node = transaction.node(block);
        int count = BTreeNode.entryCount(node);
        if (!BTreeNode.isLeaf(node)) {
          for (int i = count - 1; i >= 0; i--) {
            stack.push(BTreeNode.longValue(node, i), freed);
          }
        } else {
          BTreeNode.requireValueSize(node, block, type.sizeBytes());
          entries += count;
          if (freed && count > 0) {
            type.decrement(MemorySegment.ofArray(node), BTreeNode.valueOffset(node, 0), count);
          }
        }
      }
      if (referenced) {
        transaction.decrement(block);
      }
    }
    return entries;
  }

  /// A stack of blocks still to visit, each flagged with whether it loses a reference or is only
  /// counted.
  private static final class BlockStack {
    private long[] blocks = new long[256];
    private int size;

    boolean isEmpty() {
      return size == 0;
    }

    void push(long block, boolean referenced) {
      if (size == blocks.length) {
        blocks = Arrays.copyOf(blocks, 2 * size);
      }
      blocks[size++] = referenced ? block : ~block;
    }

    boolean isTopReferenced() {
      return blocks[size - 1] >= 0;
    }

    long pop() {
      long block = blocks[--size];
      return block >= 0 ? block : ~block;
    }
  }
}
