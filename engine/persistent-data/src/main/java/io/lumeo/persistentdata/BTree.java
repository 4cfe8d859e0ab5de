package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Objects;
import java.util.OptionalLong;

/// A copy-on-write B+tree in metadata blocks that maps keys to fixed-size values. An instance is
/// not bound to one tree: each method takes a root, and mutating methods return the new root, so
/// one instance serves all trees of a value type.
///
/// Nodes are shared between trees (a snapshot is an additional reference to a root) and shadowed on
/// write; see [TransactionManager]. Keys are `0 ≤ key < Long.MAX_VALUE`. [BTreeInserter] and
/// [BTreeRemover] keep every non-root node at least one third full.
///
/// **Thread safety.** As for [TransactionManager]: one writer, any number of readers.
public final class BTree {
  private final TransactionManager transaction;
  private final int valueBytes;
  private final BTreeShadowPath path;
  private final BTreeInserter insertion;
  private final BTreeRemover removal;

  /// Creates an accessor for trees whose values are of `type`.
  public BTree(TransactionManager transaction, BTreeValueType type) {
    this.transaction = transaction;
    this.valueBytes = type.sizeBytes();
    this.path = new BTreeShadowPath(transaction, type);
    this.insertion = new BTreeInserter(transaction, path);
    this.removal = new BTreeRemover(transaction, type, path);
  }

  /// Creates an empty tree and returns its root.
  ///
  /// @throws IOException if no metadata block is free
  public long createEmpty() throws IOException {
    var root = transaction.newFrame(MetadataBlockKind.BTREE_NODE);
    BTreeNode.format(root.bytes(), BTreeNode.LEAF, valueBytes);
    return root.block();
  }

  // Lookup

  /// Returns the 8-byte value of `key`, or `absent`.
  public long lookup(long root, long key, long absent) throws IOException {
    var leaf = leaf(root, key);
    int index = BTreeNode.find(leaf, key);
    return index >= 0 ? BTreeNode.longValue(leaf, index) : absent;
  }

  /// Like [#lookup], but returns `unknown` unless all nodes on the path are cached. Never blocks.
  ///
  /// @throws IOException if the tree is damaged
  public long lookupCached(long root, long key, long absent, long unknown) throws IOException {
    long block = root;
    for (int depth = 0; depth < BTreeShadowPath.MAX_DEPTH; depth++) {
      var node = transaction.cachedNode(block);
      if (node == null) {
        return unknown;
      }
      if (BTreeNode.isLeaf(node)) {
        BTreeNode.requireValueSize(node, block, valueBytes);
        int index = BTreeNode.find(node, key);
        return index >= 0 ? BTreeNode.longValue(node, index) : absent;
      }
      block = BTreeNode.longValue(node, BTreeNode.childFor(node, key));
    }
    throw BTreeNode.tooDeep(root);
  }

  /// Copies the value of `key` to the start of `value`. Returns whether the key exists.
  public boolean get(long root, long key, MemorySegment value) throws IOException {
    var leaf = leaf(root, key);
    int index = BTreeNode.find(leaf, key);
    if (index < 0) {
      return false;
    }
    MemorySegment.copy(
        leaf, BTreeNode.valueOffset(leaf, index), value, ValueLayout.JAVA_BYTE, 0, valueBytes);
    return true;
  }

  /// Returns the leaf whose key range covers `key`.
  byte[] leaf(long root, long key) throws IOException {
    long block = root;
    for (int depth = 0; depth < BTreeShadowPath.MAX_DEPTH; depth++) {
      var node = transaction.node(block);
      if (BTreeNode.isLeaf(node)) {
        BTreeNode.requireValueSize(node, block, valueBytes);
        return node;
      }
      block = BTreeNode.longValue(node, BTreeNode.childFor(node, key));
    }
    throw BTreeNode.tooDeep(root);
  }

  /// Returns whether any node on the path from the root to the leaf of `key` is shared, or was
  /// shared in the last durable commit. If so, another tree may see the same entry, now or after a
  /// crash.
  public boolean isPathShared(long root, long key) throws IOException {
    long block = root;
    for (int depth = 0; depth < BTreeShadowPath.MAX_DEPTH; depth++) {
      if (transaction.isOrWasShared(block)) {
        return true;
      }
      var node = transaction.node(block);
      if (BTreeNode.isLeaf(node)) {
        return false;
      }
      block = BTreeNode.longValue(node, BTreeNode.childFor(node, key));
    }
    throw BTreeNode.tooDeep(root);
  }

  /// Returns the highest key, if the tree is not empty.
  public OptionalLong highestKey(long root) throws IOException {
    var leaf = leaf(root, Long.MAX_VALUE);
    int count = BTreeNode.entryCount(leaf);
    return count == 0 ? OptionalLong.empty() : OptionalLong.of(BTreeNode.key(leaf, count - 1));
  }

  /// Returns an upper bound on the entry count, derived from the root and the tree's height.
  long maxEntries(long root, BTreeCostModel cost) throws IOException {
    var node = transaction.node(root);
    int rootEntries = BTreeNode.entryCount(node);
    for (int levels = 0; levels < BTreeShadowPath.MAX_DEPTH; levels++) {
      if (BTreeNode.isLeaf(node)) {
        return cost.maxEntriesUnder(rootEntries, levels);
      }
      node = transaction.node(BTreeNode.longValue(node, 0));
    }
    throw BTreeNode.tooDeep(root);
  }

  /// Returns the next range of at most `maxKeys` keys, at or after `begin`, that lies in unshared
  /// leaves. The range is empty if no such leaves remain. Shared nodes are not read. Removing these
  /// ranges one by one incrementally frees the blocks that a deletion would free in one step.
  public KeyRange exclusiveKeys(long root, long begin, long maxKeys) throws IOException {
    return new ExclusiveLeafFinder(transaction, begin, maxKeys).find(root);
  }

  // Traversal

  /// Visits the entries with keys in `[begin, end)` in ascending order. The tree must have 8-byte
  /// values.
  public void forEach(long root, long begin, long end, LongEntryVisitor visitor)
      throws IOException {
    forEach(
        root,
        begin,
        end,
        (key, node, offset) -> visitor.entry(key, node.get(LittleEndian.U64, offset)));
  }

  /// Visits the entries with keys in `[begin, end)` in ascending order.
  public void forEach(long root, long begin, long end, BTreeEntryVisitor visitor)
      throws IOException {
    new BTreeWalker(transaction, valueBytes, begin, end).forEachEntry(root, visitor);
  }

  /// Visits, in ascending order, the keys in `[begin, end)` at which two trees with 8-byte values
  /// differ. Subtrees that both share are not read. The trees must not be modified concurrently.
  ///
  /// @param absent the value reported for a missing entry; must differ from all real values
  public void forEachDifference(
      long olderRoot, long newerRoot, long begin, long end, long absent, BTreeDiffVisitor visitor)
      throws IOException {
    new BTreeDiff(transaction, begin, end, absent).forEach(olderRoot, newerRoot, visitor);
  }

  /// Visits all nodes of the tree, and reports damaged nodes to `visitor`.
  public void walk(long root, BTreeNodeVisitor visitor) throws IOException {
    walk(root, 0, Long.MAX_VALUE, visitor);
  }

  /// Visits the nodes that can hold keys in `[begin, end)`, and reports damaged nodes to `visitor`.
  public void walk(long root, long begin, long end, BTreeNodeVisitor visitor) throws IOException {
    new BTreeWalker(transaction, valueBytes, begin, end).forEachNode(root, visitor);
  }

  // Insertion

  /// Maps `key` to an 8-byte value; see [#insert(long, long, MemorySegment)].
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public long insert(long root, long key, long value) throws IOException {
    int index = ensureEntry(root, key);
    BTreeNode.setLongValue(path.leaf(), index, value);
    return path.root();
  }

  /// Maps `key` to the leading bytes of `value` and returns the new root. The tree takes over the
  /// caller's reference to the value's target. A replaced value is *not* decremented: its reference
  /// passes to the caller.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public long insert(long root, long key, MemorySegment value) throws IOException {
    int index = ensureEntry(root, key);
    var leaf = path.leaf();
    MemorySegment.copy(
        value, ValueLayout.JAVA_BYTE, 0, leaf, BTreeNode.valueOffset(leaf, index), valueBytes);
    return path.root();
  }

  /// Shadows and returns the leaf that covers `key`, for in-place updates. [#changedRoot] returns
  /// the new root.
  byte[] writableLeaf(long root, long key) throws IOException {
    path.follow(root, key);
    return path.leaf();
  }

  long changedRoot() {
    return path.root();
  }

  private int ensureEntry(long root, long key) throws IOException {
    return insertion.ensureEntry(root, Objects.checkIndex(key, Long.MAX_VALUE));
  }

  // Removal

  /// Removes the entry of `key`, if present, and decrements its value.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public BTreeRemovalResult remove(long root, long key) throws IOException {
    if (BTreeNode.find(leaf(root, key), key) < 0) {
      return new BTreeRemovalResult(root, 0);
    }
    return new BTreeRemovalResult(removal.removeKey(root, key), 1);
  }

  /// Removes the entries with keys in `[begin, end)` and decrements their values. Subtrees entirely
  /// within the range are dropped as a unit, but are still read to count their entries.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public BTreeRemovalResult removeRange(long root, long begin, long end) throws IOException {
    var done = new BTreeRemovalResult(root, 0);
    for (var first = firstKey(root, begin, end);
        first.isPresent();
        first = firstKey(done.root(), begin, end)) {
      var step = removal.removeBatch(done.root(), begin, first.getAsLong(), end);
      done = new BTreeRemovalResult(step.root(), done.count() + step.count());
    }
    return done;
  }

  private OptionalLong firstKey(long root, long begin, long end) throws IOException {
    var found = new long[] {-1};
    forEach(
        root,
        begin,
        end,
        (key, _, _) -> {
          found[0] = key;
          return false;
        });
    return found[0] < 0 ? OptionalLong.empty() : OptionalLong.of(found[0]);
  }

  /// Drops one reference to the tree. Descends only into nodes that lose their last reference.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void delete(long root) throws IOException {
    removal.drop(root, false);
  }
}
