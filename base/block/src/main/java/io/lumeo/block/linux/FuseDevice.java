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

/// The descriptor through which the kernel sends the requests of one FUSE mount. libfuse only
/// mounts: by itself for root, and through `fusermount3` for others.
///
/// One thread reads; any may write and [#wake]. It is closed when all others have returned.
/// Segments must be native.
@SuppressWarnings("restricted")
public final class FuseDevice implements Closeable {
  /// Version 3.17 of libfuse changed the number.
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

  private static final MemorySegment READ = Linux.find("read");
  private static final MemorySegment WRITE = Linux.find("write");
  private static final MemorySegment POLL = Linux.find("poll");
  private static final MemorySegment FCNTL = Linux.find("fcntl");
  private static final MemorySegment EVENTFD = Linux.find("eventfd");

  private final int descriptor;

  /// Closing a descriptor would not end a call that waits for it; an event does.
  private final int event;

  private final MemorySegment polled = Arena.ofAuto().allocate(POLLFD, 2);
  private volatile boolean woken;

  FuseDevice(int descriptor) throws IOException {
    this.descriptor = descriptor;
    check("set up", Linux.call(FCNTL, descriptor, F_SETFL, O_NONBLOCK, 0));
    event = (int) check("set up", Linux.call(EVENTFD, 0, Linux.O_CLOEXEC, 0, 0));
    polled.set(JAVA_INT, 0, descriptor);
    polled.set(JAVA_SHORT, EVENTS, POLLIN);
    polled.set(JAVA_INT, POLLFD.byteSize(), event);
    polled.set(JAVA_SHORT, POLLFD.byteSize() + EVENTS, POLLIN);
  }

  /// Mounts a file system whose requests wait until they are read here.
  ///
  /// @param options as for `mount -o`
  /// @throws StorageException.Unsupported without libfuse
  /// @throws StorageException.Failed if it is not mounted; libfuse has printed why
  public static FuseDevice mount(Path directory, String options) throws IOException {
    var openChannel = library().findOrThrow("fuse_open_channel");
    try (var arena = Arena.ofConfined()) {
      long path = arena.allocateFrom(directory.toString()).address();
      int descriptor = Linux.call(openChannel, path, arena.allocateFrom(options).address(), 0, 0);
      if (descriptor < 0) {
        throw new StorageException.Failed(
            "nothing could be mounted at %s; it takes the package fuse3, and the right to write that directory and /dev/fuse"
                .formatted(directory));
      }
      return new FuseDevice(descriptor);
    }
  }

  /// Waits for a request, and answers its length in bytes: 0 once the file system is unmounted, or
  /// after [#wake].
  public int read(MemorySegment target) throws IOException {
    while (!woken) {
      long count = Linux.callForLong(READ, descriptor, target, target.byteSize(), 0);
      if (count == -Errno.EAGAIN) {
        int ready = Linux.call(POLL, polled.address(), 2, FOREVER, 0);
        check("wait for", ready == -Errno.EINTR ? 0 : ready);
      } else if (count == -Errno.ENODEV || count == -Errno.ECONNABORTED) {
        return 0;
      } else if (count != -Errno.EINTR && count != -Errno.ENOENT) {
        return (int) check("read", count);
      }
    }
    return 0;
  }

  /// Sends one whole reply. It is no error if nobody waits for it any more.
  public void write(MemorySegment reply) throws IOException {
    long count = Linux.callForLong(WRITE, descriptor, reply, reply.byteSize(), 0);
    if (count != -Errno.ENOENT && count != -Errno.ENODEV) {
      check("write", count);
    }
  }

  /// Ends the [#read] that waits, and all later ones.
  public void wake() throws IOException {
    woken = true;
    try (var arena = Arena.ofConfined()) {
      var one = arena.allocateFrom(JAVA_LONG, 1);
      check("wake the reader of", Linux.callForLong(WRITE, event, one, one.byteSize(), 0));
    }
  }

  /// Fails all requests, now and later. It does not unmount.
  @Override
  public void close() throws IOException {
    check("close", Math.min(Linux.close(descriptor), Linux.close(event)));
  }

  private static SymbolLookup library() throws StorageException {
    for (var name : LIBRARIES) {
      try {
        return SymbolLookup.libraryLookup(name, Arena.global());
      } catch (IllegalArgumentException notInstalled) {
        // The next may be.
      }
    }
    throw new StorageException.Unsupported(
        "mounting takes libfuse 3, which is not installed; install the package fuse3");
  }

  private static long check(String verb, long result) throws IOException {
    if (result < 0) {
      throw new IOException(
          "cannot %s /dev/fuse: %s".formatted(verb, Errno.describe((int) -result)));
    }
    return result;
  }
}
