package io.lumeo.persistentdata;

import java.io.IOException;

/// Finds the next run of adjacent [BTree] leaves that no other tree references. Shared nodes are
/// not read.
final class ExclusiveLeafFinder {
  private final TransactionManager transaction;
  private final long begin;
  private final long maxKeys;
  private long foundBegin = -1;
  private long foundEnd;

  /// Searches for at most `maxKeys` keys, starting at `begin`.
  ExclusiveLeafFinder(TransactionManager transaction, long begin, long maxKeys) {
    this.transaction = transaction;
    this.begin = begin;
    this.maxKeys = maxKeys;
  }

  /// Returns the key range of the first run, or an empty range.
  KeyRange find(long root) throws IOException {
    search(root, 0, Long.MAX_VALUE, 0);
    return foundBegin < 0 ? new KeyRange(begin, begin) : new KeyRange(foundBegin, foundEnd);
  }

  /// Searches the subtree that covers `[keyBegin, keyEnd)`. Returns whether to continue after it.
  private boolean search(long block, long keyBegin, long keyEnd, int depth) throws IOException {
    if (depth == BTreeShadowPath.MAX_DEPTH) {
      throw BTreeNode.tooDeep(block);
    }
    if (transaction.isShared(block)) {
      return foundBegin < 0;
    }
    var node = transaction.node(block);
    int count = BTreeNode.entryCount(node);
    if (BTreeNode.isLeaf(node)) {
      int first = BTreeNode.ceiling(node, begin);
      if (first < count) {
        // Cover the leaf's entire key range, so that it can be dropped as a unit.
        long from = begin <= keyBegin ? keyBegin : BTreeNode.key(node, first);
        long to = keyEnd < Long.MAX_VALUE ? keyEnd : BTreeNode.key(node, count - 1) + 1;
        add(from, to);
      }
      return foundBegin < 0 || foundEnd < foundBegin + maxKeys;
    }
    for (int i = Math.max(0, BTreeNode.floor(node, begin)); i < count; i++) {
      long childEnd = i + 1 < count ? BTreeNode.key(node, i + 1) : keyEnd;
      if (!search(BTreeNode.longValue(node, i), BTreeNode.key(node, i), childEnd, depth + 1)) {
        return false;
      }
    }
    return true;
  }

  private void add(long from, long to) {
    if (foundBegin < 0) {
      foundBegin = from;
    }
    foundEnd = Math.min(to, foundBegin + maxKeys);
  }
}
