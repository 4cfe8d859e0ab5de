package io.lumeo.persistentdata;

import io.lumeo.block.BlockDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/// An uncached B-tree node reader for single-pass scans. It reads adjacent blocks together and
/// reuses its arrays for each node. Not thread-safe.
public final class BTreeNodeReader {
  /// The maximum number of blocks per read, chosen to fit the CPU cache.
  public static final int MAX_READ_AHEAD = 32;

  /// The capacity of a node with 8-byte values.
  public static final int MAX_ENTRIES = BTreeNode.maxEntries(Long.BYTES);

  private static final int BLOCK_BYTES = TransactionManager.BLOCK_BYTES;

  private final BlockDevice device;
  private final long blockCount;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(MAX_READ_AHEAD * BLOCK_BYTES);
  private final MemorySegment segment = MemorySegment.ofBuffer(buffer);
  private final LongBuffer longs = buffer.order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
  private final byte[] node = new byte[BLOCK_BYTES];
  private final long[] keys = new long[MAX_ENTRIES];
  private final long[] values = new long[MAX_ENTRIES];

  /// The buffer holds the blocks `[begin, end)`.
  private long begin;

  private long end;

  /// Creates a reader for the first `blockCount` metadata blocks. The device must not be written
  /// concurrently.
  public BTreeNodeReader(BlockDevice device, long blockCount) {
    this.device = device;
    this.blockCount = blockCount;
  }

  /// Reads and verifies a node with 8-byte values. The view, [#keys] and [#values] are valid until
  /// the next call.
  ///
  /// @param readAhead the number of consecutive blocks that will be read, starting with this one;
  ///   at least 1
  /// @throws io.lumeo.block.StorageException.Damaged if the block is out of range or is not such a
  ///   node
  public BTreeNodeView read(long block, int readAhead) throws IOException {
    int offset = load(block, readAhead);
    MetadataBlockChecksum.verify(node, block, MetadataBlockKind.BTREE_NODE);
    BTreeNode.verifyHeader(node, block);
    BTreeNode.requireValueSize(node, block, Long.BYTES);
    int firstKey = (offset + BTreeNode.KEYS) / Long.BYTES;
    longs.get(firstKey, keys).get(firstKey + MAX_ENTRIES, values);
    BTreeNode.verifyOrder(keys, BTreeNode.entryCount(node), block);
    return new BTreeNodeView(block, node);
  }

  /// Returns the keys of the last node read, valid up to its entry count.
  public long[] keys() {
    return keys;
  }

  /// Returns the values or children of the last node read, valid up to its entry count.
  public long[] values() {
    return values;
  }

  /// Identifies a block by its checksum during a sequential scan; null if no kind matches.
  ///
  /// @throws IOException if the block is out of range or unreadable
  public @Nullable MetadataBlockKind kindOf(long block) throws IOException {
    return MetadataBlockChecksum.kindOf(segment.asSlice(load(block, MAX_READ_AHEAD), BLOCK_BYTES));
  }

  /// Reads a node of any tree during a sequential scan. The view is valid until the next call.
  ///
  /// @throws io.lumeo.block.StorageException.Damaged if the block is out of range or is not a node
  public BTreeNodeView readAny(long block) throws IOException {
    load(block, MAX_READ_AHEAD);
    MetadataBlockChecksum.verify(node, block, MetadataBlockKind.BTREE_NODE);
    BTreeNode.verify(node, block);
    return new BTreeNodeView(block, node);
  }

  /// Copies a block to [#node] and returns its offset in the buffer.
  private int load(long block, int readAhead) throws IOException {
    TransactionManager.requireExisting(block, blockCount);
    if (block < begin || block >= end) {
      try {
        fill(block, Math.min(Math.min(readAhead, MAX_READ_AHEAD), blockCount - block));
      } catch (IOException _) {
        fill(block, 1); // retry alone: the bad sector may be in an adjacent block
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
