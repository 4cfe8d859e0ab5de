package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// Sends one reply to each request, and an early one if its caller is being killed. Thread-safe.
///
/// The kernel lets no process die while the mount has its request. `FUSE_INTERRUPT` does not help:
/// it is sent only for the first signal, which the process may handle.
final class PendingRequestTracker {
  private final FuseRequestHandler handler;
  private final ProcessInspector processes;
  private final Consumer<byte[]> kernel;
  private final Map<Long, FuseRequest> pending = new ConcurrentHashMap<>();

  PendingRequestTracker(
      FuseRequestHandler handler, ProcessInspector processes, Consumer<byte[]> kernel) {
    this.handler = handler;
    this.processes = processes;
    this.kernel = kernel;
  }

  /// Handles a request. It always replies, even after a bug, because the caller would otherwise
  /// hang.
  void process(FuseRequest request) {
    boolean mayAbandon = FuseRequestHandler.mayAbandon(request);
    if (mayAbandon) {
      pending.put(request.unique(), request);
    }
    var reply = FuseReplyEncoder.encode(request, Errno.EIO, FuseReplyEncoder.EMPTY);
    try {
      reply = handler.process(request);
    } finally {
      if (!mayAbandon || pending.remove(request.unique()) != null) {
        kernel.accept(reply);
      }
    }
  }

  /// Fails the requests of killed callers. Their work continues, and its result is dropped.
  void releaseKilledCallers() {
    for (var request : List.copyOf(pending.values())) {
      if (processes.hasFatalSignal(request.thread()) && pending.remove(request.unique()) != null) {
        handler.abandon(request);
        kernel.accept(FuseReplyEncoder.encode(request, Errno.EINTR, FuseReplyEncoder.EMPTY));
      }
    }
  }
}
