package io.lumeo.persistentdata;

import static io.lumeo.persistentdata.LittleEndian.U32;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.StructLayout;

/// A node of a B-tree: sorted keys, and a value for each. In an internal node the values are the
/// blocks of the children and a key is a lower bound of the keys below its child.
///
/// | bytes | field | |
/// | --- | --- | --- |
/// | 0..3 | `csum` | see [MetadataBlockChecksum] |
/// | 4..7 | `flags` | 1 = internal, 2 = leaf |
/// | 8..15 | `blocknr` | |
/// | 16..19 | `nr_entries` | entries in use |
/// | 20..23 | `max_entries` | capacity in entries, a multiple of three |
/// | 24..27 | `value_size` | bytes of a value; 8 in internal nodes |
/// | 28..31 | `padding` | |
/// | 32.. | `keys` | `max_entries` of 8 bytes, ascending |
/// | 32 + 8 · `max_entries` .. | `values` | `max_entries` of `value_size` bytes |
///
/// Source: Linux, `drivers/md/persistent-data/dm-btree-internal.h`.
final class BTreeNode {
  static final int INTERNAL = 1;
  static final int LEAF = 2;
  static final int KEY_BYTES = Long.BYTES;
  static final int CHILD_BYTES = Long.BYTES;

  static final StructLayout HEADER =
      MemoryLayout.structLayout(
          MetadataBlockHeader.LAYOUT.withName("header"),
          U32.withName("nr_entries"),
          U32.withName("max_entries"),
          U32.withName("value_size"),
          U32.withName("padding"));

  private static final int FLAGS = MetadataBlockHeader.FLAGS;
  private static final int ENTRY_COUNT = (int) HEADER.byteOffset(groupElement("nr_entries"));
  private static final int MAX_ENTRIES = (int) HEADER.byteOffset(groupElement("max_entries"));
  private static final int VALUE_BYTES = (int) HEADER.byteOffset(groupElement("value_size"));
  static final int KEYS = (int) HEADER.byteSize();

  private BTreeNode() {}

  /// How many entries fit in a node, rounded down to a multiple of three.
  static int maxEntries(int valueBytes) {
    int fitting = (TransactionManager.BLOCK_BYTES - KEYS) / (KEY_BYTES + valueBytes);
    return fitting / 3 * 3;
  }

  /// The minimum entry count of a non-root node.
  static int minEntries(byte[] node) {
    return maxEntries(node) / 3;
  }

  /// Initializes an empty node, regardless of the block's previous content.
  static void format(byte[] node, int flags, int valueBytes) {
    LittleEndian.setInt(node, FLAGS, flags);
    LittleEndian.setInt(node, ENTRY_COUNT, 0);
    LittleEndian.setInt(node, MAX_ENTRIES, maxEntries(valueBytes));
    LittleEndian.setInt(node, VALUE_BYTES, valueBytes);
  }

  /// Initializes an empty node of the same type as `other`.
  static void formatLike(byte[] node, byte[] other) {
    LittleEndian.setInt(node, FLAGS, flags(other));
    LittleEndian.setInt(node, ENTRY_COUNT, 0);
    LittleEndian.setInt(node, MAX_ENTRIES, maxEntries(other));
    LittleEndian.setInt(node, VALUE_BYTES, valueBytes(other));
  }

  /// Verifies that a node read from disk is safe to search: its header is valid and its keys
  /// ascend.
  static void verify(byte[] node, long block) throws StorageException.Damaged {
    verifyHeader(node, block);
    verifyOrder(LittleEndian.getLongs(node, KEYS, entryCount(node)), entryCount(node), block);
  }

  static void verifyHeader(byte[] node, long block) throws StorageException.Damaged {
    int flags = flags(node);
    int entries = entryCount(node);
    int max = maxEntries(node);
    int valueBytes = valueBytes(node);
    if (flags != INTERNAL && flags != LEAF) {
      throw damaged(block, "invalid flags %x".formatted(flags));
    }
    if (valueBytes <= 0
        || valueBytes > TransactionManager.BLOCK_BYTES
        || max != maxEntries(valueBytes)) {
      throw damaged(block, "invalid capacity of %d values of %d bytes".formatted(max, valueBytes));
    }
    if (entries < 0 || entries > max) {
      throw damaged(block, "invalid entry count %d (capacity %d)".formatted(entries, max));
    }
    if (flags == INTERNAL && (entries == 0 || valueBytes != CHILD_BYTES)) {
      throw damaged(
          block,
          "invalid internal node with %d children of %d bytes".formatted(entries, valueBytes));
    }
  }

  static void verifyOrder(long[] keys, int entries, long block) throws StorageException.Damaged {
    long previous = -1;
    for (int i = 0; i < entries; i++) {
      long key = keys[i];
      if (key <= previous) {
        throw damaged(block, "key %d is out of order: %d follows %d".formatted(i, key, previous));
      }
      previous = key;
    }
  }

  /// Verifies that two nodes can exchange entries, as siblings in a consistent tree can.
  static void verifyCompatible(byte[] node, byte[] sibling) throws StorageException.Damaged {
    if (flags(node) != flags(sibling) || valueBytes(node) != valueBytes(sibling)) {
      throw damaged(
          MetadataBlockHeader.blockNumber(sibling),
          "its type differs from that of its sibling, block %d"
              .formatted(MetadataBlockHeader.blockNumber(node)));
    }
  }

  static StorageException.Damaged damaged(long block, String reason) {
    return new StorageException.Damaged(
        "B-tree node in metadata block %d is damaged: %s".formatted(block, reason),
        Remedy.manual("check the metadata"));
  }

  static StorageException.Damaged tooDeep(long root) {
    return damaged(
        root, "its subtree is deeper than %d levels".formatted(BTreeShadowPath.MAX_DEPTH));
  }

  /// Checks that the leaf's value size is `valueBytes`.
  static void requireValueSize(byte[] leaf, long block, int valueBytes)
      throws StorageException.Damaged {
    if (valueBytes(leaf) != valueBytes) {
      throw damaged(
          block, "value size is %d bytes, expected %d".formatted(valueBytes(leaf), valueBytes));
    }
  }

  /// Checks that a node holds only keys in `[begin, end)`, the range that its parent assigns to it.
  static void requireKeysWithin(byte[] node, long block, long begin, long end)
      throws StorageException.Damaged {
    int count = entryCount(node);
    if (count > 0 && (key(node, 0) < begin || key(node, count - 1) >= end)) {
      throw damaged(
          block,
          "its keys %d to %d are outside its parent's range %d to %d"
              .formatted(key(node, 0), key(node, count - 1), begin, end - 1));
    }
  }

  static int flags(byte[] node) {
    return LittleEndian.getInt(node, FLAGS);
  }

  static boolean isLeaf(byte[] node) {
    return (flags(node) & LEAF) != 0;
  }

  static int entryCount(byte[] node) {
    return LittleEndian.getInt(node, ENTRY_COUNT);
  }

  static void setEntryCount(byte[] node, int count) {
    LittleEndian.setInt(node, ENTRY_COUNT, count);
  }

  static int maxEntries(byte[] node) {
    return LittleEndian.getInt(node, MAX_ENTRIES);
  }

  static int valueBytes(byte[] node) {
    return LittleEndian.getInt(node, VALUE_BYTES);
  }

  static boolean isFull(byte[] node) {
    return entryCount(node) == maxEntries(node);
  }

  static long key(byte[] node, int index) {
    return LittleEndian.getLong(node, KEYS + index * KEY_BYTES);
  }

  static void setKey(byte[] node, int index, long key) {
    LittleEndian.setLong(node, KEYS + index * KEY_BYTES, key);
  }

  static int valueOffset(byte[] node, int index) {
    return KEYS + maxEntries(node) * KEY_BYTES + index * valueBytes(node);
  }

  /// The value of an internal node or of a leaf with values of eight bytes.
  static long longValue(byte[] node, int index) {
    return LittleEndian.getLong(node, KEYS + maxEntries(node) * KEY_BYTES + index * Long.BYTES);
  }

  static void setLongValue(byte[] node, int index, long value) {
    LittleEndian.setLong(node, KEYS + maxEntries(node) * KEY_BYTES + index * Long.BYTES, value);
  }

  /// The last entry whose key is at most `key`; -1 if all are greater.
  static int floor(byte[] node, long key) {
    return floor(node, key, -1, entryCount(node));
  }

  /// Like [#floor(byte\[\], long)], for a result known to be in `[low, high)`.
  private static int floor(byte[] node, long key, int low, int high) {
    while (high - low > 1) {
      int middle = (low + high) >>> 1;
      if (key(node, middle) <= key) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /// Returns the entry of an internal node that covers `key`. On a sequentially written disk the
  /// children hold equal key ranges, so interpolation finds the entry directly; otherwise it
  /// narrows the binary search.
  static int childFor(byte[] node, long key) {
    int last = entryCount(node) - 1;
    long firstKey = key(node, 0);
    long lastKey = key(node, last);
    if (key >= lastKey) {
      return last;
    }
    if (key <= firstKey) {
      return 0;
    }
    int guess = (int) ((double) (key - firstKey) * last / (lastKey - firstKey));
    if (key(node, guess) > key) {
      return floor(node, key, 0, guess);
    }
    return key < key(node, guess + 1) ? guess : floor(node, key, guess + 1, last);
  }

  /// The value of a leaf with values of four bytes.
  static int intValue(byte[] node, int index) {
    return LittleEndian.getInt(node, valueOffset(node, index));
  }

  static void setIntValue(byte[] node, int index, int value) {
    LittleEndian.setInt(node, valueOffset(node, index), value);
  }

  /// The first entry whose key is at least `key`; the entry count if all are less.
  static int ceiling(byte[] node, long key) {
    int floor = floor(node, key);
    return floor >= 0 && key(node, floor) == key ? floor : floor + 1;
  }

  /// Returns the index of `key`, or -1. If the keys are contiguous, as on a fully written disk, the
  /// distance from the first key gives the index without a search.
  static int find(byte[] node, long key) {
    int count = entryCount(node);
    if (count == 0) {
      return -1;
    }
    long guess = key - key(node, 0);
    if (guess >= 0 && guess < count && key(node, (int) guess) == key) {
      return (int) guess;
    }
    int floor = floor(node, key);
    return floor >= 0 && key(node, floor) == key ? floor : -1;
  }

  /// Inserts an entry at `index` and sets its key; the caller sets the value. The node must not be
  /// full.
  static void insert(byte[] node, int index, long key) {
    int count = entryCount(node);
    shift(node, index, index + 1, count - index);
    setKey(node, index, key);
    setEntryCount(node, count + 1);
  }

  /// Removes the entries `[begin, end)`.
  static void remove(byte[] node, int begin, int end) {
    int count = entryCount(node);
    shift(node, end, begin, count - end);
    setEntryCount(node, count - (end - begin));
  }

  /// Moves the first `count` entries of `right` to the end of `left`.
  static void moveLeft(byte[] left, byte[] right, int count) {
    int leftCount = entryCount(left);
    copy(right, 0, left, leftCount, count);
    setEntryCount(left, leftCount + count);
    remove(right, 0, count);
  }

  /// Moves the last `count` entries of `left` to the start of `right`.
  static void moveRight(byte[] left, byte[] right, int count) {
    int leftCount = entryCount(left);
    int rightCount = entryCount(right);
    shift(right, 0, count, rightCount);
    copy(left, leftCount - count, right, 0, count);
    setEntryCount(right, rightCount + count);
    setEntryCount(left, leftCount - count);
  }

  private static void shift(byte[] node, int from, int to, int count) {
    copy(node, from, node, to, count);
  }

  private static void copy(byte[] source, int from, byte[] target, int to, int count) {
    if (count > 0) {
      System.arraycopy(
          source, KEYS + from * KEY_BYTES, target, KEYS + to * KEY_BYTES, count * KEY_BYTES);
      System.arraycopy(
          source,
          valueOffset(source, from),
          target,
          valueOffset(target, to),
          count * valueBytes(source));
    }
  }
}
