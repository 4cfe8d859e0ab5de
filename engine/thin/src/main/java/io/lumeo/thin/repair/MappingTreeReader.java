package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.persistentdata.BTreeNodeReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.ForkJoinTask;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Reads the mapping trees of offline metadata for check, dump and repair. It reads a node's
/// children as a batch, half of them on a second thread. Not thread-safe.
final class MappingTreeReader {
  /// Below this many nodes, reading is faster than waking another thread.
  private static final int PARALLEL_THRESHOLD = 32;

  private final ThreadReader primary;
  private final ThreadReader secondary;

  MappingTreeReader(BlockDevice device, long metadataBlocks) {
    primary = new ThreadReader(new BTreeNodeReader(device, metadataBlocks));
    secondary = new ThreadReader(new BTreeNodeReader(device, metadataBlocks));
  }

  /// Reads a node and validates it against its bounds.
  ///
  /// @param readAhead the node if [#children] already read it, otherwise null
  /// @throws IOException if it is unreadable, damaged or out of bounds
  MappingTreeNode read(
      long block, MappingTreeNode.NodeBounds bounds, @Nullable MappingTreeNode readAhead)
      throws IOException {
    var node = readAhead == null ? primary.read(block, 1) : readAhead;
    bounds.validate(node);
    return node;
  }

  /// Reads ahead the children of an internal node. Filtered-out and unreadable children are null.
  @Nullable MappingTreeNode[] children(MappingTreeNode parent, LongPredicate filter) {
    var indexes = new int[parent.entryCount];
    int count = 0;
    for (int i = 0; i < indexes.length; i++) {
      if (filter.test(parent.values[i])) {
        indexes[count++] = i;
      }
    }
    @Nullable MappingTreeNode[] children = new MappingTreeNode[parent.entryCount];
    if (count < PARALLEL_THRESHOLD) {
      primary.read(parent.values, Arrays.copyOf(indexes, count), children);
    } else {
      var half = Arrays.copyOfRange(indexes, count / 2, count);
      var task = ForkJoinTask.adapt(() -> secondary.read(parent.values, half, children)).fork();
      primary.read(parent.values, Arrays.copyOf(indexes, count / 2), children);
      task.join();
    }
    return children;
  }

  /// The read buffers of one thread.
  private static final class ThreadReader {
    private final BTreeNodeReader reader;
    private final int[] lengths = new int[BTreeNodeReader.MAX_ENTRIES];

    ThreadReader(BTreeNodeReader reader) {
      this.reader = reader;
    }

    void read(long[] blocks, int[] indexes, @Nullable MappingTreeNode[] nodes) {
      int neighborsEnd = 0;
      for (int i = 0; i < indexes.length; i++) {
        long block = blocks[indexes[i]];
        while (neighborsEnd < indexes.length
            && blocks[indexes[neighborsEnd]] == block + neighborsEnd - i) {
          neighborsEnd++;
        }
        try {
          nodes[indexes[i]] = read(block, neighborsEnd - i);
        } catch (IOException _) {
          // Left null: the caller reads it again later and gets the error then.
        }
      }
    }

    MappingTreeNode read(long block, int neighbors) throws IOException {
      var node = reader.read(block, neighbors);
      int count = node.entryCount();
      if (node.isLeaf()) {
        count = joinRuns(reader.keys(), reader.values(), lengths, count);
      } else {
        Arrays.fill(lengths, 1);
      }
      return new MappingTreeNode(
          node,
          Arrays.copyOf(reader.keys(), count),
          Arrays.copyOf(reader.values(), count),
          Arrays.copyOf(lengths, count));
    }

    /// Turns `count` mappings into runs, in place; returns how many there are.
    private static int joinRuns(long[] keys, long[] values, int[] lengths, int count) {
      int runs = 0;
      for (int i = 0; i < count; runs++) {
        int begin = i;
        long key = keys[i];
        long value = values[i];
        keys[runs] = key;
        values[runs] = value;
        do {
          i++;
          key++;
          value += MappingTreeNode.STEP;
        } while (i < count && values[i] == value && keys[i] == key);
        lengths[runs] = i - begin;
      }
      return runs;
    }
  }
}
