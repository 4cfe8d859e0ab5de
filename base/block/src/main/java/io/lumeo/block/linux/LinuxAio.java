package io.lumeo.block.linux;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.util.Optional;

/// A context of the kernel's asynchronous I/O, with a fixed number of slots for requests. The
/// structures are those of `linux/aio_abi.h`. Calls for different slots may be concurrent.
@SuppressWarnings("restricted")
public final class LinuxAio {
  private static final boolean IS_ARM = "aarch64".equals(System.getProperty("os.arch"));
  private static final long IO_SETUP = IS_ARM ? 0 : 206;
  private static final long IO_DESTROY = IS_ARM ? 1 : 207;
  private static final long IO_GETEVENTS = IS_ARM ? 4 : 208;
  private static final long IO_SUBMIT = IS_ARM ? 2 : 209;

  private static final short IOCB_CMD_PREAD = 0;
  private static final short IOCB_CMD_PWRITE = 1;
  private static final int IOCB_FLAG_RESFD = 1;

  private static final StructLayout IOCB =
      MemoryLayout.structLayout(
          JAVA_LONG.withName("data"),
          JAVA_INT.withName("key"),
          JAVA_INT.withName("rw_flags"),
          JAVA_SHORT.withName("lio_opcode"),
          JAVA_SHORT.withName("reqprio"),
          JAVA_INT.withName("fildes"),
          JAVA_LONG.withName("buf"),
          JAVA_LONG.withName("nbytes"),
          JAVA_LONG.withName("offset"),
          JAVA_LONG.withName("reserved2"),
          JAVA_INT.withName("flags"),
          JAVA_INT.withName("resfd"));
  private static final long DATA = IOCB.byteOffset(groupElement("data"));
  private static final long OPCODE = IOCB.byteOffset(groupElement("lio_opcode"));
  private static final long DESCRIPTOR = IOCB.byteOffset(groupElement("fildes"));
  private static final long BUFFER = IOCB.byteOffset(groupElement("buf"));
  private static final long LENGTH = IOCB.byteOffset(groupElement("nbytes"));
  private static final long OFFSET = IOCB.byteOffset(groupElement("offset"));
  private static final long FLAGS = IOCB.byteOffset(groupElement("flags"));
  private static final long EVENT_DESCRIPTOR = IOCB.byteOffset(groupElement("resfd"));

  private static final StructLayout EVENT =
      MemoryLayout.structLayout(
          JAVA_LONG.withName("data"),
          JAVA_LONG.withName("obj"),
          JAVA_LONG.withName("res"),
          JAVA_LONG.withName("res2"));
  private static final long EVENT_DATA = EVENT.byteOffset(groupElement("data"));
  private static final long EVENT_RESULT = EVENT.byteOffset(groupElement("res"));

  private static final MethodHandle SYSCALL =
      Linker.nativeLinker()
          .downcallHandle(
              LinuxSyscalls.find("syscall"),
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.captureCallState("errno"),
              Linker.Option.firstVariadicArg(1));

  private final long context;
  private final int slots;
  private final int eventDescriptor;
  private final MemorySegment requests;
  private final MemorySegment events;

  // Used only by the thread that reaps.
  private int fetchedEvents;
  private int visitedEvents;

  /// Receives completed requests.
  @FunctionalInterface
  public interface CompletionVisitor {
    /// Takes the byte count or `-errno` of the request in a slot, which is free again.
    void completed(int slot, long result);
  }

  private LinuxAio(long context, int slots, int eventDescriptor) {
    this.context = context;
    this.slots = slots;
    this.eventDescriptor = eventDescriptor;
    var arena = Arena.ofAuto();
    this.requests = arena.allocate(IOCB, slots);
    this.events = arena.allocate(EVENT, slots);
  }

  /// Creates a context, unless the kernel lacks the feature or `fs.aio-max-nr` is used up.
  ///
  /// @param eventDescriptor an `eventfd` that each completion signals
  public static Optional<LinuxAio> open(int slots, int eventDescriptor) {
    try (var arena = Arena.ofConfined()) {
      var context = arena.allocate(JAVA_LONG);
      return call(IO_SETUP, slots, context.address(), 0, 0) < 0
          ? Optional.empty()
          : Optional.of(new LinuxAio(context.get(JAVA_LONG, 0), slots, eventDescriptor));
    }
  }

  /// Describes the request of a free slot. The buffer must stay reachable until it completes.
  public void prepare(
      int slot, boolean isWrite, int descriptor, long offset, MemorySegment buffer) {
    long at = slot * IOCB.byteSize();
    requests.set(JAVA_LONG, at + DATA, slot);
    requests.set(JAVA_SHORT, at + OPCODE, isWrite ? IOCB_CMD_PWRITE : IOCB_CMD_PREAD);
    requests.set(JAVA_INT, at + DESCRIPTOR, descriptor);
    requests.set(JAVA_LONG, at + BUFFER, buffer.address());
    requests.set(JAVA_LONG, at + LENGTH, buffer.byteSize());
    requests.set(JAVA_LONG, at + OFFSET, offset);
    requests.set(JAVA_INT, at + FLAGS, IOCB_FLAG_RESFD);
    requests.set(JAVA_INT, at + EVENT_DESCRIPTOR, eventDescriptor);
  }

  /// Starts the requests of prepared slots, from the index `first` on. It blocks while the file
  /// system does. If it throws, none has started.
  ///
  /// @return how many the kernel has taken, or the negated error with which it refuses the first
  public int submit(int[] prepared, int first) {
    try (var arena = Arena.ofConfined()) {
      int count = prepared.length - first;
      var pointers = arena.allocate(JAVA_LONG, count);
      for (int i = 0; i < count; i++) {
        pointers.setAtIndex(
            JAVA_LONG, i, requests.address() + prepared[first + i] * IOCB.byteSize());
      }
      int taken = call(IO_SUBMIT, context, count, pointers.address(), 0);
      return taken == 0 ? -Errno.EAGAIN : taken;
    }
  }

  /// Visits the requests that have completed, without waiting. If the visitor throws, the next call
  /// begins with that request. One thread at a time may call it.
  public void reap(CompletionVisitor visitor) {
    visitFetched(visitor);
    int count;
    do {
      count = call(IO_GETEVENTS, context, 0, slots, events.address());
    } while (count == -Errno.EINTR);
    if (count < 0) {
      throw new IllegalStateException("io_getevents failed: " + Errno.describe(-count));
    }
    fetchedEvents = count;
    visitedEvents = 0;
    visitFetched(visitor);
  }

  private void visitFetched(CompletionVisitor visitor) {
    for (; visitedEvents < fetchedEvents; visitedEvents++) {
      long at = visitedEvents * EVENT.byteSize();
      visitor.completed(
          (int) events.get(JAVA_LONG, at + EVENT_DATA), events.get(JAVA_LONG, at + EVENT_RESULT));
    }
  }

  /// Destroys the context, in which no request may be left.
  public void close() {
    var _ = call(IO_DESTROY, context, 0, 0, 0); // fails only for an invalid context
  }

  private static int call(long number, long first, long second, long third, long fourth) {
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(LinuxSyscalls.CALL_STATE);
      long result = (long) SYSCALL.invokeExact(state, number, first, second, third, fourth, 0L);
      return (int) LinuxSyscalls.orErrno(result, state);
    } catch (Throwable failure) {
      throw LinuxSyscalls.propagate(failure);
    }
  }
}
