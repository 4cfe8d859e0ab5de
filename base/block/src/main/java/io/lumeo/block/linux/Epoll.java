package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// An `epoll` instance with an `eventfd` that ends its wait. Unlike the JDK's selector, it can also
/// be woken by [LinuxAio]. Only [#signal] is thread-safe.
public final class Epoll {
  public static final int READABLE = 1;
  public static final int WRITABLE = 4;

  private static final int EDGE_TRIGGERED = 1 << 31;
  private static final int EPOLL_CTL_ADD = 1;
  private static final int EPOLL_CTL_DEL = 2;
  private static final int EPOLL_CTL_MOD = 3;
  private static final int MAX_EVENTS = 256;

  /// `struct epoll_event` has 32 bits of events and 64 of data, and is packed only on x86-64.
  private static final long DATA_OFFSET = "aarch64".equals(System.getProperty("os.arch")) ? 8 : 4;

  private static final long EVENT_BYTES = DATA_OFFSET + Long.BYTES;

  private static final MemorySegment EPOLL_CTL = LinuxSyscalls.find("epoll_ctl");
  private static final MemorySegment EPOLL_WAIT = LinuxSyscalls.find("epoll_wait");
  private static final MemorySegment EVENTFD_WRITE = LinuxSyscalls.find("eventfd_write");

  private final int descriptor;
  private final int eventDescriptor;
  private final MemorySegment events = Arena.ofAuto().allocate(MAX_EVENTS * EVENT_BYTES, 8);
  private boolean wasSignaled;
  private boolean isClosed; // guarded by this

  /// Receives the descriptors that are ready.
  @FunctionalInterface
  public interface EventVisitor {
    /// Takes a descriptor. After an error or a hang-up, it counts as readable.
    void ready(int descriptor, boolean isReadable);
  }

  private Epoll(int descriptor, int eventDescriptor) {
    this.descriptor = descriptor;
    this.eventDescriptor = eventDescriptor;
  }

  /// Creates an instance, which takes two descriptors.
  public static Epoll open() throws IOException {
    int flags = LinuxSyscalls.O_CLOEXEC;
    var epoll =
        new Epoll(
            LinuxSyscalls.call(LinuxSyscalls.find("epoll_create1"), flags, 0, 0, 0),
            LinuxSyscalls.call(LinuxSyscalls.find("eventfd"), 0, flags, 0, 0));
    try {
      check(Math.min(epoll.descriptor, epoll.eventDescriptor));
      // Each signal is an edge, so the counter need never be read.
      epoll.watch(epoll.eventDescriptor, 0, READABLE | EDGE_TRIGGERED);
      return epoll;
    } catch (IOException e) {
      epoll.close();
      throw e;
    }
  }

  /// Returns the `eventfd`.
  public int eventDescriptor() {
    return eventDescriptor;
  }

  /// Changes the events that a descriptor is watched for. With none, not even a hang-up is
  /// reported.
  public void watch(int watched, int before, int after) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var event = arena.allocate(EVENT_BYTES, 8);
      event.set(JAVA_INT, 0, after);
      event.set(JAVA_INT, DATA_OFFSET, watched);
      int operation = before == 0 ? EPOLL_CTL_ADD : after == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
      check(LinuxSyscalls.call(EPOLL_CTL, descriptor, operation, watched, event.address()));
    }
  }

  /// Waits for events, and returns whether there were any. It may return early.
  ///
  /// @param timeoutMillis -1 for none
  public boolean await(int timeoutMillis, EventVisitor visitor) {
    int count =
        LinuxSyscalls.call(EPOLL_WAIT, descriptor, events.address(), MAX_EVENTS, timeoutMillis);
    if (count < 0 && count != -Errno.EINTR) {
      throw new IllegalStateException("epoll_wait failed: " + Errno.describe(-count));
    }
    wasSignaled = false;
    for (long at = 0; at < count * EVENT_BYTES; at += EVENT_BYTES) {
      int ready = events.get(JAVA_INT, at + DATA_OFFSET);
      if (ready == eventDescriptor) {
        wasSignaled = true;
      } else {
        visitor.ready(ready, events.get(JAVA_INT, at) != WRITABLE);
      }
    }
    return count > 0;
  }

  /// Returns whether the `eventfd` was among the events of the last wait.
  public boolean wasSignaled() {
    return wasSignaled;
  }

  /// Ends the current or the next wait. Does nothing after [#close].
  public synchronized void signal() {
    if (!isClosed) {
      var _ = LinuxSyscalls.call(EVENTFD_WRITE, eventDescriptor, 1, 0, 0); // cannot overflow
    }
  }

  /// Closes both descriptors.
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      var _ = LinuxSyscalls.close(descriptor);
      var _ = LinuxSyscalls.close(eventDescriptor);
    }
  }

  private static void check(int result) throws IOException {
    if (result < 0) {
      throw new IOException("cannot wait for I/O events: " + Errno.describe(-result));
    }
  }
}
