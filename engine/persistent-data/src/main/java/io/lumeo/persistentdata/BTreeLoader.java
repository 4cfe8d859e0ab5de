package io.lumeo.persistentdata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.zip.CRC32C;

/// Bulk-loads B-trees with 8-byte values from sorted entries, bottom up.
///
/// Identical nodes are stored once, so similar trees share them as snapshots do. To that end, node
/// boundaries depend on the keys and not on the number of preceding entries: after a difference,
/// two trees soon split at the same keys again.
///
/// Not thread-safe. The transaction may be committed between any two calls; no tree may be modified
/// before [#finish].
public final class BTreeLoader {
  private static final int MAX = BTreeNode.maxEntries(Long.BYTES);
  private static final int MIN = MAX / 3;

  private final TransactionManager transaction;
  private final BTreeValueType type;

  /// A hash table of all nodes, with linear probing: a checksum in the high half, the block in the
  /// low one.
  private final long[] stored;

  /// Nodes that have a count of one but are not referenced yet.
  private final BitSet unclaimed = new BitSet();

  private long nodeCount;

  /// A stored node that can become part of any number of trees.
  public record Node(long block, long firstKey, long lastKey, int entryCount) {}

  /// @param type increments the targets of the values, once per stored leaf
  public BTreeLoader(TransactionManager transaction, BTreeValueType type) {
    this.transaction = transaction;
    this.type = type;
    this.stored = new long[(int) (transaction.blockCount() * 3 / 2 + 1)];
  }

  /// Starts the leaf level of a tree, or of part of a tree.
  public Level leaves() {
    return new Level(BTreeNode.LEAF);
  }

  /// Builds a tree from the result of one [Level#finish] and returns its root. The caller owns one
  /// reference to the root.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public long buildTree(List<Node> leaves) throws IOException {
    if (leaves.isEmpty()) {
      return new BTree(transaction, type).createEmpty();
    }
    var nodes = leaves;
    while (nodes.size() > 1) {
      var parents = new Level(BTreeNode.INTERNAL);
      for (var node : nodes) {
        parents.add(node.firstKey(), node.block());
      }
      nodes = parents.finish();
    }
    claim(nodes.getFirst().block());
    return nodes.getFirst().block();
  }

  /// Returns the number of nodes stored so far.
  public long nodeCount() {
    return nodeCount;
  }

  /// Frees the leaves that no tree uses. The loader must not be used afterwards.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  public void finish() throws IOException {
    var tree = new BTree(transaction, type);
    for (int block : unclaimed.stream().toArray()) {
      tree.delete(block);
    }
  }

  /// The nodes of one level of a tree, from left to right. Keys must ascend.
  public final class Level {
    private final int flags;
    private final List<Node> nodes = new ArrayList<>();

    /// Pending entries. The capacity leaves enough for a valid node after a full one.
    private final long[] keys = new long[MAX + MIN];

    private final long[] values = new long[MAX + MIN];
    private int pending;

    private Level(int flags) {
      this.flags = flags;
    }

    /// Appends an entry.
    ///
    /// @throws IOException if the metadata is full, unreadable or damaged
    public void add(long key, long value) throws IOException {
      keys[pending] = key;
      values[pending++] = value;
      if (pending == keys.length) {
        emit(bestCut());
      }
    }

    /// Appends the entries of a node. Reuses the node itself unless that would leave a node
    /// underfull.
    ///
    /// @throws IOException if the metadata is full, unreadable or damaged
    public void add(Node node) throws IOException {
      if (node.entryCount() < MIN || (pending > 0 && pending < MIN)) {
        unpack(node);
      } else {
        flush();
        nodes.add(node);
      }
    }

    /// Returns the nodes of the level. None is underfull unless it is the only one.
    ///
    /// @throws IOException if the metadata is full, unreadable or damaged
    public List<Node> finish() throws IOException {
      if (pending > 0 && pending < MIN && !nodes.isEmpty()) {
        var lastKeys = Arrays.copyOf(keys, pending);
        var lastValues = Arrays.copyOf(values, pending);
        pending = 0;
        unpack(nodes.removeLast());
        for (int i = 0; i < lastKeys.length; i++) {
          add(lastKeys[i], lastValues[i]);
        }
      }
      flush();
      return List.copyOf(nodes);
    }

    private void unpack(Node node) throws IOException {
      var bytes = transaction.node(node.block());
      for (int i = 0; i < node.entryCount(); i++) {
        add(BTreeNode.key(bytes, i), BTreeNode.longValue(bytes, i));
      }
    }

    private void flush() throws IOException {
      if (pending > MAX) {
        emit(pending / 2);
      }
      if (pending > 0) {
        emit(pending);
      }
    }

    /// Returns the split point in the second half of a node where the keys cross the most aligned
    /// multiple of the node capacity. Contiguous keys thus fill their leaves.
    private int bestCut() {
      int best = MAX;
      long roundest = 0;
      for (int cut = MAX; cut >= MAX / 2; cut--) {
        long roundness = Long.highestOneBit((keys[cut - 1] / MAX) ^ (keys[cut] / MAX));
        if (roundness > roundest) {
          roundest = roundness;
          best = cut;
        }
      }
      // No multiple is crossed: a short node realigns the next one.
      return roundest == 0 ? MAX / 2 : best;
    }

    private void emit(int count) throws IOException {
      var node = new byte[TransactionManager.BLOCK_BYTES];
      BTreeNode.format(node, flags, Long.BYTES);
      BTreeNode.setEntryCount(node, count);
      for (int i = 0; i < count; i++) {
        BTreeNode.setKey(node, i, keys[i]);
        BTreeNode.setLongValue(node, i, values[i]);
      }
      nodes.add(new Node(findOrStore(node), keys[0], keys[count - 1], count));
      pending -= count;
      System.arraycopy(keys, count, keys, 0, pending);
      System.arraycopy(values, count, values, 0, pending);
    }
  }

  private long findOrStore(byte[] node) throws IOException {
    var crc = new CRC32C();
    crc.update(node);
    int slot = (int) (crc.getValue() % stored.length);
    for (; stored[slot] != 0; slot = (slot + 1) % stored.length) {
      int block = (int) stored[slot];
      if (stored[slot] >>> Integer.SIZE == crc.getValue()
          && isEqual(node, transaction.node(block))) {
        return block;
      }
    }
    long block = store(node);
    stored[slot] = (crc.getValue() << Integer.SIZE) | block;
    return block;
  }

  private static boolean isEqual(byte[] node, byte[] other) {
    return BTreeNode.flags(node) == BTreeNode.flags(other)
        && Arrays.equals(
            node,
            MetadataBlockHeader.BYTES,
            node.length,
            other,
            MetadataBlockHeader.BYTES,
            other.length);
  }

  private long store(byte[] node) throws IOException {
    var frame = transaction.newFrame(MetadataBlockKind.BTREE_NODE);
    MetadataBlockHeader.setBlockNumber(node, frame.block());
    System.arraycopy(node, 0, frame.bytes(), 0, node.length);
    unclaimed.set((int) frame.block());
    nodeCount++;
    int count = BTreeNode.entryCount(node);
    if (BTreeNode.isLeaf(node)) {
      type.increment(frame.segment(), BTreeNode.valueOffset(node, 0), count);
    } else {
      for (int i = 0; i < count; i++) {
        claim(BTreeNode.longValue(node, i));
      }
    }
    return frame.block();
  }

  private void claim(long block) throws IOException {
    if (unclaimed.get((int) block)) {
      unclaimed.clear((int) block);
    } else {
      transaction.increment(block);
    }
  }
}
