package io.lumeo.thin.repair;

import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.NodeView;
import io.lumeo.thin.metadata.Mapping;

/// A node of a mapping tree as [MappingReader] read it. A leaf has runs: mappings that continue one
/// another, with the next virtual block, the next data block and the same time. Immutable.
final class MappingNode {
  /// No tree is deeper; one that seems so has a cycle.
  private static final int MAX_DEPTH = 64;

  /// What lies between the mappings of a run.
  static final long STEP = 1L << Mapping.TIME_BITS;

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

  MappingNode(NodeView node, long[] keys, long[] values, int[] lengths) {
    this.block = node.block();
    this.isLeaf = node.isLeaf();
    this.isUnderfull = node.isUnderfull();
    this.entryCount = node.entryCount();
    this.keys = keys;
    this.values = values;
    this.lengths = lengths;
  }

  /// Of a node that has entries.
  long lastKey() {
    return keys[keys.length - 1] + lengths[keys.length - 1] - 1;
  }

  /// Where a node is in its tree: it may hold the keys `[begin, end)`.
  record Place(long begin, long end, int depth) {
    static final Place ROOT = new Place(0, Long.MAX_VALUE, 0);

    Place child(MappingNode node, int index) {
      long childEnd = index + 1 == node.entryCount ? end : node.keys[index + 1];
      return new Place(node.keys[index], childEnd, depth + 1);
    }

    boolean holds(long firstKey, long lastKey) {
      return firstKey >= begin && lastKey < end;
    }

    /// @throws StorageException.Damaged if the node does not belong here
    void require(MappingNode node) throws StorageException.Damaged {
      if (depth > MAX_DEPTH) {
        throw new StorageException.Damaged(
            "node %d lies deeper than any tree is; check the metadata".formatted(node.block));
      }
      if (node.entryCount > 0 && !holds(node.keys[0], node.lastKey())) {
        throw new StorageException.Damaged(
            "node %d has keys %d to %d where %d to %d belong; check the metadata"
                .formatted(node.block, node.keys[0], node.lastKey(), begin, end - 1));
      }
    }
  }
}
