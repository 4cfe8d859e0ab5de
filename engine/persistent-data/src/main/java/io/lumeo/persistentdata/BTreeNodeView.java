package io.lumeo.persistentdata;

import java.lang.foreign.MemorySegment;

/// A read-only view of a [BTree] node.
public final class BTreeNodeView {
  private final long block;
  private final byte[] node;

  BTreeNodeView(long block, byte[] node) {
    this.block = block;
    this.node = node;
  }

  /// The node's metadata block number.
  public long block() {
    return block;
  }

  /// Whether the node holds values rather than child pointers.
  public boolean isLeaf() {
    return BTreeNode.isLeaf(node);
  }

  public int entryCount() {
    return BTreeNode.entryCount(node);
  }

  /// The node's capacity in entries.
  public int maxEntries() {
    return BTreeNode.maxEntries(node);
  }

  /// The size of one value, in bytes.
  public int valueBytes() {
    return BTreeNode.valueBytes(node);
  }

  /// Whether the node has fewer entries than the minimum for a non-root node.
  public boolean isUnderfull() {
    return entryCount() < BTreeNode.minEntries(node);
  }

  public long key(int index) {
    return BTreeNode.key(node, index);
  }

  /// Returns an 8-byte value of a leaf.
  public long longValue(int index) {
    return BTreeNode.longValue(node, index);
  }

  /// The block of a child of an internal node.
  public long child(int index) {
    return BTreeNode.longValue(node, index);
  }

  /// The bytes of the node, read-only.
  public MemorySegment segment() {
    return MemorySegment.ofArray(node).asReadOnly();
  }

  /// Returns the offset of a value in [#segment].
  public long valueOffset(int index) {
    return BTreeNode.valueOffset(node, index);
  }
}
