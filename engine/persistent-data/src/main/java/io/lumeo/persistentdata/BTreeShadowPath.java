package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A root-to-leaf path in a B-tree on which every node is shadowed and writable.
///
/// The path is cached, so repeated updates of one leaf need no new traversal. Incrementing the
/// blocks of a copied leaf causes hundreds of such updates.
final class BTreeShadowPath {
  /// The maximum tree depth. It guards against cycles in damaged trees.
  static final int MAX_DEPTH = 64;

  private static final int NO_PATH = -1;

  private final TransactionManager transaction;
  private final BTreeValueType type;

  /// The nodes from the root to the leaf, and in each internal one the index of the next.
  private final MetadataCacheFrame[] nodes = new MetadataCacheFrame[MAX_DEPTH];

  private final int[] indexes = new int[MAX_DEPTH];
  private int leafLevel = NO_PATH;

  /// The key range that the leaf covers, `[keyBegin, keyEnd)`.
  private long keyBegin;

  private long keyEnd;

  BTreeShadowPath(TransactionManager transaction, BTreeValueType type) {
    this.transaction = transaction;
    this.type = type;
  }

  /// Descends to the leaf of `key`, shadowing each node and lowering its first key to `key` if it
  /// is greater.
  void follow(long root, long key) throws IOException {
    if (!isValidFor(root, key)) {
      walk(root, key);
    }
  }

  /// Returns whether the cached path can be reused for `key`. A node on it may have been shared in
  /// the meantime, even briefly, which must be propagated to its children.
  private boolean isValidFor(long root, long key) {
    if (leafLevel == NO_PATH || nodes[0].block() != root || key < keyBegin || key >= keyEnd) {
      return false;
    }
    for (int level = 0; level <= leafLevel; level++) {
      if (!transaction.isExclusive(nodes[level])) {
        return false;
      }
    }
    return true;
  }

  private void walk(long root, long key) throws IOException {
    invalidate();
    keyBegin = 0;
    keyEnd = Long.MAX_VALUE;
    long block = root;
    for (int level = 0; level < MAX_DEPTH; level++) {
      var frame = shadow(block);
      var node = frame.bytes();
      nodes[level] = frame;
      if (level > 0) {
        BTreeNode.setLongValue(node(level - 1), indexes[level - 1], frame.block());
      }
      if (BTreeNode.isLeaf(node)) {
        BTreeNode.requireValueSize(node, block, type.sizeBytes());
        leafLevel = level;
        return;
      }
      if (key < BTreeNode.key(node, 0)) {
        BTreeNode.setKey(node, 0, key);
      }
      int index = BTreeNode.childFor(node, key);
      indexes[level] = index;
      keyBegin = BTreeNode.key(node, index);
      if (index + 1 < BTreeNode.entryCount(node)) {
        keyEnd = BTreeNode.key(node, index + 1);
      }
      block = BTreeNode.longValue(node, index);
    }
    throw BTreeNode.tooDeep(root);
  }

  /// Must be called after entries are moved into or out of nodes on the path.
  void invalidate() {
    leafLevel = NO_PATH;
  }

  long root() {
    return nodes[0].block();
  }

  int leafLevel() {
    return leafLevel;
  }

  byte[] leaf() {
    return node(leafLevel);
  }

  byte[] node(int level) {
    return nodes[level].bytes();
  }

  /// In the internal node at `level`, the entry that the path goes through.
  int index(int level) {
    return indexes[level];
  }

  /// Returns a writable version of the node for one of its references.
  MetadataCacheFrame shadow(long block) throws IOException {
    boolean shared = transaction.isShared(block);
    boolean wasShared = !shared && transaction.isOrWasShared(block);
    var node = transaction.shadow(block, MetadataBlockKind.BTREE_NODE);
    if (shared) {
      incrementValues(node.bytes());
    } else if (wasShared) {
      propagateWasShared(node);
    }
    return node;
  }

  /// Shadows a child of a writable node.
  MetadataCacheFrame shadowChild(byte[] parent, int index) throws IOException {
    var child = shadow(BTreeNode.longValue(parent, index));
    BTreeNode.setLongValue(parent, index, child.block());
    return child;
  }

  /// Like [#shadowChild], for a sibling that will exchange entries with `node`.
  MetadataCacheFrame shadowSibling(byte[] parent, int index, byte[] node) throws IOException {
    var sibling = shadowChild(parent, index);
    BTreeNode.verifyCompatible(node, sibling.bytes());
    return sibling;
  }

  /// Moves the was-shared mark from a node to its children. In the last durable commit another tree
  /// reached them through the node, and they must keep the mark wherever they are moved.
  private void propagateWasShared(MetadataCacheFrame frame) throws IOException {
    var node = frame.bytes();
    int count = BTreeNode.entryCount(node);
    if (!BTreeNode.isLeaf(node)) {
      for (int i = 0; i < count; i++) {
        transaction.markWasShared(BTreeNode.longValue(node, i));
      }
    } else if (count > 0) {
      type.markWereShared(MemorySegment.ofArray(node), BTreeNode.valueOffset(node, 0), count);
    }
    transaction.clearWasShared(frame.block());
  }

  private void incrementValues(byte[] node) throws IOException {
    int count = BTreeNode.entryCount(node);
    if (!BTreeNode.isLeaf(node)) {
      for (int i = 0; i < count; i++) {
        transaction.increment(BTreeNode.longValue(node, i));
      }
    } else if (count > 0) {
      type.increment(MemorySegment.ofArray(node), BTreeNode.valueOffset(node, 0), count);
    }
  }
}
