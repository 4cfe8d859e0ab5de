package io.lumeo.cluster.store;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.Map;

/// Storage for the replicas on one disk: sparse extents, each with a small header. Offsets are
/// bytes within an extent and need no alignment.
///
/// The store behaves like a disk with a volatile cache. Changes that returned before a [#flush]
/// survive a crash; later changes may be lost, and writes torn. A header is never torn, and
/// survives only with all earlier changes. A surviving child has the content that its parent had.
///
/// Calls block and are thread-safe, but the caller must serialize changes to one extent. They fail
/// with [io.lumeo.block.StorageException.NotFound] for an unknown extent,
/// [io.lumeo.block.StorageException.Damaged] on a checksum mismatch, and
/// [io.lumeo.block.StorageException.OutOfSpace] before changing anything. After any other failure
/// the disk must be taken offline.
public interface ExtentStore extends Closeable {
  /// The maximum header size.
  int MAX_HEADER_BYTES = 96;

  /// The header of each extent, by pid.
  ///
  /// @throws IOException if the store has failed or is closed
  Map<Long, byte[]> headers() throws IOException;

  /// Creates an extent that shares all blocks of `parent`, or an empty one if `parent` is 0.
  ///
  /// @throws IOException if the extent exists, the parent does not, or the store is full or fails
  void create(long pid, long parent, byte[] header) throws IOException;

  /// Replaces the header of an extent atomically.
  ///
  /// @throws IOException if the extent does not exist, the header is too long, or the store fails
  void setHeader(long pid, byte[] header) throws IOException;

  /// Deletes an extent and frees its unshared blocks.
  ///
  /// @throws IOException if the extent does not exist or the store fails
  void delete(long pid) throws IOException;

  /// Reads a range. A read of a block or more verifies the data on disk; a smaller one may be
  /// cached.
  ///
  /// @throws IOException if the extent does not exist, the data is damaged, or the store fails
  void read(long pid, long offset, MemorySegment target) throws IOException;

  /// Like [#read], but only if it can complete without waiting for the disk or a lock.
  ///
  /// @return false if it would block; the content of `target` is then undefined
  /// @throws IOException under the same conditions as [#read]
  default boolean tryRead(long pid, long offset, MemorySegment target) throws IOException {
    return false;
  }

  /// Writes a range. Writing or punching a whole block repairs it if it was damaged.
  ///
  /// @throws IOException if the extent does not exist, a partly written page is damaged, or the
  ///   store is full or fails
  void write(long pid, long offset, MemorySegment source) throws IOException;

  /// Zeroes a range.
  ///
  /// @param punch whether to deallocate the blocks that lie entirely within the range
  /// @throws IOException under the same conditions as [#write]
  void zero(long pid, long offset, long lengthBytes, boolean punch) throws IOException;

  /// The number of free blocks needed to write or punch a range. A block whose other owner was
  /// deleted may count as shared until the next flush.
  ///
  /// @throws IOException if the extent does not exist or the store fails
  long blocksNeeded(long pid, long offset, long lengthBytes, boolean punch) throws IOException;

  /// Makes all completed changes durable. Concurrent callers share one disk write.
  void flush() throws IOException;

  /// Flushes, empties the log if there is one, and releases the space of freed blocks.
  default void checkpoint() throws IOException {
    flush();
  }

  /// The blocks of an extent that hold data.
  ///
  /// @throws IOException if the extent does not exist or the store fails
  BitSet mappedBlocks(long pid) throws IOException;

  /// The blocks whose mappings differ between two extents.
  ///
  /// @throws IOException if either extent does not exist or the store fails
  BitSet unsharedBlocks(long pid, long other) throws IOException;

  /// The data capacity. Never blocks.
  long capacityBytes();

  /// The part of the capacity for which the file system under the store has space. It may lag by
  /// one call. Never blocks.
  default long usableCapacityBytes() {
    return capacityBytes();
  }

  /// The space used by all extents, counting shared blocks once. Never blocks.
  long usedBytes();

  /// The number of children that the store can still create; unlimited unless it has a snapshot
  /// clock. Never blocks.
  default long snapshotTicksLeft() {
    return Long.MAX_VALUE;
  }
}
