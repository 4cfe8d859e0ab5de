package io.lumeo.persistentdata;

import java.io.IOException;

/// Compares two [BTree]s with 8-byte values by walking them in lockstep. A block that both trees
/// share holds the same entries and is not read, so the cost is proportional to the difference and
/// not to the size of the trees.
///
/// The trees may differ in height and in node boundaries. The cursor at the taller subtree descends
/// until both are at subtrees of equal height, because only those can be identical.
///
/// Nodes are validated as in [BTreeWalker], so the comparison also terminates on damaged trees.
final class BTreeDiff {
  private final TransactionManager transaction;
  private final long begin;
  private final long end;
  private final long absent;

  /// Compares the keys in `[begin, end)`, reporting `absent` for a missing entry.
  BTreeDiff(TransactionManager transaction, long begin, long end, long absent) {
    this.transaction = transaction;
    this.begin = begin;
    this.end = end;
    this.absent = absent;
  }

  /// Visits the differences in ascending order until the visitor stops.
  void forEach(long olderRoot, long newerRoot, BTreeDiffVisitor visitor) throws IOException {
    if (olderRoot == newerRoot) {
      return; // avoids reading nodes to find the heights
    }
    var older = new Cursor(olderRoot);
    var newer = new Cursor(newerRoot);
    boolean proceed = true;
    while (proceed && Math.min(older.from, newer.from) < end) {
      if (older.to <= newer.from) {
        proceed = !older.isEntry() || visitor.difference(older.from, older.value, absent);
        older.advance();
      } else if (newer.to <= older.from) {
        proceed = !newer.isEntry() || visitor.difference(newer.from, absent, newer.value);
        newer.advance();
      } else if (older.height != newer.height) {
        (older.height > newer.height ? older : newer).descend();
      } else if (older.value == newer.value) {
        older.skip();
        newer.skip();
      } else {
        proceed = !older.isEntry() || visitor.difference(older.from, older.value, newer.value);
        older.advance();
        newer.advance();
      }
    }
  }

  /// A position in one tree, either at an entry or at an unread subtree. All keys below [#from]
  /// have been processed.
  private final class Cursor {
    private static final int ENTRY = -1;

    private final int rootHeight;

    /// The ancestors of the position, indexed by height; a leaf has height 0.
    private final byte[][] path;

    private final int[] index;

    /// The exclusive upper key bound of each node on the path.
    private final long[] pathTo;

    /// The height of the subtree's root, or [#ENTRY].
    int height;

    /// The block of the subtree, or the value of the entry.
    long value;

    /// The inclusive lower key bound, or [Long#MAX_VALUE] at the end of the tree.
    long from;

    /// The exclusive upper key bound.
    long to = Long.MAX_VALUE;

    Cursor(long root) throws IOException {
      this.rootHeight = height(root);
      this.path = new byte[rootHeight + 1][];
      this.index = new int[rootHeight + 1];
      this.pathTo = new long[rootHeight + 1];
      this.height = rootHeight;
      this.value = root;
    }

    private int height(long root) throws IOException {
      long block = root;
      for (int height = 0; height < BTreeShadowPath.MAX_DEPTH; height++) {
        var node = transaction.node(block);
        if (BTreeNode.isLeaf(node)) {
          return height;
        }
        block = BTreeNode.longValue(node, 0);
      }
      throw BTreeNode.tooDeep(root);
    }

    boolean isEntry() {
      return height == ENTRY;
    }

    /// Moves past an entry, or into a subtree.
    void advance() throws IOException {
      if (isEntry()) {
        skip();
      } else {
        descend();
      }
    }

    /// Moves to the first child or entry that may be in range.
    void descend() throws IOException {
      var node = read();
      path[height] = node;
      pathTo[height] = to;
      index[height] =
          height == 0 ? BTreeNode.ceiling(node, begin) : Math.max(0, BTreeNode.floor(node, begin));
      height--;
      loadCurrent();
    }

    private byte[] read() throws IOException {
      var node = transaction.node(value);
      BTreeNode.requireKeysWithin(node, value, from, to);
      if (BTreeNode.isLeaf(node) != (height == 0)) {
        throw BTreeNode.damaged(value, "its height differs from that of its siblings");
      }
      if (height == 0) {
        BTreeNode.requireValueSize(node, value, Long.BYTES);
      }
      return node;
    }

    /// Moves past the current entry or subtree without reading it.
    void skip() {
      if (height == rootHeight) {
        end();
        return;
      }
      index[height + 1]++;
      loadCurrent();
    }

    private void end() {
      from = Long.MAX_VALUE;
      to = Long.MAX_VALUE;
    }

    /// Loads the item that the path points to, after leaving any exhausted nodes.
    private void loadCurrent() {
      while (index[height + 1] == BTreeNode.entryCount(path[height + 1])) {
        height++;
        if (height == rootHeight) {
          end();
          return;
        }
        index[height + 1]++;
      }
      var node = path[height + 1];
      int at = index[height + 1];
      from = BTreeNode.key(node, at);
      value = BTreeNode.longValue(node, at);
      if (isEntry()) {
        to = from + 1;
      } else {
        to = at + 1 < BTreeNode.entryCount(node) ? BTreeNode.key(node, at + 1) : pathTo[height + 1];
      }
    }
  }
}
