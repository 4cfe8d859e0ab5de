package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Traverses the nodes of a [BTree] that can hold keys in a range. A node is accepted only if its
/// keys lie in the range that its parent assigns to it. The ranges of children are disjoint parts
/// of the parent's, so a traversal terminates even if a damaged tree has cycles.
final class BTreeWalker {
  private final TransactionManager transaction;
  private final int valueBytes;
  private final long begin;
  private final long end;

  /// Traverses the keys in `[begin, end)` of a tree with values of `valueBytes`.
  BTreeWalker(TransactionManager transaction, int valueBytes, long begin, long end) {
    this.transaction = transaction;
    this.valueBytes = valueBytes;
    this.begin = begin;
    this.end = end;
  }

  /// Visits the entries in ascending order until the visitor stops. Throws at the first damaged
  /// node.
  void forEachEntry(long root, BTreeEntryVisitor visitor) throws IOException {
    if (begin < end) {
      forEachEntry(rootRef(root), visitor);
    }
  }

  private boolean forEachEntry(NodeRef ref, BTreeEntryVisitor visitor) throws IOException {
    var node = ref.read();
    if (BTreeNode.isLeaf(node)) {
      return forEachEntryOfLeaf(node, visitor);
    }
    int count = BTreeNode.entryCount(node);
    for (int i = Math.max(0, BTreeNode.floor(node, begin)); i < count; i++) {
      if (BTreeNode.key(node, i) >= end || !forEachEntry(ref.child(node, i), visitor)) {
        return false;
      }
    }
    return true;
  }

  private boolean forEachEntryOfLeaf(byte[] leaf, BTreeEntryVisitor visitor) throws IOException {
    var segment = MemorySegment.ofArray(leaf).asReadOnly();
    int count = BTreeNode.entryCount(leaf);
    for (int i = BTreeNode.ceiling(leaf, begin); i < count; i++) {
      long key = BTreeNode.key(leaf, i);
      if (key >= end || !visitor.entry(key, segment, BTreeNode.valueOffset(leaf, i))) {
        return false;
      }
    }
    return true;
  }

  /// Visits the nodes from the root down, and reports damaged nodes to the visitor.
  void forEachNode(long root, BTreeNodeVisitor visitor) throws IOException {
    forEachNode(rootRef(root), visitor);
  }

  private void forEachNode(NodeRef ref, BTreeNodeVisitor visitor) throws IOException {
    if (ref.keyBegin >= end || ref.keyEnd <= begin) {
      return;
    }
    byte[] node;
    try {
      node = ref.read();
    } catch (IOException e) {
      visitor.onDamage(ref.block, ref.keyBegin, ref.keyEnd, e);
      return;
    }
    if (visitor.visit(new BTreeNodeView(ref.block, node), ref.depth) && !BTreeNode.isLeaf(node)) {
      int count = BTreeNode.entryCount(node);
      for (int i = 0; i < count; i++) {
        forEachNode(ref.child(node, i), visitor);
      }
    }
  }

  private NodeRef rootRef(long root) {
    return new NodeRef(root, 0, Long.MAX_VALUE, 0);
  }

  /// A parent's reference to a node: its block and its permitted key range.
  private final class NodeRef {
    final long block;
    final long keyBegin;
    final long keyEnd;
    final int depth;

    NodeRef(long block, long keyBegin, long keyEnd, int depth) {
      this.block = block;
      this.keyBegin = keyBegin;
      this.keyEnd = keyEnd;
      this.depth = depth;
    }

    byte[] read() throws IOException {
      if (depth == BTreeShadowPath.MAX_DEPTH) {
        throw BTreeNode.tooDeep(block);
      }
      var node = transaction.node(block);
      BTreeNode.requireKeysWithin(node, block, keyBegin, keyEnd);
      if (BTreeNode.isLeaf(node)) {
        BTreeNode.requireValueSize(node, block, valueBytes);
      }
      return node;
    }

    NodeRef child(byte[] node, int index) {
      boolean last = index + 1 == BTreeNode.entryCount(node);
      return new NodeRef(
          BTreeNode.longValue(node, index),
          BTreeNode.key(node, index),
          last ? keyEnd : BTreeNode.key(node, index + 1),
          depth + 1);
    }
  }
}
