package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.Linux;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/// An open file of the host, as a number that stays ours until nobody can use it any more.
///
/// The number of a closed file is given to the next file that is opened, and a read that is still
/// on its way would then read the wrong file. So [#close()] swaps the file behind the number, in
/// one step, for one on which all I/O fails with `EBADF`: that drops the lock and the file at once.
/// The number itself is given back by whoever leaves last, the closer or a call in flight; or by a
/// [Cleaner], when nobody closed it.
class Descriptor {
  private static final Cleaner CLEANER = Cleaner.create();

  /// What a closed number stands for; open for good, so that closing never needs a new number.
  private static final int DEAD_FILE = Linux.open("/", Linux.O_PATH | Linux.O_CLOEXEC, 0);

  private final int number;
  private final Path path;
  private final Cleaner.Cleanable numberHeld;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean locked;

  /// How many calls began and how many ended. Two counts, each spread over the processors, cost a
  /// call a few nanoseconds where one that all threads change would make them wait for each other.
  private final LongAdder begun = new LongAdder();

  private final LongAdder ended = new LongAdder();

  /// Opens `path` with the `O_` flags of [Linux]; a file made by it is for its owner alone.
  Descriptor(Path path, int flags) throws IOException {
    this(path, path, flags);
  }

  /// Opens `way`, and calls it `path`.
  private Descriptor(Path path, Path way, int flags) throws IOException {
    int opened =
        (int) uninterrupted(() -> Linux.open(way.toString(), flags | Linux.O_CLOEXEC, 0600));
    if (opened < 0) {
      throw opened == -Errno.EBUSY ? busy(path) : refusal(path, -opened);
    }
    this.number = opened;
    this.path = path;
    this.numberHeld = CLEANER.register(this, () -> Linux.close(opened));
  }

  /// What goes wrong on the way to a better answer leaves the plain one.
  private static StorageException busy(Path path) {
    try {
      return new StorageException.Busy(new DeviceUse().describe(path, DeviceNumber.at(path)));
    } catch (IOException e) {
      var busy = new StorageException.Busy(DeviceUse.byAnybody(path));
      busy.addSuppressed(e);
      return busy;
    }
  }

  static IOException refusal(Path path, int errno) {
    return switch (errno) {
      case Errno.ENOENT ->
          new StorageException.NotFound(
              "cannot open %s: no such file; check the path".formatted(path));
      case Errno.ENAMETOOLONG ->
          new StorageException.InvalidArgument(
              "cannot open a file of that name: it is longer than a path can be");
      case Errno.EEXIST ->
          new StorageException.AlreadyExists(
              "cannot create %s: it exists already; choose another path".formatted(path));
      case Errno.EISDIR -> directory(path);
      case Errno.EROFS ->
          new StorageException.ReadOnly(
              "cannot write to %s: it is on a read-only file system; open it read-only"
                  .formatted(path));
      case Errno.ENOSPC, Errno.EDQUOT ->
          new StorageException.OutOfSpace(
              "cannot create %s: %s; free space on its file system"
                  .formatted(path, Errno.describe(errno)));
      case Errno.EACCES -> StorageException.Denied.to(path);
      default -> new IOException("cannot open %s: %s".formatted(path, Errno.describe(errno)));
    };
  }

  static StorageException directory(Path path) {
    return new StorageException.InvalidArgument(
        "%s is a directory; name a file or a block device".formatted(path));
  }

  Path path() {
    return path;
  }

  boolean isClosed() {
    return closed.get();
  }

  /// Keeps the number ours until [#end()], which must follow whatever this answers. False if it is
  /// closed: then it may stand for another file already.
  private boolean begin() {
    begun.increment();
    return !closed.get();
  }

  private void end() {
    try {
      ended.increment();
      if (closed.get() && isUnused()) {
        numberHeld.clean();
      }
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /// Asked once it is closed, when no further call can use the number. Those that ended are counted
  /// first: one that ends in between makes it look used, and then asks here itself.
  private boolean isUnused() {
    long over = ended.sum();
    return over == begun.sum();
  }

  // The calls below answer as the kernel does: 0 or more, or -errno; EBADF once it is closed. Only
  // those that can answer EINTR are repeated.

  long read(MemorySegment target, long offset) {
    try {
      return begin() ? Linux.pread(number, target, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long readNoWait(MemorySegment target, long offset) {
    try {
      return begin() ? Linux.preadNoWait(number, target, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long write(MemorySegment source, long offset) {
    try {
      return begin() ? Linux.pwrite(number, source, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long writeDurably(MemorySegment source, long offset) {
    try {
      return begin() ? Linux.pwriteDurably(number, source, offset) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int sync() {
    try {
      return begin() ? Linux.fdatasync(number) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int truncate(long sizeBytes) {
    try {
      return begin() ? (int) uninterrupted(() -> Linux.ftruncate(number, sizeBytes)) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int allocate(int mode, long offset, long lengthBytes) {
    try {
      return begin()
          ? (int) uninterrupted(() -> Linux.fallocate(number, mode, offset, lengthBytes))
          : -Errno.EBADF;
    } finally {
      end();
    }
  }

  long seek(long offset, int whence) {
    try {
      return begin() ? Linux.lseek(number, offset, whence) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  int lock(int operation) {
    locked = true;
    try {
      return begin() ? (int) uninterrupted(() -> Linux.flock(number, operation)) : -Errno.EBADF;
    } finally {
      end();
    }
  }

  private static long uninterrupted(LongSupplier call) {
    long result;
    do {
      result = call.getAsLong();
    } while (result == -Errno.EINTR);
    return result;
  }

  // What follows is for whoever opens it, before another can close it.

  /// The file behind the number under a name of its own, whatever became of its path.
  private Path self() {
    return Path.of("/proc/self/fd/" + number);
  }

  /// Opens the same file again, with other flags.
  Descriptor reopen(int flags) throws IOException {
    return new Descriptor(path, self(), flags);
  }

  PosixFileAttributes attributes() throws IOException {
    return Files.readAttributes(self(), PosixFileAttributes.class);
  }

  /// The type and permission bits, `st_mode`.
  int mode() throws IOException {
    return ((Number) Files.getAttribute(self(), "unix:mode")).intValue();
  }

  /// Which device it is; 0:0 for a regular file.
  DeviceNumber deviceNumber() throws IOException {
    return DeviceNumber.at(self());
  }

  /// The number of the file in its file system.
  long inode() throws IOException {
    return ((Number) Files.getAttribute(self(), "unix:ino")).longValue();
  }

  /// The file system's device number, `st_dev`.
  long device() throws IOException {
    return ((Number) Files.getAttribute(self(), "unix:dev")).longValue();
  }

  /// Lets go of the file and of its lock; twice does nothing.
  ///
  /// The lock is dropped by name: a program that this process is starting at this moment has the
  /// file open too until it begins to run, and would hold the lock that long.
  void close() throws IOException {
    begun.increment(); // the number is ours until the file behind it is swapped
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
      uninterrupted(() -> Linux.flock(number, Linux.LOCK_UN));
    }
    int swapped = Linux.dup3(DEAD_FILE, number);
    if (swapped < 0) {
      throw new IOException("cannot close %s: %s".formatted(path, Errno.describe(-swapped)));
    }
  }
}
