package io.lumeo.nbd.client;

import io.lumeo.block.ExtentState;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.server.NbdAllocationContext;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/// A client request that is waiting for its reply.
///
/// The receiver thread fills it in; the calling thread reads it after [#await].
final class PendingNbdRequest {
  /// An extent from a block status reply.
  record ReportedExtent(long lengthBytes, ExtentState state) {}

  final NbdCommand command;
  final long offset;
  final long lengthBytes;

  /// The destination of a READ; empty for other commands.
  final MemorySegment target;

  private final List<ReportedExtent> extents = new ArrayList<>();
  private final CountDownLatch done = new CountDownLatch(1);
  private long receivedBytes;
  private @Nullable IOException failure;

  PendingNbdRequest(NbdCommand command, long offset, long lengthBytes, MemorySegment target) {
    this.command = command;
    this.offset = offset;
    this.lengthBytes = lengthBytes;
    this.target = target;
  }

  /// Returns the slice of the target for reply data at device offset `from`.
  MemorySegment targetSlice(long from, long bytes) throws IOException {
    if (command != NbdCommand.READ || from < offset || bytes > offset + lengthBytes - from) {
      throw new IOException(
          "the NBD server sent unexpected bytes (offset %d, length %d) in reply to %s"
              .formatted(from, bytes, this));
    }
    receivedBytes += bytes;
    return target.asSlice(from - offset, bytes);
  }

  void addExtent(long bytes, int allocationFlags) {
    extents.add(new ReportedExtent(bytes, NbdAllocationContext.state(allocationFlags)));
  }

  List<ReportedExtent> extents() {
    return extents;
  }

  /// Records an error; the first one wins.
  void fail(IOException cause) {
    if (failure == null) {
      failure = cause;
    }
  }

  /// Marks the reply as complete.
  void complete() {
    if (failure == null && command == NbdCommand.READ && receivedBytes != lengthBytes) {
      failure =
          new IOException(
              "the NBD server sent %d bytes in reply to %s, which is not the requested length"
                  .formatted(receivedBytes, this));
    }
    done.countDown();
  }

  /// Waits uninterruptibly for the reply.
  void await() throws IOException {
    boolean interrupted = false;
    while (true) {
      try {
        done.await();
        break;
      } catch (InterruptedException _) {
        interrupted = true; // the request is in flight and cannot be canceled
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (failure != null) {
      throw failure;
    }
  }

  @Override
  public String toString() {
    return "%s %d+%d".formatted(command, offset, lengthBytes);
  }
}
