package io.lumeo.thin.metadata;

import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BTreeNodeView;
import io.lumeo.persistentdata.BTreeNodeVisitor;
import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.TransactionManager;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/// Counts the data blocks that only a set of devices references, which deleting them all frees.
///
/// It follows the steps of a deletion without changing anything: a node or data block is freed when
/// its last reference is dropped, and only a freed node drops the references to its children. A
/// subtree that another device shares is therefore never entered. Not thread-safe.
public final class ExclusiveBlockCounter {
  private final int deviceCount;
  private final long begin;
  private final long end;
  private final Map<Long, Integer> droppedFromNodes = new HashMap<>();
  private final Map<Long, Integer> droppedFromData = new HashMap<>();
  private long count;

  /// Counts virtual blocks in `[begin, end)`. Devices share a block only at the same virtual
  /// address, so ranges can be counted separately.
  public ExclusiveBlockCounter(int deviceCount, long begin, long end) {
    this.deviceCount = deviceCount;
    this.begin = begin;
    this.end = end;
  }

  /// The result, after [PoolMetadata#countExclusive] was called once for each device.
  public long count() {
    return count;
  }

  void add(BTree mappings, long root, TransactionManager transaction, DiskSpaceMap dataMap)
      throws IOException {
    mappings.walk(
        root,
        begin,
        end,
        new BTreeNodeVisitor() {
          @Override
          public boolean visit(BTreeNodeView node, int depth) throws IOException {
            boolean isFreed = drop(droppedFromNodes, node.block(), transaction.count(node.block()));
            if (isFreed && node.isLeaf()) {
              countLeaf(node, dataMap);
            }
            return isFreed;
          }

          @Override
          public void onDamage(long block, long keyBegin, long keyEnd, IOException cause)
              throws IOException {
            throw cause;
          }
        });
  }

  private void countLeaf(BTreeNodeView leaf, DiskSpaceMap dataMap) throws IOException {
    for (int i = 0; i < leaf.entryCount(); i++) {
      long key = leaf.key(i);
      long block = BlockMapping.dataBlock(leaf.longValue(i));
      if (key >= begin && key < end && drop(droppedFromData, block, dataMap.count(block))) {
        count++;
      }
    }
  }

  /// Drops one reference to a block, and returns whether it was the last.
  private boolean drop(Map<Long, Integer> dropped, long block, long references) {
    if (references == 1) {
      return true;
    }
    // Each device accounts for at most one reference.
    if (references > deviceCount || dropped.merge(block, 1, Integer::sum) < references) {
      return false;
    }
    dropped.remove(block);
    return true;
  }
}
