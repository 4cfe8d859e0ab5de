package io.lumeo.thin.repair;

import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTreeNodeView;
import io.lumeo.thin.metadata.BlockMapping;

/// A mapping tree node read by [MappingTreeReader]. A leaf is stored as runs: mappings with
/// consecutive virtual blocks, consecutive data blocks and the same time. Immutable.
final class MappingTreeNode {
  /// The maximum tree depth. A deeper tree has a cycle.
  private static final int MAX_DEPTH = 64;

  /// The difference between consecutive packed mappings in a run.
  static final long STEP = 1L << BlockMapping.TIME_BITS;

  final long block;
  final boolean isLeaf;
  final boolean isUnderfull;
  final int entryCount;

  /// The first key of each run, or the lowest of each child.
  final long[] keys;

  /// The first mapping of each run, or the block of each child.
  final long[] values;

  /// The length of each run; 1 for each child.
  final int[] lengths;

  MappingTreeNode(BTreeNodeView node, long[] keys, long[] values, int[] lengths) {
    this.block = node.block();
    this.isLeaf = node.isLeaf();
    this.isUnderfull = node.isUnderfull();
    this.entryCount = node.entryCount();
    this.keys = keys;
    this.values = values;
    this.lengths = lengths;
  }

  /// The node must not be empty.
  long lastKey() {
    return keys[keys.length - 1] + lengths[keys.length - 1] - 1;
  }

  /// A node's depth in its tree and its permitted key range `[begin, end)`.
  record NodeBounds(long begin, long end, int depth) {
    static final NodeBounds ROOT = new NodeBounds(0, Long.MAX_VALUE, 0);

    NodeBounds child(MappingTreeNode node, int index) {
      long childEnd = index + 1 == node.entryCount ? end : node.keys[index + 1];
      return new NodeBounds(node.keys[index], childEnd, depth + 1);
    }

    boolean contains(long firstKey, long lastKey) {
      return firstKey >= begin && lastKey < end;
    }

    /// @throws StorageException.Damaged if the node violates these bounds
    void validate(MappingTreeNode node) throws StorageException.Damaged {
      if (depth > MAX_DEPTH) {
        throw new StorageException.Damaged(
            "B-tree node %d exceeds the maximum tree depth; check the metadata"
                .formatted(node.block));
      }
      if (node.entryCount > 0 && !contains(node.keys[0], node.lastKey())) {
        throw new StorageException.Damaged(
            "B-tree node %d has keys %d to %d, outside its range %d to %d; check the metadata"
                .formatted(node.block, node.keys[0], node.lastKey(), begin, end - 1));
      }
    }
  }
}
