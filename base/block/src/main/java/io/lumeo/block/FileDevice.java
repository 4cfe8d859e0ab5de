package io.lumeo.block;

import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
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
/// [StorageException.Unavailable]: nothing written since the last successful flush can be assumed
/// durable.
///
/// **Thread safety.** Flushes, write-through writes and growth are serialized, because Linux would
/// report lost writes to only one of two concurrent calls. No other method takes a lock. A blocking
/// call pins the carrier of a virtual thread; [#tryRead] does not block. Interrupts have no effect.
public final class FileDevice implements BlockDevice {
  /// The mode in which the device is opened.
  public enum AccessMode {
    READ_ONLY,
    READ_WRITE
  }

  private static final long BOUNCE_BYTES = 256 << 10;

  /// The alignment of direct I/O, and of zero and discard requests to block devices; no logical
  /// block is larger.
  static final long DEVICE_ALIGNMENT_BYTES = 4096;

  /// The kernel reads no more than a device's readahead for one advice; this is its default.
  private static final long PREFETCH_BYTES = 128 << 10;

  /// Twice the longest tick of the clock from which the kernel takes the times of files.
  private static final Duration TIMESTAMP_TICK = Duration.ofMillis(20);

  private static final int TYPE_MASK = 0170000;
  private static final int REGULAR_FILE = 0100000;
  private static final int DIRECTORY = 0040000;
  private static final int BLOCK_DEVICE = 0060000;

  private final NativeFileHandle descriptor;
  private final boolean readOnly;
  private final boolean regular;
  private final boolean findsHolesQuickly;
  private volatile long sizeBytes;

  /// The lock on the backing file or loop devices, set by [#lockExclusively].
  private volatile @Nullable DeviceLock relatedLock;

  /// The same file with `O_DIRECT`, from its first use. Set under [#directLock].
  private volatile @Nullable NativeFileHandle direct;

  private final Object directLock = new Object();

  /// Held during each sync call, until its result is recorded.
  private final ReentrantLock flushLock = new ReentrantLock();

  /// The error of a failed flush, if any; guarded by [#flushLock].
  private @Nullable IOException flushFailure;

  /// Set before [#flushFailure], for which there may be no memory; guarded by [#flushLock].
  private boolean hasLostWrites;

  // Cleared once the host reports an operation as unsupported, so that it is not tried again.
  private volatile boolean supportsPunchHole = true;
  private volatile boolean supportsAllocate = true;
  private volatile boolean supportsZeroRange = true;
  private volatile boolean supportsNoWait = true;
  private volatile boolean supportsDsync = true;
  private volatile boolean supportsDirect = true;

  /// Null until the first [#tryWriteUncached].
  private volatile @Nullable Boolean mixesDirectWrites;

  private FileDevice(
      NativeFileHandle descriptor, boolean readOnly, boolean regular, long sizeBytes) {
    this.descriptor = descriptor;
    this.readOnly = readOnly;
    this.regular = regular;
    this.findsHolesQuickly = !regular || readOnly || descriptor.findsHolesQuickly();
    this.sizeBytes = sizeBytes;
  }

  /// Opens an existing regular file or block device. A block device opened for writing is claimed
  /// with `O_EXCL`, so that it cannot be mounted or activated meanwhile.
  ///
  /// @throws StorageException.NotFound if the path does not exist
  /// @throws StorageException.Busy if it is a block device that is mounted, part of an active
  ///   volume, or already claimed
  /// @throws StorageException.InvalidArgument if it is another type of file, such as a directory
  public static FileDevice open(Path path, AccessMode access) throws IOException {
    return of(new NativeFileHandle(path, flags(access)), access);
  }

  /// Opens `path` if it still refers to the `checked` file. Any other file is only referenced with
  /// `O_PATH`, never opened.
  static FileDevice openVerified(Path path, FileStatus checked, AccessMode access)
      throws IOException {
    var named = new NativeFileHandle(path, LinuxSyscalls.O_PATH);
    try {
      TrustedDirectory.requireSame(path, checked, named.status());
      return of(named.reopen(flags(access)), access);
    } finally {
      named.close();
    }
  }

  private static int flags(AccessMode access) {
    // Without O_CREAT, O_EXCL claims a block device and means nothing for a file: open(2).
    return access == AccessMode.READ_ONLY
        ? LinuxSyscalls.O_RDONLY
        : LinuxSyscalls.O_RDWR | LinuxSyscalls.O_EXCL;
  }

  /// Creates and opens a sparse file of `sizeBytes` with mode 0600. Its directory entry is durable
  /// on return.
  ///
  /// @throws StorageException.AlreadyExists if `path` exists
  /// @throws StorageException.InvalidArgument if the size is negative
  public static FileDevice create(Path path, long sizeBytes) throws IOException {
    return createPrepared(path, sizeBytes, _ -> {});
  }

  /// Creates a file as [#create(Path, long)] does, [without copy-on-write][#disableCopyOnWrite].
  ///
  /// @throws IOException if it exists or cannot be created
  public static FileDevice createForOverwrites(Path path, long sizeBytes) throws IOException {
    return createPrepared(path, sizeBytes, FileDevice::disableCopyOnWrite);
  }

  private static FileDevice createPrepared(
      Path path, long sizeBytes, Consumer<FileDevice> whileEmpty) throws IOException {
    if (sizeBytes < 0) {
      throw new StorageException.InvalidArgument(
          "cannot create a file of %d bytes; the size must be 0 or more".formatted(sizeBytes));
    }
    var device =
        of(
            new NativeFileHandle(
                path, LinuxSyscalls.O_RDWR | LinuxSyscalls.O_CREAT | LinuxSyscalls.O_EXCL),
            AccessMode.READ_WRITE);
    try {
      whileEmpty.accept(device);
      device.extend(sizeBytes);
      syncDirectoryOf(path);
      return device;
    } catch (IOException failure) {
      device.close();
      Files.delete(path);
      throw failure;
    }
  }

  /// Creates a sparse file without a name in the temporary directory, so that nothing stays if this
  /// process is killed.
  public static FileDevice createTemporary(long sizeBytes) throws IOException {
    var directory = Files.createTempDirectory("lumeo-scratch-");
    var file = directory.resolve("data");
    try {
      try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
        sparse.setLength(sizeBytes);
      }
      return of(new NativeFileHandle(file, LinuxSyscalls.O_RDWR), AccessMode.READ_WRITE);
    } finally {
      Files.deleteIfExists(file);
      Files.delete(directory);
    }
  }

  private static void syncDirectoryOf(Path path) throws IOException {
    var parent = path.toAbsolutePath().getParent();
    if (parent == null) {
      return;
    }
    var directory = new NativeFileHandle(parent, LinuxSyscalls.O_RDONLY);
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
  static FileDevice of(NativeFileHandle descriptor, AccessMode access) throws IOException {
    try {
      int type = descriptor.mode() & TYPE_MASK;
      if (type == DIRECTORY) {
        throw NativeFileHandle.directoryError(descriptor.path());
      }
      if (type != REGULAR_FILE && type != BLOCK_DEVICE) {
        throw new StorageException.InvalidArgument(
            "%s is neither a regular file nor a block device".formatted(descriptor.path()));
      }
      return new FileDevice(
          descriptor, access == AccessMode.READ_ONLY, type == REGULAR_FILE, sizeOf(descriptor));
    } catch (IOException failure) {
      descriptor.close();
      throw failure;
    }
  }

  private static long sizeOf(NativeFileHandle descriptor) throws IOException {
    long end = descriptor.seek(0, LinuxSyscalls.SEEK_END);
    if (end < 0) {
      throw new IOException(
          "cannot determine the size of %s: %s"
              .formatted(descriptor.path(), Errno.describe((int) -end)));
    }
    return end;
  }

  /// Asks Btrfs to overwrite this file in place, as `chattr +C` does, so that overwrites need no
  /// space. Btrfs then keeps no checksums of it. Only an empty file can change that.
  ///
  /// An overwrite may still be refused, as after a snapshot. Except on ext4 and XFS,
  /// [#writeThrough] therefore writes and flushes separately from now on: a single call would not
  /// tell a refusal, which can be repeated, from a failed flush.
  public void disableCopyOnWrite() {
    if (regular && !descriptor.isOnExt4OrXfs()) {
      supportsDsync = false;
    }
    if (regular && sizeBytes == 0) {
      var _ = descriptor.disableCopyOnWrite(); // other file systems refuse or ignore the flag
    }
  }

  /// The path it was opened with.
  public Path path() {
    return descriptor.path();
  }

  /// Returns whether a process holds the [lock][#lockExclusively] of a file or device.
  public static boolean isLocked(Path path) throws IOException {
    var probe = new NativeFileHandle(path, LinuxSyscalls.O_RDONLY);
    try {
      return DeviceLock.tryLock(probe::lock) == -Errno.EAGAIN;
    } finally {
      probe.close();
    }
  }

  /// Takes an exclusive advisory lock, effective within and across processes, until this device is
  /// closed; see [DeviceLock]. Also claims a read-only block device; a writable one was claimed
  /// when it was opened.
  ///
  /// @throws StorageException.Busy if it is locked or in use; the message names the holder
  public void lockExclusively() throws IOException {
    if (relatedLock == null) {
      boolean claimed = regular || !readOnly;
      relatedLock = claimed ? DeviceLock.lock(descriptor) : DeviceLock.lockAndClaim(descriptor);
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public Optional<HostSpace> hostSpace() throws IOException {
    return regular ? descriptor.hostSpace() : Optional.empty();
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
        throw unexpectedEof(offset + done);
      } else {
        throw failure("read", offset + done, target.byteSize() - done, count);
      }
      if (done == target.byteSize()) {
        return;
      }
      count = descriptor.read(target.asSlice(done), offset + done);
    }
  }

  private IOException unexpectedEof(long offset) {
    return new IOException(
        "%s was truncated: it ends at byte %d, but had %d bytes when it was opened"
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

  /// Reads a range from the medium. Uses direct I/O, which leaves the page cache as it is, if the
  /// file system supports that.
  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    long start = alignDown(offset);
    long end = offset + target.byteSize();
    try (var arena = Arena.ofConfined()) {
      boolean isAligned =
          target.isNative() && (target.address() | offset | end) % DEVICE_ALIGNMENT_BYTES == 0;
      var aligned =
          isAligned ? target : arena.allocate(alignUp(end) - start, DEVICE_ALIGNMENT_BYTES);
      var handle = directHandle();
      long count = handle == null ? -Errno.EINVAL : handle.read(aligned, start);
      if (count == -Errno.EINVAL) {
        read(offset, target);
      } else if (count < 0) {
        throw failure("read", offset, target.byteSize(), count);
      } else if (start + count < end) {
        throw unexpectedEof(start + count);
      } else if (!isAligned) {
        target.copyFrom(aligned.asSlice(offset - start, target.byteSize()));
      }
    }
  }

  /// Returns null if the file system has no direct I/O.
  private @Nullable NativeFileHandle directHandle() throws StorageException.Unavailable {
    if (direct == null && supportsDirect) {
      synchronized (directLock) {
        if (direct == null) {
          int flags = readOnly ? LinuxSyscalls.O_RDONLY : LinuxSyscalls.O_RDWR;
          direct = descriptor.reopenDirect(flags).orElse(null);
          supportsDirect = direct != null;
        }
      }
    }
    return direct;
  }

  /// Whether direct writes can be mixed with cached reads. Btrfs may then fail to drop a cached
  /// page, and report that as an I/O error. Other file systems ignore `O_DIRECT`, or have rules of
  /// their own.
  boolean supportsDirectWrites() throws IOException {
    return !readOnly
        && (!regular || descriptor.isOnExt4OrXfs())
        && !descriptor.lacksDirectIo(DEVICE_ALIGNMENT_BYTES)
        && directHandle() != null;
  }

  /// Writes whole pages from an aligned native buffer, past the page cache if the file system can.
  void writeDirect(long offset, MemorySegment pages) throws IOException {
    write(Objects.requireNonNullElse(directHandle(), descriptor), offset, pages);
  }

  /// Writes whole pages of an aligned native buffer to a regular file. That is coherent with
  /// buffered writes: ext4 and XFS exclude those until a synchronous direct write has returned.
  @Override
  public boolean tryWriteUncached(long offset, MemorySegment source) throws IOException {
    checkWritable();
    checkRange(offset, source.byteSize());
    boolean isAligned =
        source.isNative()
            && (source.address() | offset | source.byteSize()) % DEVICE_ALIGNMENT_BYTES == 0;
    if (!isAligned || !mixesDirectWrites()) {
      return false;
    }
    writeDirect(offset, source);
    return true;
  }

  private boolean mixesDirectWrites() throws IOException {
    var known = mixesDirectWrites;
    if (known == null) {
      known = regular && supportsDirectWrites();
      mixesDirectWrites = known;
    }
    return known;
  }

  boolean isRegular() {
    return regular;
  }

  /// Submits whole pages of an aligned native buffer. Needs [#supportsDirectWrites].
  void submitDirect(
      IoQueue.Direction direction,
      long offset,
      MemorySegment pages,
      IoQueue queue,
      IoCompletion done) {
    Objects.requireNonNull(direct)
        .submit(
            direction,
            offset,
            pages,
            queue,
            count -> done.complete(resultOf(direction, offset, pages.byteSize(), count)));
  }

  private IoResult resultOf(
      IoQueue.Direction direction, long offset, long lengthBytes, long count) {
    if (count == lengthBytes) {
      return IoResult.DONE;
    }
    if (count == -Errno.EAGAIN) {
      return IoResult.DECLINED;
    }
    var verb = direction == IoQueue.Direction.READ ? "read" : "write";
    return IoResult.failed(
        count < 0
            ? failure(verb, offset, lengthBytes, count)
            : new StorageException.Unavailable(
                "could %s only %d bytes of %s at %d+%d"
                    .formatted(verb, count, path(), offset, lengthBytes)));
  }

  /// Makes reads load only the pages that they ask for.
  void disableReadahead() {
    var _ = descriptor.advise(0, 0, LinuxSyscalls.POSIX_FADV_RANDOM); // affects only the speed
  }

  @Override
  public void prefetch(long offset, long lengthBytes) {
    for (long done = 0; done < lengthBytes; done += PREFETCH_BYTES) {
      long length = Math.min(PREFETCH_BYTES, lengthBytes - done);
      var _ = descriptor.advise(offset + done, length, LinuxSyscalls.POSIX_FADV_WILLNEED);
    }
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    if (!supportsNoWait) {
      return false;
    }
    if (!target.isNative()) {
      try (var arena = Arena.ofConfined()) {
        var bounce = arena.allocate(target.byteSize());
        boolean cached = tryRead(offset, bounce);
        target.copyFrom(bounce);
        return cached;
      }
    }
    long count = descriptor.readNoWait(target, offset);
    if (count == -Errno.EOPNOTSUPP || count == -Errno.ENOSYS) {
      supportsNoWait = false;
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
    write(descriptor, offset, source);
  }

  private void write(NativeFileHandle handle, long offset, MemorySegment source)
      throws IOException {
    long done = 0;
    do {
      long count = handle.write(done == 0 ? source : source.asSlice(done), offset + done);
      if (count < 0) {
        throw failure("write", offset + done, source.byteSize() - done, count);
      }
      done += count;
    } while (done < source.byteSize());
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
    if (!supportsDsync || !writeDurably(offset, source)) {
      write(offset, source);
      flush();
    }
  }

  /// Returns false if the kernel lacks `RWF_DSYNC` or the write was short.
  private boolean writeDurably(long offset, MemorySegment source) throws IOException {
    flushLock.lock();
    try {
      checkNoFailedFlush();
      long count = descriptor.writeDurably(source, offset);
      if (count == -Errno.EOPNOTSUPP || count == -Errno.ENOSYS) {
        supportsDsync = false;
      } else if (count < 0) {
        throw recordFlushFailure(failure("write", offset, source.byteSize(), count));
      }
      return count == source.byteSize();
    } finally {
      flushLock.unlock();
    }
  }

  @Override
  public void flush() throws IOException {
    flushLock.lock();
    try {
      checkNoFailedFlush();
      int result = descriptor.sync();
      if (result < 0) {
        hasLostWrites = !descriptor.isClosed();
        throw recordFlushFailure(failure("flush", 0, sizeBytes, result));
      }
    } finally {
      flushLock.unlock();
    }
  }

  @Override
  public void startWriteback() {
    var _ = descriptor.startWriteback(false);
  }

  /// Flushes its whole file system. Unlike [#flush], this also reports a failed writeback that a
  /// killed process has already seen, or whose inode has been evicted.
  ///
  /// @throws IOException if a write to any file has failed since the last such call
  public void flushFileSystem() throws IOException {
    int result = descriptor.syncFileSystem();
    if (result < 0) {
      throw failure("flush the file system of", 0, sizeBytes, result);
    }
  }

  /// Returns text that stays the same, in any process, as long as the kernel keeps the file's
  /// unflushed writes. It is empty if the file system gives no such evidence, and for a block
  /// device.
  public Optional<String> pageCacheIdentity() throws IOException {
    return regular ? descriptor.pageCacheIdentity() : Optional.empty();
  }

  /// Returns the time of the last write by any process.
  ///
  /// @throws IOException if the device is closed
  public FileTime modificationTime() throws IOException {
    return descriptor.modificationTime();
  }

  /// Returns a text that differs after any process has modified or replaced the file. It is empty
  /// right after a change, because a second one in the same tick of the kernel's clock would not
  /// show.
  ///
  /// @param now the time of the system's clock
  /// @throws IOException if the device is closed
  public Optional<String> changeStamp(Instant now) throws IOException {
    var found = descriptor.attributes("ino,size,ctime");
    var changed = ((FileTime) Objects.requireNonNull(found.get("ctime"))).toInstant();
    return Duration.between(changed, now).abs().compareTo(TIMESTAMP_TICK) < 0
        ? Optional.empty()
        : Optional.of(found.get("ino") + "/" + found.get("size") + "/" + changed);
  }

  private void checkNoFailedFlush() throws StorageException.Unavailable {
    var lost =
        flushFailure == null && hasLostWrites ? new IOException("fdatasync failed") : flushFailure;
    if (lost != null) {
      throw new StorageException.Unavailable(
          "%s lost writes in an earlier failed flush; check the disk, then reopen the device"
              .formatted(path()),
          lost);
    }
  }

  /// Records a failed flush, unless it failed only because the device is closed.
  private IOException recordFlushFailure(IOException failure) {
    if (!descriptor.isClosed()) {
      flushFailure = failure;
    }
    return failure;
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkWritable();
    checkRange(offset, lengthBytes);
    long start = regular ? offset : alignUp(offset);
    long end = regular ? offset + lengthBytes : alignDown(offset + lengthBytes);
    if (end > start) {
      punch(start, end - start);
    }
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    checkWritable();
    checkRange(offset, lengthBytes);
    long start = regular ? offset : alignUp(offset);
    long end = regular ? offset + lengthBytes : alignDown(offset + lengthBytes);
    if (end <= start) {
      writeZeroBytes(this, offset, lengthBytes);
      return;
    }
    writeZeroBytes(this, offset, start - offset);
    if (!tryZero(start, end - start, mode)) {
      writeZeroBytes(this, start, end - start);
    }
    writeZeroBytes(this, end, offset + lengthBytes - end);
  }

  /// Zeroes a range without writing it; returns false if the host does not support that.
  boolean tryZero(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    return (mode == WriteZeroesMode.MAY_PUNCH && punch(offset, lengthBytes))
        || zeroRange(offset, lengthBytes);
  }

  /// Preallocates the holes in the range. Does nothing on a block device.
  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    checkWritable();
    checkRange(offset, lengthBytes);
    supportsAllocate =
        supportsAllocate && (!regular || fallocate(0, "allocate", offset, lengthBytes));
  }

  /// Allocates a range of a regular file that may lie beyond its end, without changing its size.
  /// Does nothing if the file system cannot preallocate.
  ///
  /// @throws StorageException.OutOfSpace if the file system is full
  public void reserve(long offset, long lengthBytes) throws IOException {
    var _ = fallocate(0, "reserve space for", offset, lengthBytes);
  }

  static long alignUp(long offset) {
    return alignDown(offset + DEVICE_ALIGNMENT_BYTES - 1);
  }

  static long alignDown(long offset) {
    return offset & -DEVICE_ALIGNMENT_BYTES;
  }

  /// Punches a hole; returns false if the host does not support it.
  private boolean punch(long offset, long lengthBytes) throws IOException {
    supportsPunchHole =
        supportsPunchHole
            && fallocate(LinuxSyscalls.FALLOC_FL_PUNCH_HOLE, "discard", offset, lengthBytes);
    return supportsPunchHole;
  }

  /// Zeroes the range and keeps it allocated; returns false if the host does not support it.
  private boolean zeroRange(long offset, long lengthBytes) throws IOException {
    supportsZeroRange =
        supportsZeroRange
            && fallocate(LinuxSyscalls.FALLOC_FL_ZERO_RANGE, "zero", offset, lengthBytes);
    return supportsZeroRange;
  }

  private boolean fallocate(int mode, String verb, long offset, long lengthBytes)
      throws IOException {
    if (lengthBytes == 0) {
      return true;
    }
    int result = descriptor.allocate(mode | LinuxSyscalls.FALLOC_FL_KEEP_SIZE, offset, lengthBytes);
    if (result == -Errno.EOPNOTSUPP || result == -Errno.ENOSYS) {
      return false;
    }
    if (result < 0) {
      throw failure(verb, offset, lengthBytes, result);
    }
    return true;
  }

  static void writeZeroBytes(BlockDevice device, long offset, long lengthBytes) throws IOException {
    if (lengthBytes == 0) {
      return;
    }
    try (var arena = Arena.ofConfined()) {
      var zeroes = arena.allocate(Math.min(BOUNCE_BYTES, lengthBytes), DEVICE_ALIGNMENT_BYTES);
      for (long done = 0; done < lengthBytes; done += zeroes.byteSize()) {
        device.write(
            offset + done, zeroes.asSlice(0, Math.min(zeroes.byteSize(), lengthBytes - done)));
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

  @Override
  public boolean findsHolesQuickly() {
    return findsHolesQuickly;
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
    return regular ? seek(offset, LinuxSyscalls.SEEK_DATA) : offset;
  }

  private long seekHole(long offset) throws IOException {
    return regular ? seek(offset, LinuxSyscalls.SEEK_HOLE) : sizeBytes;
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
    flushLock.lock(); // also keeps a concurrent, smaller size from truncating the file
    try {
      extendLocked(newSizeBytes);
    } finally {
      flushLock.unlock();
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
    } else if (sizeOf(descriptor) < newSizeBytes) {
      throw new StorageException.Unsupported(
          "%s is a block device of %d bytes; first extend it with the tool that created it"
              .formatted(path(), sizeOf(descriptor)));
    }
    sizeBytes = newSizeBytes;
  }

  @Override
  public void close() throws IOException {
    try (var _ = relatedLock) {
      descriptor.close();
    } finally {
      closeDirect();
    }
  }

  private void closeDirect() throws IOException {
    synchronized (directLock) {
      var handle = direct;
      if (handle != null) {
        handle.close();
      }
    }
  }

  void checkWritable() throws StorageException.ReadOnly {
    if (readOnly) {
      throw new StorageException.ReadOnly(
          "%s is open read-only; open it for writing to change it".formatted(path()));
    }
  }

  private IOException failure(String verb, long offset, long lengthBytes, long negativeErrno) {
    int errno = (int) -negativeErrno;
    if (descriptor.isClosed()) {
      return new StorageException.Unavailable("%s is closed; open it again".formatted(path()));
    }
    String context = "cannot %s %s at %d+%d".formatted(verb, path(), offset, lengthBytes);
    return switch (errno) {
      case Errno.ENOSPC, Errno.EDQUOT ->
          new StorageException.OutOfSpace(
              "%s: %s; free or add space on its file system%s"
                  .formatted(context, Errno.describe(errno), fileSystem()));
      default -> new IOException("%s: %s".formatted(context, Errno.describe(errno)));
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
