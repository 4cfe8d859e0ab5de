package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import java.util.ArrayDeque;
import java.util.List;

/// Admits the changes of one volume in order, while there is memory to retain them until they are
/// flushed. Limits are in blocks; the sizes in comments assume 256 KiB blocks.
final class WriteAdmissionController {
  /// A volume is flushed automatically every 16 MiB, and blocks at 64 MiB.
  private static final int FLUSH_BLOCKS = 64;

  private static final int VOLUME_BLOCKS = 256;

  /// Beyond 128 MiB in the gateway, each volume may hold 1 MiB. It is never nothing, so a volume
  /// that is stuck cannot stop the others.
  private static final int GATEWAY_BLOCKS = 512;

  /// The memory held by the changes of all volumes of a gateway.
  static final class MemoryUsage {
    private long heldBytes;
  }

  /// The receiver of admitted changes.
  interface Target {
    void submit(PendingWrite change);

    void flush();
  }

  private final GatewayContext context;
  private final MemoryUsage memory;
  private final Target volume;
  private final long blockBytes;
  private final ArrayDeque<PendingWrite> waiting = new ArrayDeque<>();
  private long heldBytes;
  private long bytesSinceFlush;

  WriteAdmissionController(GatewayContext context, MemoryUsage memory, Target volume) {
    this.context = context;
    this.memory = memory;
    this.volume = volume;
    this.blockBytes = context.geometry().blockBytes();
  }

  void add(PendingWrite change) {
    waiting.add(change);
    admit();
  }

  void abort(ClusterException cause) {
    var refused = List.copyOf(waiting);
    waiting.clear();
    refused.forEach(change -> change.fail(cause));
  }

  private void admit() {
    while (!waiting.isEmpty() && hasCapacity()) {
      dispatch(waiting.remove());
    }
    if (!waiting.isEmpty()) {
      flush();
    }
  }

  private boolean hasCapacity() {
    return heldBytes < GatewayContext.MAX_MESSAGE_BLOCKS * blockBytes
        || (heldBytes < VOLUME_BLOCKS * blockBytes
            && memory.heldBytes < GATEWAY_BLOCKS * blockBytes);
  }

  private void dispatch(PendingWrite change) {
    long bytes = Math.max(change.heldBytes(), Math.ceilDiv(blockBytes, 256));
    account(bytes);
    context.loop().onComplete(change.durable, _ -> release(bytes), _ -> release(bytes));
    context.loop().onComplete(change.resolved, _ -> onResolved(bytes), _ -> {});
    volume.submit(change);
  }

  private void onResolved(long bytes) {
    bytesSinceFlush += bytes;
    if (bytesSinceFlush >= FLUSH_BLOCKS * blockBytes || (!waiting.isEmpty() && !hasCapacity())) {
      flush();
    }
  }

  private void flush() {
    if (bytesSinceFlush > 0) {
      bytesSinceFlush = 0;
      volume.flush();
    }
  }

  private void release(long bytes) {
    account(-bytes);
    if (!waiting.isEmpty()) {
      context.loop().execute(this::admit);
    }
  }

  private void account(long bytes) {
    heldBytes += bytes;
    memory.heldBytes += bytes;
  }
}
