package io.lumeo.persistentdata;

/// Computes the worst-case number of metadata blocks that a [BTree] update copies or creates. Every
/// non-root node is at least one third full, so the entry count bounds both the height and the
/// nodes per level, regardless of the tree's history.
///
/// Only the tree's own nodes are counted. Copying a shared node also increments the counts of its
/// targets; see [TransactionManager#blocksToUpdateCounts] and [DiskSpaceMap#blocksToUpdateCounts].
public final class BTreeCostModel {
  /// The maximum entries per node, and thus the maximum increments when a node is copied.
  public static final int MAX_CHILDREN = BTreeNode.maxEntries(BTreeNode.CHILD_BYTES);

  private static final int MIN_CHILDREN = MAX_CHILDREN / 3;

  private final int maxLeafEntries;
  private final int minLeafEntries;

  private BTreeCostModel(int maxLeafEntries) {
    this.maxLeafEntries = maxLeafEntries;
    this.minLeafEntries = maxLeafEntries / 3;
  }

  /// Returns the model for trees with values of `valueBytes`.
  public static BTreeCostModel ofValues(int valueBytes) {
    return new BTreeCostModel(BTreeNode.maxEntries(valueBytes));
  }

  /// Returns the maximum height of a tree with `entries` entries; at least one.
  public int levels(long entries) {
    int levels = 1;
    for (long nodes = leaves(entries); nodes > 1; nodes /= MIN_CHILDREN) {
      levels++;
    }
    return levels;
  }

  /// Returns the cost of replacing the given number of existing entries: the path from the root to
  /// each is copied.
  public long toReplace(long entries, long positions) {
    long blocks = 1;
    for (long nodes = leaves(entries); nodes > 1; nodes /= MIN_CHILDREN) {
      blocks += Math.min(positions, nodes);
    }
    return positions == 0 ? 0 : blocks;
  }

  /// Returns the cost of removing entries at the given number of positions. For each node on a
  /// path, a sibling may also be copied for rebalancing.
  public long toRemove(long entries, long positions) {
    return toReplace(entries, 2 * positions);
  }

  /// Returns the cost of updates at the given number of positions that may remove entries and add
  /// up to `added`, leaving at most `after`. In addition to copies of nodes and siblings, splits
  /// create nodes: on each level at most `added`, and at most the level's final node count.
  public long toAdd(long entries, long after, long added, long positions) {
    long blocks = toRemove(entries, positions);
    long levels = 0;
    for (long nodes = leaves(after); nodes > 1; nodes /= MIN_CHILDREN) {
      blocks += Math.min(added, nodes);
      levels++;
    }
    // Splitting the root creates two new nodes; any other split creates one.
    return added == 0 ? blocks : blocks + levels;
  }

  /// Returns the maximum leaf count. Entries that would fit in one leaf may still occupy several.
  private long leaves(long entries) {
    return Math.max(1, entries / minLeafEntries);
  }

  /// Returns the maximum node count of a tree with `entries` entries.
  public long nodes(long entries) {
    return Math.max(1, toReplace(entries, entries));
  }

  /// Returns the minimum entry count of `leaves` leaves.
  public long minEntries(long leaves) {
    return leaves * minLeafEntries;
  }

  /// Returns the maximum entry count of a tree, given its root's entry count and the number of
  /// levels below the root.
  long maxEntriesUnder(int rootEntries, int levelsBelow) {
    if (levelsBelow == 0) {
      return rootEntries;
    }
    long nodes = rootEntries;
    for (int level = 1; level < levelsBelow; level++) {
      nodes = Math.min(nodes * MAX_CHILDREN, TransactionManager.MAX_BLOCKS);
    }
    return nodes * maxLeafEntries;
  }
}
