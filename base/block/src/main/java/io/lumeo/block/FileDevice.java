package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.Linux;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A [BlockDevice] backed by a regular file or a block device of the host.
///
/// **Buffers.** Native segments are passed directly to the kernel; heap segments are copied through
/// a bounce buffer and are slower.
///
/// **Discard** punches a hole, and the range then reads as zeroes. Where that is unsupported (an
/// old file system, a device without discard), it does nothing. On block devices, partial 4 KiB
/// blocks at the edges keep their data.
///
/// **Failed flushes.** After a failed `fdatasync` Linux marks the lost pages clean, and the next
/// call succeeds without them. So after one failure every later flush throws
/// [StorageException.Failed]: nothing written since the last successful flush can be assumed
/// durable.
///
/// **Thread safety.** Flushes, write-through writes and growth are serialized, because Linux would
/// report lost writes to only one of two concurrent calls. No other method takes a lock. A blocking
/// call pins the carrier of a virtual thread; [#tryRead] does not block. Interrupts have no effect.
public final class FileDevice implements BlockDevice {
  /// The mode in which the device is opened.
  public enum Access {
    READ_ONLY,
    READ_WRITE
  }

  private static final long BOUNCE_BYTES = 256 << 10;

  /// The alignment of zero and discard requests to block devices; no logical block is larger.
  private static final long DEVICE_ALIGNMENT_BYTES = 4096;

  private static final int TYPE_MASK = 0170000;
  private static final int REGULAR_FILE = 0100000;
  private static final int DIRECTORY = 0040000;
  private static final int BLOCK_DEVICE = 0060000;

  private final Descriptor descriptor;
  private final boolean readOnly;
  private final boolean regular;
  private volatile long sizeBytes;

  /// The lock on the backing file or loop devices, set by [#lockExclusively].
  private volatile @Nullable DeviceLock lockBelow;

  /// Held during each sync call, until its result is recorded.
  private final ReentrantLock flushing = new ReentrantLock();

  /// The error of a failed flush, if any; guarded by [#flushing].
  private @Nullable IOException lostWrites;

  // Cleared once the host reports an operation as unsupported, so that it is not tried again.
  private volatile boolean punches = true;
  private volatile boolean allocates = true;
  private volatile boolean zeroesRanges = true;
  private volatile boolean readsWithoutWaiting = true;
  private volatile boolean writesDurably = true;

  private FileDevice(Descriptor descriptor, boolean readOnly, boolean regular, long sizeBytes) {
    this.descriptor = descriptor;
    this.readOnly = readOnly;
    this.regular = regular;
    this.sizeBytes = sizeBytes;
  }

  /// Opens an existing regular file or block device. A block device opened for writing is claimed
  /// with `O_EXCL`, so that it cannot be mounted or activated meanwhile.
  ///
  /// @throws StorageException.NotFound if the path does not exist
  /// @throws StorageException.Busy if it is a block device that is mounted, part of an active
  ///     volume, or already claimed
  /// @throws StorageException.InvalidArgument if it is another type of file, such as a directory
  public static FileDevice open(Path path, Access access) throws IOException {
    return of(new Descriptor(path, flags(access)), access);
  }

  /// Opens `path` if it still refers to the `checked` file. Any other file is only referenced with
  /// `O_PATH`, never opened.
  static FileDevice openSame(Path path, PosixFileAttributes checked, Access access)
      throws IOException {
    var named = new Descriptor(path, Linux.O_PATH);
    try {
      TrustedDirectory.requireSame(path, checked, named.attributes());
      return of(named.reopen(flags(access)), access);
    } finally {
      named.close();
    }
  }

  private static int flags(Access access) {
    // Without O_CREAT, O_EXCL claims a block device and means nothing for a file: open(2).
    return access == Access.READ_ONLY ? Linux.O_RDONLY : Linux.O_RDWR | Linux.O_EXCL;
  }

  /// Creates and opens a sparse file of `sizeBytes` with mode 0600. Its directory entry is durable
  /// on return.
  ///
  /// @throws StorageException.AlreadyExists if `path` exists
  /// @throws StorageException.InvalidArgument if the size is negative
  public static FileDevice create(Path path, long sizeBytes) throws IOException {
    if (sizeBytes < 0) {
      throw new StorageException.InvalidArgument(
          "cannot create a file of %d bytes; the size must be 0 or more".formatted(sizeBytes));
    }
    var device =
        of(new Descriptor(path, Linux.O_RDWR | Linux.O_CREAT | Linux.O_EXCL), Access.READ_WRITE);
    try {
      device.extend(sizeBytes);
      syncDirectoryOf(path);
      return device;
    } catch (IOException failure) {
      device.close();
      Files.delete(path);
      throw failure;
    }
  }

  private static void syncDirectoryOf(Path path) throws IOException {
    var parent = path.toAbsolutePath().getParent();
    if (parent == null) {
      return;
    }
    var directory = new Descriptor(parent, Linux.O_RDONLY);
    try {
      int result = directory.sync();
      if (result < 0 && result != -Errno.EINVAL) {
        throw new IOException("cannot sync %s: %s".formatted(parent, Errno.describe(-result)));
      }
    } finally {
      directory.close();
    }
  }

  /// Wraps `descriptor`; closes it if it is neither a regular file nor a block device.
  static FileDevice of(Descriptor descriptor, Access access) throws IOException {
    try {
      int type = descriptor.mode() & TYPE_MASK;
      if (type == DIRECTORY) {
        throw Descriptor.directory(descriptor.path());
      }
      if (type != REGULAR_FILE && type != BLOCK_DEVICE) {
        throw new StorageException.InvalidArgument(
            "%s is neither a regular file nor a block device"
                .formatted(descriptor.path()));
      }
      return new FileDevice(
          descriptor, access == Access.READ_ONLY, type == REGULAR_FILE, endOf(descriptor));
    } catch (IOException failure) {
      descriptor.close();
      throw failure;
    }
  }

  private static long endOf(Descriptor descriptor) throws IOException {
    long end = descriptor.seek(0, Linux.SEEK_END);
    if (end < 0) {
      throw new IOException(
          "cannot determine the size of %s: %s"
              .formatted(descriptor.path(), Errno.describe((int) -end)));
    }
    return end;
  }

  /// The path it was opened with.
  public Path path() {
    return descriptor.path();
  }

  /// Takes an exclusive advisory lock, effective within and across processes, until this device is
  /// closed; see [DeviceLock]. Also claims a read-only block device; a writable one was claimed
  /// when it was opened.
  ///
  /// @throws StorageException.Busy if it is locked or in use; the message names the holder
  public void lockExclusively() throws IOException {
    if (lockBelow == null) {
      boolean claimed = regular || !readOnly;
      lockBelow = claimed ? DeviceLock.lock(descriptor) : DeviceLock.lockAndClaim(descriptor);
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public boolean isReadOnly() {
    return readOnly;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    if (!target.isNative()) {
      readThroughBounce(offset, target);
      return;
    }
    long count = descriptor.read(target, offset);
    if (count != target.byteSize()) {
      readRest(offset, target, count);
    }
  }

  /// Handles a first read that returned `count`: an error or a short read.
  private void readRest(long offset, MemorySegment target, long count) throws IOException {
    long done = 0;
    while (true) {
      if (count > 0) {
        done += count;
      } else if (count == 0 && done < target.byteSize()) {
        throw endsEarly(offset + done);
      } else {
        throw failure("read", offset + done, target.byteSize() - done, count);
      }
      if (done == target.byteSize()) {
        return;
      }
      count = descriptor.read(target.asSlice(done), offset + done);
    }
  }

  private IOException endsEarly(long offset) {
    return new IOException(
        "%s was truncated: it ends at %d, but had %d bytes when it was opened"
            .formatted(path(), offset, sizeBytes));
  }

  private void readThroughBounce(long offset, MemorySegment target) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var bounce = arena.allocate(Math.min(BOUNCE_BYTES, target.byteSize()));
      for (long done = 0; done < target.byteSize(); done += bounce.byteSize()) {
        var piece = bounce.asSlice(0, Math.min(bounce.byteSize(), target.byteSize() - done));
        read(offset + done, piece);
        MemorySegment.copy(piece, 0, target, done, piece.byteSize());
      }
    }
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    if (!target.isNative() || !readsWithoutWaiting) {
      return false;
    }
    long count = descriptor.readNoWait(target, offset);
    if (count == -Errno.EOPNOTSUPP || count == -Errno.ENOSYS) {
      readsWithoutWaiting = false;
    }
    return count == target.byteSize();
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkWritable();
    checkRange(offset, source.byteSize());
    if (!source.isNative()) {
      writeThroughBounce(offset, source, false);
      return;
    }
    long count = descriptor.write(source, offset);
    if (count != source.byteSize()) {
      writeRest(offset, source, count);
    }
  }

  /// Handles a first write that returned `count`: an error or a short write.
  private void writeRest(long offset, MemorySegment source, long count) throws IOException {
    long done = 0;
    while (true) {
      if (count >= 0) {
        done += count;
      } else {
        throw failure("write", offset + done, source.byteSize() - done, count);
      }
      if (done == source.byteSize()) {
        return;
      }
      count = descriptor.write(source.asSlice(done), offset + done);
    }
  }

  private void writeThroughBounce(long offset, MemorySegment source, boolean durably)
      throws IOException {
    try (var arena = Arena.ofConfined()) {
      var bounce = arena.allocate(Math.min(BOUNCE_BYTES, source.byteSize()));
      for (long done = 0; done < source.byteSize(); done += bounce.byteSize()) {
        var piece = bounce.asSlice(0, Math.min(bounce.byteSize(), source.byteSize() - done));
        piece.copyFrom(source.asSlice(done, piece.byteSize()));
        if (durably) {
          writeThrough(offset + done, piece);
        } else {
          write(offset + done, piece);
        }
      }
    }
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    checkWritable();
    checkRange(offset, source.byteSize());
    if (!source.isNative()) {
      writeThroughBounce(offset, source, true);
      return;
    }
    if (!writesDurably || !writeDurably(offset, source)) {
      write(offset, source);
      flush();
    }
  }

  /// Returns false if the kernel lacks `RWF_DSYNC` or the write was short.
  private boolean writeDurably(long offset, MemorySegment source) throws IOException {
    flushing.lock();
    try {
      checkNothingLost();
      long count = descriptor.writeDurably(source, offset);
      if (count == -Errno.EOPNOTSUPP || count == -Errno.ENOSYS) {
        writesDurably = false;
      } else if (count < 0) {
        throw lost(failure("write", offset, source.byteSize(), count));
      }
      return count == source.byteSize();
    } finally {
      flushing.unlock();
    }
  }

  @Override
  public void flush() throws IOException {
    flushing.lock();
    try {
      checkNothingLost();
      int result = descriptor.sync();
      if (result < 0) {
        throw lost(failure("flush", 0, sizeBytes, result));
      }
    } finally {
      flushing.unlock();
    }
  }

  private void checkNothingLost() throws StorageException.Failed {
    var lost = lostWrites;
    if (lost != null) {
      throw new StorageException.Failed(
          "%s lost writes in an earlier failed flush; check the disk and reopen it"
              .formatted(path()),
          lost);
    }
  }

  /// Records a failed flush, unless it failed only because the device is closed.
  private IOException lost(IOException failure) {
    if (!descriptor.isClosed()) {
      lostWrites = failure;
    }
    return failure;
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkWritable();
    checkRange(offset, lengthBytes);
    long start = regular ? offset : alignedUp(offset);
    long end = regular ? offset + lengthBytes : alignedDown(offset + lengthBytes);
    if (end > start) {
      punch(start, end - start);
    }
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, ZeroMode mode) throws IOException {
    checkWritable();
    checkRange(offset, lengthBytes);
    long start = regular ? offset : alignedUp(offset);
    long end = regular ? offset + lengthBytes : alignedDown(offset + lengthBytes);
    if (end <= start) {
      writeZeroBytes(offset, lengthBytes);
      return;
    }
    writeZeroBytes(offset, start - offset);
    boolean zeroed =
        (mode == ZeroMode.MAY_PUNCH && punch(start, end - start)) || zeroRange(start, end - start);
    if (!zeroed) {
      writeZeroBytes(start, end - start);
    }
    writeZeroBytes(end, offset + lengthBytes - end);
  }

  /// Preallocates the holes in the range. Does nothing on a block device.
  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    checkWritable();
    checkRange(offset, lengthBytes);
    allocates = allocates && (!regular || fallocate(0, "allocate", offset, lengthBytes));
  }

  private static long alignedUp(long offset) {
    return alignedDown(offset + DEVICE_ALIGNMENT_BYTES - 1);
  }

  private static long alignedDown(long offset) {
    return offset & -DEVICE_ALIGNMENT_BYTES;
  }

  /// Punches a hole; returns false if the host does not support it.
  private boolean punch(long offset, long lengthBytes) throws IOException {
    punches = punches && fallocate(Linux.FALLOC_FL_PUNCH_HOLE, "discard", offset, lengthBytes);
    return punches;
  }

  /// Zeroes the range and keeps it allocated; returns false if the host does not support it.
  private boolean zeroRange(long offset, long lengthBytes) throws IOException {
    zeroesRanges =
        zeroesRanges && fallocate(Linux.FALLOC_FL_ZERO_RANGE, "zero", offset, lengthBytes);
    return zeroesRanges;
  }

  private boolean fallocate(int mode, String verb, long offset, long lengthBytes)
      throws IOException {
    if (lengthBytes == 0) {
      return true;
    }
    int result = descriptor.allocate(mode | Linux.FALLOC_FL_KEEP_SIZE, offset, lengthBytes);
    if (result == -Errno.EOPNOTSUPP || result == -Errno.ENOSYS) {
      return false;
    }
    if (result < 0) {
      throw failure(verb, offset, lengthBytes, result);
    }
    return true;
  }

  private void writeZeroBytes(long offset, long lengthBytes) throws IOException {
    if (lengthBytes == 0) {
      return;
    }
    try (var arena = Arena.ofConfined()) {
      var zeroes = arena.allocate(Math.min(BOUNCE_BYTES, lengthBytes));
      for (long done = 0; done < lengthBytes; done += zeroes.byteSize()) {
        write(offset + done, zeroes.asSlice(0, Math.min(zeroes.byteSize(), lengthBytes - done)));
      }
    }
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    checkRange(offset, lengthBytes);
    long end = offset + lengthBytes;
    for (long at = offset; at < end; ) {
      long data = Math.min(seekData(at), end);
      if (data > at && !visitor.extent(at, data - at, ExtentState.HOLE)) {
        return;
      }
      at = data;
      if (at < end) {
        long hole = Math.clamp(seekHole(at), at + 1, end);
        if (!visitor.extent(at, hole - at, ExtentState.DATA)) {
          return;
        }
        at = hole;
      }
    }
  }

  /// Whether the range is unallocated and therefore reads as zeroes; faster than reading it. Always
  /// false on block devices, which do not report holes.
  ///
  /// @throws IOException if the range is outside the device or `lseek` fails
  public boolean isHole(long offset, long lengthBytes) throws IOException {
    checkRange(offset, lengthBytes);
    return lengthBytes > 0 && seekData(offset) >= offset + lengthBytes;
  }

  /// The offset of the next data at or after `offset`; the end of the file if there is none.
  private long seekData(long offset) throws IOException {
    return regular ? seek(offset, Linux.SEEK_DATA) : offset;
  }

  private long seekHole(long offset) throws IOException {
    return regular ? seek(offset, Linux.SEEK_HOLE) : sizeBytes;
  }

  private long seek(long offset, int whence) throws IOException {
    long found = descriptor.seek(offset, whence);
    if (found == -Errno.ENXIO) {
      return sizeBytes;
    }
    if (found < 0) {
      throw failure("seek in", offset, 0, found);
    }
    return found;
  }

  /// Extends a regular file sparsely. A block device cannot be extended here, but its new size is
  /// accepted if it has been extended externally.
  @Override
  public void extend(long newSizeBytes) throws IOException {
    checkWritable();
    flushing.lock(); // also keeps a concurrent, smaller size from truncating the file
    try {
      extendLocked(newSizeBytes);
    } finally {
      flushing.unlock();
    }
  }

  private void extendLocked(long newSizeBytes) throws IOException {
    if (newSizeBytes < sizeBytes) {
      throw new StorageException.InvalidArgument(
          "%s has %d bytes and cannot shrink to %d; specify a larger size"
              .formatted(path(), sizeBytes, newSizeBytes));
    }
    if (newSizeBytes == sizeBytes) {
      return;
    }
    if (regular) {
      int result = descriptor.truncate(newSizeBytes);
      if (result < 0) {
        throw failure("extend", sizeBytes, newSizeBytes - sizeBytes, result);
      }
      flush();
    } else if (endOf(descriptor) < newSizeBytes) {
      throw new StorageException.Unsupported(
          "%s is a block device of %d bytes; first extend it with the tool that created it"
              .formatted(path(), endOf(descriptor)));
    }
    sizeBytes = newSizeBytes;
  }

  @Override
  public void close() throws IOException {
    try (var _ = lockBelow) {
      descriptor.close();
    }
  }

  private void checkWritable() throws StorageException.ReadOnly {
    if (readOnly) {
      throw new StorageException.ReadOnly(
          "%s is open read-only; open it for writing to change it".formatted(path()));
    }
  }

  private IOException failure(String verb, long offset, long lengthBytes, long negativeErrno) {
    int errno = (int) -negativeErrno;
    if (descriptor.isClosed()) {
      return new StorageException.Failed("%s is closed; open it again".formatted(path()));
    }
    String what = "cannot %s %s at %d+%d".formatted(verb, path(), offset, lengthBytes);
    return switch (errno) {
      case Errno.ENOSPC, Errno.EDQUOT ->
          new StorageException.OutOfSpace(
              "%s: %s; free or add space on its file system%s"
                  .formatted(what, Errno.describe(errno), fileSystem()));
      default -> new IOException("%s: %s".formatted(what, Errno.describe(errno)));
    };
  }

  /// The mount point and device as a message suffix, such as `, /srv (/dev/sdb1)`; may be empty.
  private String fileSystem() {
    try {
      return regular ? ", " + Files.getFileStore(path()) : "";
    } catch (IOException _) {
      return ""; // the file was moved, or the mount table is unreadable
    }
  }
}
