package io.lumeo.cluster.store;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.Map;

/// The replicas on one disk: sparse extents, each with a small header. Offsets are bytes within an
/// extent, in any alignment.
///
/// It behaves as a disk with a volatile cache. What returned before a [#flush] survives a crash;
/// later changes may each be lost, and writes torn. A header is never torn, and a child that
/// survives has the content that its parent had.
///
/// Calls block, and may come from many threads; the caller keeps changes to one extent from running
/// at once. They fail with [StorageException.NotFound] for an extent that is not here,
/// [StorageException.Damaged] where a checksum does not match, and [StorageException.OutOfSpace]
/// before anything is changed. Any other failure means that the disk is to be taken out.
public interface ExtentStore extends Closeable {
  /// The most that a header may have.
  int MAX_HEADER_BYTES = 96;

  /// The header of each extent, by pid.
  Map<Long, byte[]> headers() throws IOException;

  /// Makes an extent that shares all blocks of `parent`, or with 0 an empty one.
  void create(long pid, long parent, byte[] header) throws IOException;

  void setHeader(long pid, byte[] header) throws IOException;

  void delete(long pid) throws IOException;

  /// A read of a block or more proves what the disk holds now; a smaller one may come from a cache.
  void read(long pid, long offset, MemorySegment target) throws IOException;

  /// Writing or punching a whole block mends it if it was damaged.
  void write(long pid, long offset, MemorySegment source) throws IOException;

  /// Makes a range read as zeroes.
  ///
  /// @param punch whether blocks that are wholly inside are given back
  void zero(long pid, long offset, long lengthBytes, boolean punch) throws IOException;

  /// How many free blocks it would take to write a range, or to punch it. A block whose other owner
  /// is gone may count until the next flush.
  long blocksNeeded(long pid, long offset, long lengthBytes, boolean punch) throws IOException;

  /// Callers that wait at the same time share one write to the disk.
  void flush() throws IOException;

  /// Flushes, empties the log if it has one, and gives the space of freed blocks back.
  default void checkpoint() throws IOException {
    flush();
  }

  /// The blocks of an extent that hold data.
  BitSet mappedBlocks(long pid) throws IOException;

  /// The blocks that one of two extents maps, and the other does not map to the same place.
  BitSet unsharedBlocks(long pid, long other) throws IOException;

  /// Never blocks.
  long capacityBytes();

  /// What all extents hold, shared blocks counted once. Never blocks.
  long usedBytes();

  /// How many more children it can make in its life; no limit unless it has a snapshot clock. Never
  /// blocks.
  default long snapshotTicksLeft() {
    return Long.MAX_VALUE;
  }
}
