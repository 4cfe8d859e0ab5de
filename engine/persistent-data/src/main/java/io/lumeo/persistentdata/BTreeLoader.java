package io.lumeo.persistentdata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.zip.CRC32C;

/// Bulk-loads B-trees with values of eight bytes: from sorted entries, bottom up.
///
/// Equal nodes are stored once, so trees that are alike share them as snapshots do. For that, where
/// a node ends depends on its keys and not on how many came before: after a difference, two trees
/// soon cut at the same places again.
///
/// Not thread-safe. The transaction may be committed between any two calls; no tree may be changed
/// before [#finish].
public final class BTreeLoader {
  private static final int MAX = BTreeNode.maxEntries(Long.BYTES);
  private static final int MIN = MAX / 3;

  private final TransactionManager transaction;
  private final ValueType type;

  /// A hash table of all nodes, with linear probing: a checksum in the high half, the block in the
  /// low one.
  private final long[] stored;

  /// Nodes that are counted once and that nothing refers to yet.
  private final BitSet unclaimed = new BitSet();

  private long nodeCount;

  /// A node that is stored, and can become part of any number of trees.
  public record Node(long block, long firstKey, long lastKey, int entryCount) {}

  /// @param type counts what the values refer to, once for each leaf that is stored
  public BTreeLoader(TransactionManager transaction, ValueType type) {
    this.transaction = transaction;
    this.type = type;
    this.stored = new long[(int) (transaction.blockCount() * 3 / 2 + 1)];
  }

  /// Begins the leaves of a tree, or of a part of one.
  public Level leaves() {
    return new Level(BTreeNode.LEAF);
  }

  /// Makes a tree of what one [Level#finish] returned. The caller owns one reference to the root,
  /// which is returned.
  public long tree(List<Node> leaves) throws IOException {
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

  /// How many nodes were stored so far.
  public long nodeCount() {
    return nodeCount;
  }

  /// Frees the leaves that became part of no tree. The loader is not to be used afterwards.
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

    /// Entries that are in no node yet; enough to leave a legal node behind a full one.
    private final long[] keys = new long[MAX + MIN];

    private final long[] values = new long[MAX + MIN];
    private int pending;

    private Level(int flags) {
      this.flags = flags;
    }

    /// Appends an entry.
    public void add(long key, long value) throws IOException {
      keys[pending] = key;
      values[pending++] = value;
      if (pending == keys.length) {
        emit(bestCut());
      }
    }

    /// Appends the entries of a node: the node itself, unless that would leave one underfull.
    public void add(Node node) throws IOException {
      if (node.entryCount() < MIN || (pending > 0 && pending < MIN)) {
        unpack(node);
      } else {
        flush();
        nodes.add(node);
      }
    }

    /// The nodes. None is underfull unless it is the only one.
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

    /// Where the keys cross the roundest multiple of a node's capacity, in the second half of a
    /// node. Keys without gaps fill their leaves.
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
      // No multiple is crossed there: a short node brings the next one in step.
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
            node, BlockHeader.BYTES, node.length, other, BlockHeader.BYTES, other.length);
  }

  private long store(byte[] node) throws IOException {
    var frame = transaction.newFrame(BlockKind.BTREE_NODE);
    BlockHeader.setBlockNumber(node, frame.block());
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
