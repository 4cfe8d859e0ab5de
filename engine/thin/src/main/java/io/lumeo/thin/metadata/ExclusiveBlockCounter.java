package io.lumeo.thin.metadata;

import io.lumeo.persistentdata.BTreeNodeView;
import io.lumeo.persistentdata.BTreeNodeVisitor;
import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.TransactionManager;
import java.io.IOException;

/// Counts the data blocks that only one device references. It skips shared nodes, because nothing
/// below them is exclusive.
final class ExclusiveBlockCounter implements BTreeNodeVisitor {
  private final TransactionManager transaction;
  private final DiskSpaceMap dataMap;
  private final long begin;
  private final long end;
  private long count;

  /// Counts virtual blocks in `[begin, end)`.
  ExclusiveBlockCounter(
      TransactionManager transaction, DiskSpaceMap dataMap, long begin, long end) {
    this.transaction = transaction;
    this.dataMap = dataMap;
    this.begin = begin;
    this.end = end;
  }

  long count() {
    return count;
  }

  @Override
  public boolean visit(BTreeNodeView node, int depth) throws IOException {
    if (transaction.isShared(node.block())) {
      return false;
    }
    if (node.isLeaf()) {
      countLeaf(node);
    }
    return true;
  }

  private void countLeaf(BTreeNodeView leaf) throws IOException {
    for (int i = 0; i < leaf.entryCount(); i++) {
      long key = leaf.key(i);
      if (key >= begin
          && key < end
          && dataMap.count(BlockMapping.dataBlock(leaf.longValue(i))) == 1) {
        count++;
      }
    }
  }

  @Override
  public void onDamage(long block, long keyBegin, long keyEnd, IOException cause)
      throws IOException {
    throw cause;
  }
}
