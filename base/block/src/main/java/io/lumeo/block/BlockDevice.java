package io.lumeo.block;

import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/// A random-access block device, addressed in bytes. Files, memory, thin devices, cluster volumes
/// and the tests' crash-simulating disk implement it, and the NBD server can export any of them.
///
/// **Contract.** Offsets and lengths are in bytes; `0 ≤ offset` and `offset + length ≤
/// sizeBytes()`, otherwise [StorageException.OutOfRange] is thrown and nothing is changed. Any
/// alignment is accepted. A length of zero does nothing. A device behaves like a disk with a
/// volatile write cache: writes that precede a completed [#flush()] survive any later crash; later
/// writes may be lost, torn or reordered. Writes need not be atomic.
///
/// **Thread safety.** All methods may be called concurrently. After overlapping concurrent writes,
/// each byte comes from one of them. A call may block, but never holds a lock that makes unrelated
/// calls wait for its I/O.
public interface BlockDevice extends Closeable {
  /// The unit that a disk writes atomically, and the unit of sizes in the kernel's formats.
  int SECTOR_BYTES = 512;

  /// The current size in bytes. A device that grows reports the new size once the growth is
  /// durable.
  long sizeBytes();

  /// Whether [#write], [#discard] and [#writeZeroes] are refused with [StorageException.ReadOnly].
  default boolean isReadOnly() {
    return false;
  }

  /// Whether each write waits for a disk or a network, so that callers should keep several in
  /// flight.
  default boolean hasBlockingWrites() {
    return false;
  }

  /// Whether [#extents] is cheap enough to precede a write. On ZFS it syncs the file, and on NFS it
  /// writes its dirty pages.
  default boolean findsHolesQuickly() {
    return true;
  }

  /// The optimal I/O size and alignment in bytes; not necessarily a power of two.
  default long preferredBlockBytes() {
    return 4096;
  }

  /// Fills `target` with the bytes starting at `offset`.
  ///
  /// @throws IOException if the range is outside the device or cannot be read
  void read(long offset, MemorySegment target) throws IOException;

  /// Like [#read], but from the medium itself: a cache may still have data that the medium has
  /// lost.
  ///
  /// @throws IOException a [StorageException] if the range is outside the device or the device is
  ///   unusable, and another type if the medium cannot be read there
  default void readUncached(long offset, MemorySegment target) throws IOException {
    read(offset, target);
  }

  /// Writes all of `source` at `offset`.
  ///
  /// @throws StorageException.ReadOnly if the device is read-only
  /// @throws StorageException.OutOfSpace if no space can be allocated for the range
  /// @throws IOException if the range is outside the device or cannot be written
  void write(long offset, MemorySegment source) throws IOException;

  /// Like [#write], but past the page cache, which saves a copy and leaves nothing to write back.
  /// It waits for the disk, so it suits large writes. They still need a [#flush].
  ///
  /// @return false, with no effect, if the device or the alignment does not allow that
  /// @throws IOException under the same conditions as [#write]
  default boolean tryWriteUncached(long offset, MemorySegment source) throws IOException {
    return false;
  }

  /// Like [#write], but the data is durable on return (FUA in NBD and the kernel). Other writes
  /// need not become durable.
  ///
  /// @throws IOException if the data cannot be written or made durable
  default void writeThrough(long offset, MemorySegment source) throws IOException {
    write(offset, source);
    flush();
  }

  /// Makes every write, discard and write-zeroes that returned before this call durable.
  ///
  /// @throws IOException if the flush fails; those changes may then be lost
  void flush() throws IOException;

  /// Starts to send earlier writes to the disk, without waiting, so that other work overlaps with
  /// them. This is a hint: errors are left to the [#flush].
  default void startWriteback() {}

  /// Declares that the content of the range is no longer needed. Later reads return zeroes or the
  /// old data, as documented by each device. Use [#writeZeroes] to guarantee zeroes.
  ///
  /// @throws IOException if the device is read-only, the range is outside it, or I/O fails
  void discard(long offset, long lengthBytes) throws IOException;

  /// Zeroes the range. With [WriteZeroesMode#MAY_PUNCH] its space may be freed; with
  /// [WriteZeroesMode#KEEP_ALLOCATED] it is allocated afterwards, so that a later write there
  /// cannot run out of space.
  ///
  /// @throws IOException if the device is read-only or full, the range is outside it, or I/O fails
  void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException;

  /// Whether [WriteZeroesMode#MAY_PUNCH] would punch a hole in the range instead of writing zeroes.
  default boolean zeroesByPunching(long offset, long lengthBytes) {
    return true;
  }

  /// Passes the extents of the range to `visitor` in ascending order and without gaps, until the
  /// range ends or the visitor stops. Adjacent extents may have the same state. The result is
  /// consistent only if there are no concurrent writes.
  ///
  /// @throws IOException if the range is outside the device, its allocation cannot be read, or the
  ///   visitor throws
  void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException;

  /// Like [#read], but only if it can complete without waiting for the disk, a lock or free space.
  ///
  /// @return false if it would block; the content of `target` is then undefined
  /// @throws IOException if the range is outside the device or the device has failed
  default boolean tryRead(long offset, MemorySegment target) throws IOException {
    return false;
  }

  /// Starts a read or write without waiting for its data, for another request or for free space. A
  /// device may decline any request. The default reads only [what is cached][#tryRead].
  ///
  /// @param buffer must not be used until the request completes
  /// @param queue takes the requests to the disk, and runs the completions
  default void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    done.complete(
        IoResult.of(() -> direction == IoQueue.Direction.READ && tryRead(offset, buffer)));
  }

  /// Starts to load a range into the cache, without waiting for it, so that several reads overlap.
  /// This is a hint: errors are left to the read.
  default void prefetch(long offset, long lengthBytes) {}

  /// Preallocates the range, so that a later write there cannot run out of space. The content does
  /// not change. Does nothing if the device cannot run out of space or cannot reserve it.
  ///
  /// @throws StorageException.OutOfSpace if there is not enough free space
  /// @throws IOException if the allocation fails for another reason
  default void allocate(long offset, long lengthBytes) throws IOException {}

  /// Grows the device to `newSizeBytes`; the new part reads as zeroes. The growth is durable on
  /// return. Does nothing if the device already has that size.
  ///
  /// @throws StorageException.InvalidArgument if the device is already larger
  /// @throws StorageException.Unsupported if this type of device cannot grow
  default void extend(long newSizeBytes) throws IOException {
    throw new StorageException.Unsupported(
        "a %s cannot grow; create a larger device".formatted(getClass().getSimpleName()));
  }

  /// Releases the device's resources without flushing. Idempotent; all other calls fail afterwards.
  @Override
  void close() throws IOException;

  /// Checks a range against the contract.
  ///
  /// @throws StorageException.OutOfRange if `[offset, offset + lengthBytes)` is not inside the
  ///   device
  default void checkRange(long offset, long lengthBytes) throws StorageException {
    if (offset < 0 || lengthBytes < 0 || offset > sizeBytes() - lengthBytes) {
      throw new StorageException.OutOfRange(offset, lengthBytes, sizeBytes());
    }
  }

  /// Measures the file system that stores this device; empty unless the device is a regular file.
  default Optional<HostSpace> hostSpace() throws IOException {
    return Optional.empty();
  }

  /// The space of the file system under a file.
  ///
  /// @param device the file system's device number
  /// @param freeBytes the space that is available without privileges
  /// @param allocatedBytes the space that the file occupies; less than its size if it is sparse
  /// @param copyOnWrite whether Btrfs needs new space for each overwrite of the file
  record HostSpace(
      long device, long sizeBytes, long freeBytes, long allocatedBytes, boolean copyOnWrite) {}
}
