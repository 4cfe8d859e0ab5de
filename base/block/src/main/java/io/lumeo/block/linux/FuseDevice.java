package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.lumeo.block.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.SymbolLookup;
import java.nio.file.Path;
import java.util.List;

/// The `/dev/fuse` channel of one FUSE mount. libfuse is used only to mount: directly for root, and
/// through `fusermount3` for other users.
///
/// One thread reads; any thread may write and [#wake]. Close it only after all other calls have
/// returned. Segments must be native.
@SuppressWarnings("restricted")
public final class FuseDevice implements Closeable {
  /// libfuse 3.17 changed the soname.
  private static final List<String> LIBRARIES = List.of("libfuse3.so.4", "libfuse3.so.3");

  private static final int F_SETFL = 4;
  private static final int O_NONBLOCK = 0x800;
  private static final short POLLIN = 1;
  private static final int FOREVER = -1;

  private static final StructLayout POLLFD =
      MemoryLayout.structLayout(
          JAVA_INT.withName("fd"), JAVA_SHORT.withName("events"), JAVA_SHORT.withName("revents"));
  private static final long EVENTS =
      POLLFD.byteOffset(MemoryLayout.PathElement.groupElement("events"));

  private static final MemorySegment READ = LinuxSyscalls.find("read");
  private static final MemorySegment WRITE = LinuxSyscalls.find("write");
  private static final MemorySegment POLL = LinuxSyscalls.find("poll");
  private static final MemorySegment FCNTL = LinuxSyscalls.find("fcntl");
  private static final MemorySegment EVENTFD = LinuxSyscalls.find("eventfd");

  private final int descriptor;

  /// An eventfd that wakes the reader, which closing the descriptor would not do.
  private final int eventFd;

  private final MemorySegment pollFds = Arena.ofAuto().allocate(POLLFD, 2);
  private volatile boolean woken;

  FuseDevice(int descriptor) throws IOException {
    this.descriptor = descriptor;
    check("set up", LinuxSyscalls.call(FCNTL, descriptor, F_SETFL, O_NONBLOCK, 0));
    eventFd = (int) check("set up", LinuxSyscalls.call(EVENTFD, 0, LinuxSyscalls.O_CLOEXEC, 0, 0));
    pollFds.set(JAVA_INT, 0, descriptor);
    pollFds.set(JAVA_SHORT, EVENTS, POLLIN);
    pollFds.set(JAVA_INT, POLLFD.byteSize(), eventFd);
    pollFds.set(JAVA_SHORT, POLLFD.byteSize() + EVENTS, POLLIN);
  }

  /// Mounts a file system. Its requests block until they are read from this device.
  ///
  /// @param options as for `mount -o`
  /// @throws StorageException.Unsupported if libfuse is not installed
  /// @throws StorageException.Unavailable if mounting fails; libfuse prints the reason
  public static FuseDevice mount(Path directory, String options) throws IOException {
    var openChannel = library().findOrThrow("fuse_open_channel");
    try (var arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(directory.toString()).address();
      int descriptor =
          LinuxSyscalls.call(openChannel, path, arena.allocateFrom(options).address(), 0, 0);
      if (descriptor < 0) {
        throw new StorageException.Unavailable(
            ("cannot mount at %s; mounting requires the package fuse3 and write access to"
                    + " that directory and to /dev/fuse")
                .formatted(directory));
      }
      return new FuseDevice(descriptor);
    }
  }

  /// Waits for a request and reads it.
  ///
  /// @return its length in bytes; 0 after an unmount or [#wake]
  /// @throws IOException if polling or reading fails
  public int read(MemorySegment target) throws IOException {
    while (!woken) {
      int count = readNow(target);
      if (count != 0) {
        return Math.max(0, count);
      }
      int ready = LinuxSyscalls.call(POLL, pollFds.address(), 2, FOREVER, 0);
      check("wait for", ready == -Errno.EINTR ? 0 : ready);
    }
    return 0;
  }

  /// Reads a request without waiting.
  ///
  /// @return its length in bytes; 0 if there is none; -1 after an unmount
  public int readNow(MemorySegment target) throws IOException {
    long count = LinuxSyscalls.callForLong(READ, descriptor, target, target.byteSize(), 0);
    if (count == -Errno.EAGAIN || count == -Errno.EINTR || count == -Errno.ENOENT) {
      return 0;
    }
    return count == -Errno.ENODEV || count == -Errno.ECONNABORTED ? -1 : (int) check("read", count);
  }

  /// Returns the descriptor, which is readable while there is a request.
  public int descriptor() {
    return descriptor;
  }

  /// Sends one complete reply. A reply to an abandoned request is ignored.
  public void write(MemorySegment reply) throws IOException {
    long count = LinuxSyscalls.callForLong(WRITE, descriptor, reply, reply.byteSize(), 0);
    if (count != -Errno.ENOENT && count != -Errno.ENODEV) {
      check("write", count);
    }
  }

  /// Causes the pending [#read] and all later ones to return 0.
  public void wake() throws IOException {
    woken = true;
    try (var arena = Arena.ofConfined()) {
      var one = arena.allocateFrom(JAVA_LONG, 1);
      check(
          "wake the reader of", LinuxSyscalls.callForLong(WRITE, eventFd, one, one.byteSize(), 0));
    }
  }

  /// Closes the channel, which fails all pending and future requests. Does not unmount.
  @Override
  public void close() throws IOException {
    check("close", Math.min(LinuxSyscalls.close(descriptor), LinuxSyscalls.close(eventFd)));
  }

  private static SymbolLookup library() throws StorageException {
    for (var name : LIBRARIES) {
      try {
        return SymbolLookup.libraryLookup(name, Arena.global());
      } catch (IllegalArgumentException notInstalled) {
        // Try the next name.
      }
    }
    throw new StorageException.Unsupported(
        "mounting requires libfuse 3, which is not installed; install the package fuse3");
  }

  private static long check(String verb, long result) throws IOException {
    if (result < 0) {
      throw new IOException(
          "cannot %s /dev/fuse: %s".formatted(verb, Errno.describe((int) -result)));
    }
    return result;
  }
}
