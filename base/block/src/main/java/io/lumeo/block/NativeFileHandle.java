package io.lumeo.block;

import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.block.linux.PageCacheIdentity;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// A file descriptor that is safe to close while other threads use it.
///
/// The kernel reuses the number of a closed descriptor, so a read still in flight could hit the
/// wrong file. [#close()] therefore atomically replaces the file behind the descriptor with one on
/// which all I/O fails with `EBADF`, which releases the file and its lock immediately. The number
/// itself is released by the last call to finish, or by a [Cleaner] if the handle is never closed.
class NativeFileHandle {
  private static final Cleaner CLEANER = Cleaner.create();

  /// The file that closed handles refer to. It stays open, so that closing never needs a new
  /// descriptor.
  private static final int CLOSED_PLACEHOLDER =
      LinuxSyscalls.open("/", LinuxSyscalls.O_PATH | LinuxSyscalls.O_CLOEXEC, 0);

  private final int fd;
  private final Path path;
  private final Cleaner.Cleanable fdCleanup;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean locked;

  /// Counts of started and finished calls. Two striped counters cost a few nanoseconds per call; a
  /// single shared one would be contended.
  private final LongAdder callsStarted = new LongAdder();

  private final LongAdder callsFinished = new LongAdder();

  /// Opens `path` with the `O_` flags of [LinuxSyscalls]. A new file gets mode 0600.
  NativeFileHandle(Path path, int flags) throws IOException {
    this(open(path, path, flags), path);
  }

  private NativeFileHandle(int opened, Path path) {
    this.fd = opened;
    this.path = path;
    this.fdCleanup = CLEANER.register(this, () -> LinuxSyscalls.close(opened));
  }

  /// Opens `openPath`, but uses `path` in messages.
  private static int open(Path path, Path openPath, int flags) throws IOException {
    int opened =
        (int)
            retryOnEintr(() ->
                LinuxSyscalls.open(openPath.toString(), flags | LinuxSyscalls.O_CLOEXEC, 0600));
    if (opened < 0) {
      throw opened == -Errno.EBUSY ? busyError(path) : openError(path, -opened);
    }
    return opened;
  }

  /// Names the device's user if possible, and otherwise falls back to a generic message.
  private static StorageException busyError(Path path) {
    try {
      return new StorageException.Busy(
          new DeviceHolderFinder().describe(path, DeviceNumber.at(path)));
    } catch (IOException e) {
      var busy = new StorageException.Busy(DeviceHolderFinder.describeUnknownUse(path));
      busy.addSuppressed(e);
      return busy;
    }
  }

  static IOException openError(Path path, int errno) {
    return switch (errno) {
      case Errno.ENOENT ->
          new StorageException.NotFound(
              "cannot open %s: no such file; check the path".formatted(path));
      case Errno.ENAMETOOLONG ->
          new StorageException.InvalidArgument("cannot open the file: its path is too long");
      case Errno.EEXIST ->
          new StorageException.AlreadyExists(
              "cannot create %s: it already exists; choose another path".formatted(path));
      case Errno.EISDIR -> directoryError(path);
      case Errno.EROFS ->
          new StorageException.ReadOnly(
              "cannot write to %s: it is on a read-only file system; open it read-only"
                  .formatted(path));
      case Errno.ENOSPC, Errno.EDQUOT ->
          new StorageException.OutOfSpace(
              "cannot create %s: %s; free space on its file system"
                  .formatted(path, Errno.describe(errno)));
      case Errno.EACCES -> StorageException.Denied.forPath(path);
      default -> new IOException("cannot open %s: %s".formatted(path, Errno.describe(errno)));
    };
  }

  static StorageException directoryError(Path path) {
    return new StorageException.InvalidArgument(
        "%s is a directory; specify a file or a block device".formatted(path));
  }

  Path path() {
    return path;
  }

  boolean isClosed() {
    return closed.get();
  }

  /// Pins the descriptor until [#end()], which must be called regardless of the result. Returns
  /// false if the handle is closed; the number may then already refer to another file.
  private boolean begin() {
    callsStarted.increment();
    return !closed.get();
  }

  private void end() {
    try {
      callsFinished.increment();
      if (closed.get() && isUnused()) {
        fdCleanup.clean();
      }
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /// Called after closing, when no new call can use the descriptor. Finished calls are counted
  /// first: a call that finishes in between makes the descriptor appear used, and then repeats this
  /// check itself.
  private boolean isUnused() {
    long finished = callsFinished.sum();
    return finished == callsStarted.sum();
  }

  // These calls follow the kernel's convention: 0 or more, or -errno; -EBADF after closing. Only
  // those that can fail with EINTR are retried.

  long read(MemorySegment target, long offset) {
    try {
      return begin() ? LinuxSyscalls.pread(fd, target, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  /// Opens the file again with `O_DIRECT`; empty if its file system does not support that.
  Optional<NativeFileHandle> reopenDirect(int flags) throws StorageException.Unavailable {
    try {
      int direct =
          begin()
              ? LinuxSyscalls.open(
                  procPath().toString(),
                  flags | LinuxSyscalls.O_DIRECT | LinuxSyscalls.O_CLOEXEC,
                  0)
              : -Errno.EBADF;
      if (direct < 0 && direct != -Errno.EINVAL) {
        throw new StorageException.Unavailable(
            "cannot open %s for direct I/O: %s".formatted(path, Errno.describe(-direct)));
      }
      return direct < 0 ? Optional.empty() : Optional.of(new NativeFileHandle(direct, path));
    } finally {
      end();
    }
  }

  boolean isOnExt4OrXfs() {
    try {
      return begin() && LinuxSyscalls.isOnExt4OrXfs(fd);
    } finally {
      end();
    }
  }

  boolean findsHolesQuickly() {
    try {
      return begin() && LinuxSyscalls.findsHolesQuickly(fd);
    } finally {
      end();
    }
  }

  boolean lacksDirectIo(long alignmentBytes) {
    try {
      return begin() && LinuxSyscalls.lacksDirectIo(fd, alignmentBytes);
    } finally {
      end();
    }
  }

  int advise(long offset, long lengthBytes, int advice) {
    try {
      return begin() ? LinuxSyscalls.fadvise(fd, offset, lengthBytes, advice) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long readNoWait(MemorySegment target, long offset) {
    try {
      return begin() ? LinuxSyscalls.preadNoWait(fd, target, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long write(MemorySegment source, long offset) {
    try {
      return begin() ? LinuxSyscalls.pwrite(fd, source, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  /// Keeps the descriptor pinned until the request completes.
  void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment pages,
      IoQueue queue,
      LongConsumer done) {
    LongConsumer unpin =
        count -> {
          end();
          done.accept(count);
        };
    if (begin()) {
      queue.submit(direction, fd, offset, pages, unpin);
    } else {
      unpin.accept(-Errno.EBADF);
    }
  }

  long writeDurably(MemorySegment source, long offset) {
    try {
      return begin() ? LinuxSyscalls.pwriteDurably(fd, source, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int sync() {
    try {
      return begin() ? LinuxSyscalls.fdatasync(fd) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int disableCopyOnWrite() {
    try {
      return begin() ? LinuxSyscalls.disableCopyOnWrite(fd) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int startWriteback(boolean awaitsRunning) {
    try {
      return begin() ? LinuxSyscalls.startWriteback(fd, awaitsRunning) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int syncFileSystem() {
    try {
      return begin() ? LinuxSyscalls.syncfs(fd) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  Optional<String> pageCacheIdentity() throws IOException {
    try {
      return begin()
          ? PageCacheIdentity.of(fd, DeviceNumber.of(device()).toString(), inode())
          : Optional.empty();
    } finally {
      end();
    }
  }

  FileTime modificationTime() throws IOException {
    try {
      if (!begin()) {
        throw new ClosedChannelException();
      }
      return Files.getLastModifiedTime(procPath());
    } finally {
      end();
    }
  }

  /// Reads attributes of the `unix` view, such as `ino,ctime`.
  Map<String, Object> attributes(String names) throws IOException {
    try {
      if (!begin()) {
        throw new ClosedChannelException();
      }
      return Files.readAttributes(procPath(), "unix:" + names);
    } finally {
      end();
    }
  }

  int truncate(long sizeBytes) {
    try {
      return begin()
          ? (int) retryOnEintr(() -> LinuxSyscalls.ftruncate(fd, sizeBytes))
          : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int allocate(int mode, long offset, long lengthBytes) {
    try {
      return begin()
          ? (int) retryOnEintr(() -> LinuxSyscalls.fallocate(fd, mode, offset, lengthBytes))
          : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long seek(long offset, int whence) {
    try {
      return begin() ? LinuxSyscalls.lseek(fd, offset, whence) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int lock(int operation) {
    locked = true;
    try {
      return begin() ? (int) retryOnEintr(() -> LinuxSyscalls.flock(fd, operation)) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  /// The space of a regular file and of its file system; empty if the handle is closed or the file
  /// system does not report it.
  Optional<BlockDevice.HostSpace> hostSpace() throws IOException {
    try {
      long allocatedBytes = begin() ? LinuxSyscalls.allocatedBytes(fd) : -Errno.EBADF;
      var file = procPath().toFile();
      long sizeBytes = allocatedBytes < 0 ? 0 : file.getTotalSpace();
      return sizeBytes == 0
          ? Optional.empty()
          : Optional.of(
              new BlockDevice.HostSpace(
                  device(),
                  sizeBytes,
                  file.getUsableSpace(),
                  allocatedBytes,
                  LinuxSyscalls.isCopyOnWrite(fd)));
    } finally {
      end();
    }
  }

  private static long retryOnEintr(LongSupplier call) {
    long result;
    do {
      result = call.getAsLong();
    } while (result == -Errno.EINTR);
    return result;
  }

  // The following methods are safe only before the handle is shared, or while it is pinned.

  /// A path to the open file that stays valid if the file is renamed or deleted.
  Path procPath() {
    return Path.of("/proc/self/fd/" + fd);
  }

  /// Opens the same file again, with other flags.
  NativeFileHandle reopen(int flags) throws IOException {
    return new NativeFileHandle(open(path, procPath(), flags), path);
  }

  FileStatus status() throws IOException {
    return FileStatus.read(procPath());
  }

  /// The type and permission bits, `st_mode`.
  int mode() throws IOException {
    return ((Number) Files.getAttribute(procPath(), "unix:mode")).intValue();
  }

  /// The device number, `st_rdev`; 0:0 for a regular file.
  DeviceNumber deviceNumber() throws IOException {
    return DeviceNumber.at(procPath());
  }

  /// The inode number, `st_ino`.
  long inode() throws IOException {
    return ((Number) Files.getAttribute(procPath(), "unix:ino")).longValue();
  }

  /// The file system's device number, `st_dev`.
  long device() throws IOException {
    return ((Number) Files.getAttribute(procPath(), "unix:dev")).longValue();
  }

  /// Releases the file and its lock. Idempotent.
  ///
  /// The lock is released explicitly: a child process that is being started shares the open file
  /// until its `exec`, and would hold the lock until then.
  void close() throws IOException {
    callsStarted.increment(); // pins the descriptor until its file is replaced
    try {
      if (closed.compareAndSet(false, true)) {
        swap();
      }
    } finally {
      end();
    }
  }

  private void swap() throws IOException {
    if (locked) {
      retryOnEintr(() -> LinuxSyscalls.flock(fd, LinuxSyscalls.LOCK_UN));
    }
    int swapped = LinuxSyscalls.dup3(CLOSED_PLACEHOLDER, fd);
    if (swapped < 0) {
      throw new IOException("cannot close %s: %s".formatted(path, Errno.describe(-swapped)));
    }
  }
}
