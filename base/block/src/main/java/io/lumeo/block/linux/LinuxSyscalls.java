package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;

/// Bindings to the Linux system calls that file devices and NBD devices need.
///
/// Every method follows the kernel's convention: zero or more on success, `-errno` on failure (see
/// [Errno]). Constants come from `asm-generic`; those used here are the same on x86-64 and aarch64.
/// Segments must be native, and their length is the length of the I/O.
///
/// No call is `critical`: each can sleep in the kernel, which would block the garbage collector. A
/// call pins the carrier of a virtual thread.
///
/// [#pread] and [#pwrite] are retried if a signal interrupts them; the others return `-EINTR`.
///
/// **Fast path.** Capturing `errno` costs an allocation and a copy. [#pread] and [#pwrite] first
/// run without it and are repeated with it only if they fail, which is safe for positional I/O.
@SuppressWarnings("restricted")
public final class LinuxSyscalls {
  public static final int O_RDONLY = 0;
  public static final int O_RDWR = 2;
  public static final int O_CREAT = 0x40;
  public static final int O_EXCL = 0x80;
  public static final int O_CLOEXEC = 0x8_0000;

  /// A descriptor that only names a file: every I/O on it fails with `EBADF`.
  public static final int O_PATH = 0x20_0000;

  public static final int O_DIRECT =
      "aarch64".equals(System.getProperty("os.arch")) ? 0x1_0000 : 0x4000;

  public static final int SEEK_END = 2;
  public static final int SEEK_DATA = 3;
  public static final int SEEK_HOLE = 4;

  public static final int FALLOC_FL_KEEP_SIZE = 1;
  public static final int FALLOC_FL_PUNCH_HOLE = 2;
  public static final int FALLOC_FL_ZERO_RANGE = 0x10;

  public static final int POSIX_FADV_RANDOM = 1;
  public static final int POSIX_FADV_WILLNEED = 3;

  public static final int LOCK_SH = 1;
  public static final int LOCK_EX = 2;
  public static final int LOCK_NB = 4;
  public static final int LOCK_UN = 8;

  private static final long FS_IOC_GETFLAGS = 0x8008_6601L;
  private static final long FS_IOC_SETFLAGS = 0x4008_6602L;
  private static final int FS_NOCOW_FL = 0x80_0000;
  private static final long STATFS_BYTES = 120;

  private static final long STATX_BYTES = 256;
  private static final long STATX_DIO_OFFSET_ALIGN_OFFSET = 156;
  private static final int STATX_DIOALIGN = 0x2000;
  private static final int AT_EMPTY_PATH = 0x1000;
  private static final int MADV_DONTNEED = 4;
  private static final int RWF_DSYNC = 2;
  private static final int RWF_NOWAIT = 8;
  private static final int PR_SET_IO_FLUSHER = 57;
  private static final int SYNC_FILE_RANGE_WAIT_BEFORE = 1;
  private static final int SYNC_FILE_RANGE_WRITE = 2;

  /// Called by number, because glibc exports `fstat` only since version 2.33.
  private static final int SYS_FSTAT = "aarch64".equals(System.getProperty("os.arch")) ? 80 : 5;

  // `struct stat` is smaller on aarch64, but has `st_blocks` at the same offset.
  private static final int STAT_BYTES = 144;
  private static final int STAT_BLOCKS_OFFSET = 64;
  private static final int STAT_BLOCK_BYTES = 512;

  private static final StructLayout IOVEC =
      MemoryLayout.structLayout(ADDRESS.withName("base"), JAVA_LONG.withName("length"));

  private static final Linker LINKER = Linker.nativeLinker();
  static final StructLayout CALL_STATE = Linker.Option.captureStateLayout();
  private static final long ERRNO =
      CALL_STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

  private static final StructLayout IOVEC_AND_STATE = MemoryLayout.structLayout(IOVEC, CALL_STATE);

  private static final FunctionDescriptor POSITIONAL =
      FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
  private static final FunctionDescriptor VECTORED =
      FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG, JAVA_INT);

  /// Calls any function of up to four integers or pointers. On x86-64 and aarch64 Linux each has a
  /// register of its own, whatever its width and variadic or not, and unused ones are ignored. The
  /// second is a segment, so that a buffer's arena cannot be closed during the call.
  private static final MethodHandle CALL =
      LINKER.downcallHandle(
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_LONG, JAVA_LONG),
          Linker.Option.captureCallState("errno"),
          Linker.Option.firstVariadicArg(2)); // for open(2)

  private static final MemorySegment OPEN = find("open");
  private static final MemorySegment CLOSE = find("close");
  private static final MemorySegment DUP3 = find("dup3");
  private static final MemorySegment FDATASYNC = find("fdatasync");
  private static final MemorySegment SYNC_FILE_RANGE = find("sync_file_range");
  private static final MemorySegment FTRUNCATE = find("ftruncate");
  private static final MemorySegment FALLOCATE = find("fallocate");
  private static final MemorySegment FADVISE = find("posix_fadvise");
  private static final MemorySegment MADVISE = find("madvise");
  private static final MemorySegment LSEEK = find("lseek");
  private static final MemorySegment SYSCALL = find("syscall");
  private static final MemorySegment FLOCK = find("flock");
  private static final MemorySegment PREAD = find("pread");
  private static final MemorySegment PWRITE = find("pwrite");

  private static final MethodHandle PREAD_FAST = LINKER.downcallHandle(PREAD, POSITIONAL);
  private static final MethodHandle PWRITE_FAST = LINKER.downcallHandle(PWRITE, POSITIONAL);

  /// Linked on first use.
  private static final class LazyHandles {
    static final MethodHandle PREADV2 = withErrno("preadv2", VECTORED);
    static final MethodHandle PWRITEV2 = withErrno("pwritev2", VECTORED);
    static final MethodHandle CALL5 =
        LINKER.downcallHandle(
            FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
            Linker.Option.captureCallState("errno"),
            Linker.Option.firstVariadicArg(1));

    private LazyHandles() {}
  }

  private LinuxSyscalls() {}

  /// Opens `path` and returns the descriptor. `mode` applies only with [#O_CREAT].
  public static int open(String path, int flags, int mode) {
    try (var arena = Arena.ofConfined()) {
      return call(OPEN, arena.allocateFrom(path).address(), flags, mode, 0);
    }
  }

  public static int close(int descriptor) {
    return call(CLOSE, descriptor, 0, 0, 0);
  }

  /// Atomically closes `target` and turns it into a duplicate of `source`.
  public static int dup3(int source, int target) {
    return call(DUP3, source, target, O_CLOEXEC, 0);
  }

  /// Reads at `offset` and returns the byte count, which may be short.
  public static long pread(int descriptor, MemorySegment target, long offset) {
    try {
      long count = (long) PREAD_FAST.invokeExact(descriptor, target, target.byteSize(), offset);
      return count >= 0 ? count : callForLong(PREAD, descriptor, target, target.byteSize(), offset);
    } catch (Throwable failure) {
      throw propagate(failure);
    }
  }

  /// Writes at `offset` and returns the byte count, which may be short.
  public static long pwrite(int descriptor, MemorySegment source, long offset) {
    try {
      long count = (long) PWRITE_FAST.invokeExact(descriptor, source, source.byteSize(), offset);
      return count >= 0
          ? count
          : callForLong(PWRITE, descriptor, source, source.byteSize(), offset);
    } catch (Throwable failure) {
      throw propagate(failure);
    }
  }

  /// Like [#pread], but returns `-EAGAIN` or a short count if the data is not all in the page
  /// cache.
  public static long preadNoWait(int descriptor, MemorySegment target, long offset) {
    return vectored(LazyHandles.PREADV2, descriptor, target, offset, RWF_NOWAIT);
  }

  /// Like [#pwrite], but the data is durable on return.
  public static long pwriteDurably(int descriptor, MemorySegment source, long offset) {
    return vectored(LazyHandles.PWRITEV2, descriptor, source, offset, RWF_DSYNC);
  }

  private static long vectored(
      MethodHandle call, int descriptor, MemorySegment segment, long offset, int flags) {
    try (var arena = Arena.ofConfined()) {
      // One allocation for both, because this is the hot path of non-blocking reads.
      var both = arena.allocate(IOVEC_AND_STATE);
      var vector = both.asSlice(0, IOVEC.byteSize());
      var state = both.asSlice(IOVEC.byteSize(), CALL_STATE.byteSize());
      vector.set(ADDRESS, 0, segment);
      vector.set(JAVA_LONG, ADDRESS.byteSize(), segment.byteSize());
      long count = (long) call.invokeExact(state, descriptor, vector, 1, offset, flags);
      return orErrno(count, state);
    } catch (Throwable failure) {
      throw propagate(failure);
    }
  }

  /// Returns the disk space that a file occupies: `st_blocks` in bytes.
  public static long allocatedBytes(int descriptor) {
    try (var arena = Arena.ofConfined()) {
      var stat = arena.allocate(STAT_BYTES, Long.BYTES);
      int result = call(SYSCALL, SYS_FSTAT, descriptor, stat.address(), 0);
      return result < 0 ? result : stat.get(JAVA_LONG, STAT_BLOCKS_OFFSET) * STAT_BLOCK_BYTES;
    }
  }

  /// Sets a file's `FS_NOCOW_FL`. See `ioctl_iflags(2)`.
  public static int disableCopyOnWrite(int descriptor) {
    try (var arena = Arena.ofConfined()) {
      var flags = arena.allocate(JAVA_LONG);
      int result = call(find("ioctl"), descriptor, FS_IOC_GETFLAGS, flags.address(), 0);
      flags.set(JAVA_INT, 0, flags.get(JAVA_INT, 0) | FS_NOCOW_FL);
      return result < 0
          ? result
          : call(find("ioctl"), descriptor, FS_IOC_SETFLAGS, flags.address(), 0);
    }
  }

  /// Whether a file is on Btrfs and lacks `FS_NOCOW_FL`; false if that cannot be determined.
  public static boolean isCopyOnWrite(int descriptor) {
    try (var arena = Arena.ofConfined()) {
      var statfs = arena.allocate(STATFS_BYTES, Long.BYTES);
      var flags = arena.allocate(JAVA_LONG);
      return call(find("fstatfs"), descriptor, statfs.address(), 0, 0) >= 0
          && (int) statfs.get(JAVA_LONG, 0) == PageCacheIdentity.BTRFS
          && call(find("ioctl"), descriptor, FS_IOC_GETFLAGS, flags.address(), 0) >= 0
          && (flags.get(JAVA_INT, 0) & FS_NOCOW_FL) == 0;
    }
  }

  /// Whether a file is on ext4 or XFS; false if that cannot be determined.
  public static boolean isOnExt4OrXfs(int descriptor) {
    int type = fileSystemType(descriptor);
    return type == PageCacheIdentity.EXT4 || type == PageCacheIdentity.XFS;
  }

  /// Whether a file's file system is known to answer [#SEEK_DATA] without writing anything.
  public static boolean findsHolesQuickly(int descriptor) {
    return switch (fileSystemType(descriptor)) {
      case PageCacheIdentity.EXT4,
          PageCacheIdentity.XFS,
          PageCacheIdentity.BTRFS,
          PageCacheIdentity.TMPFS ->
          true;
      default -> false;
    };
  }

  /// Returns the magic number, or 0 if it cannot be determined.
  private static int fileSystemType(int descriptor) {
    try (var arena = Arena.ofConfined()) {
      var statfs = arena.allocate(STATFS_BYTES, Long.BYTES);
      boolean isKnown = call(find("fstatfs"), descriptor, statfs.address(), 0, 0) >= 0;
      return isKnown ? (int) statfs.get(JAVA_LONG, 0) : 0;
    }
  }

  /// Whether the kernel says that a file has no direct I/O with this alignment. Some files accept
  /// `O_DIRECT` and buffer anyway, such as those of ext4 with `data=journal`. False before Linux
  /// 6.1.
  public static boolean lacksDirectIo(int descriptor, long alignmentBytes) {
    var statx = LINKER.defaultLookup().find("statx").orElse(null);
    try (var arena = Arena.ofConfined()) {
      var status = arena.allocate(STATX_BYTES, Long.BYTES);
      long path = arena.allocateFrom("").address();
      if (statx == null
          || call(statx, descriptor, path, AT_EMPTY_PATH, STATX_DIOALIGN, status.address()) < 0
          || (status.get(JAVA_INT, 0) & STATX_DIOALIGN) == 0) {
        return false;
      }
      int required = status.get(JAVA_INT, STATX_DIO_OFFSET_ALIGN_OFFSET);
      return required == 0 || required > alignmentBytes;
    }
  }

  /// Advises the kernel on the use of a range; a length of 0 means the rest of the file.
  public static int fadvise(int descriptor, long offset, long lengthBytes, int advice) {
    return -call(FADVISE, descriptor, offset, lengthBytes, advice); // returns the error number
  }

  public static int fdatasync(int descriptor) {
    return call(FDATASYNC, descriptor, 0, 0, 0);
  }

  /// Starts the writeback of a file's dirty pages.
  ///
  /// @param awaitsRunning whether to wait for the running writeback first. That reports its errors,
  ///   which a later [#fdatasync] of this descriptor then does not
  public static int startWriteback(int descriptor, boolean awaitsRunning) {
    int flags = SYNC_FILE_RANGE_WRITE | (awaitsRunning ? SYNC_FILE_RANGE_WAIT_BEFORE : 0);
    return call(SYNC_FILE_RANGE, descriptor, 0, 0, flags);
  }

  /// Returns whole pages of anonymous memory to the system. They then read as zeroes.
  public static int discardMemory(MemorySegment pages) {
    try {
      return call(MADVISE, pages.address(), pages.byteSize(), MADV_DONTNEED, 0);
    } finally {
      Reference.reachabilityFence(pages);
    }
  }

  /// Syncs the whole file system of a descriptor.
  public static int syncfs(int descriptor) {
    return call(find("syncfs"), descriptor, 0, 0, 0);
  }

  /// Whether the running kernel has this version or a later one.
  public static boolean isKernelAtLeast(int major, int minor) {
    var release = System.getProperty("os.version").split("\\D", -1);
    return Integer.parseInt(release[0]) * 1000 + Integer.parseInt(release[1])
        >= major * 1000 + minor;
  }

  public static int ftruncate(int descriptor, long sizeBytes) {
    return call(FTRUNCATE, descriptor, sizeBytes, 0, 0);
  }

  public static int fallocate(int descriptor, int mode, long offset, long lengthBytes) {
    return call(FALLOCATE, descriptor, mode, offset, lengthBytes);
  }

  /// Returns the offset of the next data ([#SEEK_DATA]) or hole ([#SEEK_HOLE]) at or after
  /// `offset`; `-ENXIO` if there is none.
  public static long lseek(int descriptor, long offset, int whence) {
    return callForLong(LSEEK, descriptor, MemorySegment.ofAddress(offset), whence, 0);
  }

  /// Creates a socket that is closed on `exec`, and returns the descriptor.
  public static int socket(int domain, int type, int protocol) {
    return call(find("socket"), domain, type | O_CLOEXEC, protocol, 0);
  }

  /// Connects a socket to a `struct sockaddr`.
  public static int connect(int descriptor, byte[] address) {
    return callWithBuffer("connect", descriptor, address);
  }

  /// Sets a socket option whose value is an `int`.
  public static int setsockopt(int descriptor, int level, int option, int value) {
    try (var arena = Arena.ofConfined()) {
      return call(
          find("setsockopt"),
          descriptor,
          level,
          option,
          arena.allocateFrom(JAVA_INT, value).address(),
          Integer.BYTES);
    }
  }

  /// Tells the kernel that writeback depends on the calling thread, so that its allocations never
  /// wait for I/O. Needs `CAP_SYS_RESOURCE`. See `PR_SET_IO_FLUSHER(2const)`.
  public static int setIoFlusher() {
    return call(find("prctl"), PR_SET_IO_FLUSHER, 1, 0, 0, 0);
  }

  /// Reads from a socket and returns the byte count, which may be short.
  public static int read(int descriptor, byte[] target) {
    return callWithBuffer("read", descriptor, target);
  }

  /// Writes to a socket and returns the byte count, which may be short.
  public static int write(int descriptor, byte[] source) {
    return callWithBuffer("write", descriptor, source);
  }

  /// Returns the C library's text for an error number, in the locale of this process.
  public static String strerror(int errno) {
    return MemorySegment.ofAddress(callForLong(find("strerror"), errno, MemorySegment.NULL, 0, 0))
        .reinterpret(Integer.MAX_VALUE)
        .getString(0);
  }

  static int callWithBuffer(String function, int descriptor, byte[] bytes) {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes);
      int result = call(find(function), descriptor, buffer.address(), bytes.length, 0);
      MemorySegment.ofArray(bytes).copyFrom(buffer);
      return result;
    }
  }

  public static int flock(int descriptor, int operation) {
    return call(FLOCK, descriptor, operation, 0, 0);
  }

  /// Calls a function that returns an `int`; the upper half of the register is undefined.
  static int call(MemorySegment function, long first, long second, long third, long fourth) {
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(CALL_STATE);
      int result =
          (int)
              (long)
                  CALL.invokeExact(
                      function, state, first, MemorySegment.ofAddress(second), third, fourth);
      return (int) orErrno(result, state);
    } catch (Throwable failure) {
      throw propagate(failure);
    }
  }

  private static int call(
      MemorySegment function, long first, long second, long third, long fourth, long fifth) {
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(CALL_STATE);
      return (int)
          orErrno(
              (int)
                  LazyHandles.CALL5.invokeExact(
                      function, state, first, second, third, fourth, fifth),
              state);
    } catch (Throwable failure) {
      throw propagate(failure);
    }
  }

  /// Calls a function that returns a `long`.
  static long callForLong(
      MemorySegment function, long first, MemorySegment second, long third, long fourth) {
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(CALL_STATE);
      return orErrno((long) CALL.invokeExact(function, state, first, second, third, fourth), state);
    } catch (Throwable failure) {
      throw propagate(failure);
    }
  }

  static MemorySegment find(String name) {
    return LINKER.defaultLookup().findOrThrow(name);
  }

  private static MethodHandle withErrno(String name, FunctionDescriptor descriptor) {
    return LINKER.downcallHandle(find(name), descriptor, Linker.Option.captureCallState("errno"));
  }

  static long orErrno(long result, MemorySegment state) {
    return result >= 0 ? result : -state.get(JAVA_INT, ERRNO);
  }

  /// Downcalls throw no checked exceptions, so the failure is a misused segment or a JVM error.
  static RuntimeException propagate(Throwable failure) {
    return switch (failure) {
      case RuntimeException unchecked -> unchecked;
      case Error error -> throw error;
      default ->
          throw new AssertionError("a native call unexpectedly threw a checked exception", failure);
    };
  }
}
