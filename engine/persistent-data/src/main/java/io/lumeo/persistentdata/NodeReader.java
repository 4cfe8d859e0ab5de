package io.lumeo.persistentdata;

import io.lumeo.block.BlockDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/// Reads B-tree nodes for those who need each once: without a cache, neighbors in one read, and
/// into arrays that the next node overwrites. Not thread-safe; each thread takes its own.
public final class NodeReader {
  /// The most blocks in one read; they fit the processor's cache.
  public static final int MAX_READ_AHEAD = 32;

  /// The most entries in a node with values of eight bytes.
  public static final int MAX_ENTRIES = BTreeNode.maxEntries(Long.BYTES);

  private static final int BLOCK_BYTES = TransactionManager.BLOCK_BYTES;

  private final BlockDevice device;
  private final long blockCount;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(MAX_READ_AHEAD * BLOCK_BYTES);
  private final MemorySegment segment = MemorySegment.ofBuffer(buffer);
  private final LongBuffer words = buffer.order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
  private final byte[] node = new byte[BLOCK_BYTES];
  private final long[] keys = new long[MAX_ENTRIES];
  private final long[] values = new long[MAX_ENTRIES];

  /// The buffer holds the blocks `[begin, end)`.
  private long begin;

  private long end;

  /// Of the first `blockCount` metadata blocks of a device that nobody writes to.
  public NodeReader(BlockDevice device, long blockCount) {
    this.device = device;
    this.blockCount = blockCount;
  }

  /// Reads and verifies a node with values of eight bytes. The view, [#keys] and [#values] hold
  /// until the next call.
  ///
  /// @param neighbors how many blocks from this one on will be asked for, at least 1
  /// @throws StorageException.Damaged if there is no such block, or it is not such a node
  public NodeView read(long block, int neighbors) throws IOException {
    int offset = load(block, neighbors);
    BlockChecksum.verify(node, block, BlockKind.BTREE_NODE);
    BTreeNode.verifyHeader(node, block);
    BTreeNode.requireValueSize(node, block, Long.BYTES);
    int firstKey = (offset + BTreeNode.KEYS) / Long.BYTES;
    words.get(firstKey, keys).get(firstKey + MAX_ENTRIES, values);
    BTreeNode.verifyOrder(keys, BTreeNode.entryCount(node), block);
    return new NodeView(block, node);
  }

  /// The keys of the node that was read last, as far as it has entries.
  public long[] keys() {
    return keys;
  }

  /// The values or children of the node that was read last, as far as it has entries.
  public long[] values() {
    return values;
  }

  /// For a scan in ascending order: what the checksum of a block says it holds; null if nothing.
  ///
  /// @throws IOException if there is no such block, or the device cannot read it
  public @Nullable BlockKind kindOf(long block) throws IOException {
    return BlockChecksum.kindOf(segment.asSlice(load(block, MAX_READ_AHEAD), BLOCK_BYTES));
  }

  /// For a scan in ascending order: a node of any tree. The view holds until the next call.
  ///
  /// @throws StorageException.Damaged if there is no such block, or it is not a node
  public NodeView readAny(long block) throws IOException {
    load(block, MAX_READ_AHEAD);
    BlockChecksum.verify(node, block, BlockKind.BTREE_NODE);
    BTreeNode.verify(node, block);
    return new NodeView(block, node);
  }

  /// Copies a block to [#node]; returns where it is in the buffer.
  private int load(long block, int neighbors) throws IOException {
    TransactionManager.requireExisting(block, blockCount);
    if (block < begin || block >= end) {
      try {
        fill(block, Math.min(Math.min(neighbors, MAX_READ_AHEAD), blockCount - block));
      } catch (IOException _) {
        fill(block, 1); // the bad sector may be a neighbor's; if not, this fails again
      }
    }
    int offset = (int) (block - begin) * BLOCK_BYTES;
    buffer.get(offset, node);
    return offset;
  }

  private void fill(long block, long count) throws IOException {
    begin = block;
    end = block;
    device.read(block * BLOCK_BYTES, segment.asSlice(0, count * BLOCK_BYTES));
    end = block + count;
  }
}
