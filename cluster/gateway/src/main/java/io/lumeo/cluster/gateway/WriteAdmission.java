package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;

/// Admits the changes of one volume in order, while there is memory to retain them until they are
/// flushed, and throttles them at a datanode's request. Limits are in blocks; the sizes in comments
/// assume 256 KiB blocks.
final class WriteAdmission {
  /// A volume is flushed automatically every 16 MiB, and blocks at 64 MiB.
  private static final int FLUSH_BLOCKS = 64;

  private static final int VOLUME_BLOCKS = 256;

  /// Beyond 128 MiB in the gateway, each volume has one change at a time. It is never none, so a
  /// volume that is stuck cannot stop the others.
  private static final int GATEWAY_BLOCKS = 512;

  /// A throttled volume writes 16 MiB a second.
  private static final int THROTTLED_BLOCKS_PER_SECOND = 64;

  /// The memory held by the changes of all volumes of a gateway.
  static final class Memory {
    private long heldBytes;
  }

  /// The receiver of admitted changes.
  interface Volume {
    boolean isThrottled(Change change);

    void submit(Change change);

    void flush();
  }

  private final Surroundings around;
  private final Memory memory;
  private final Volume volume;
  private final long blockBytes;
  private final ArrayDeque<Change> waiting = new ArrayDeque<>();
  private long heldBytes;
  private long bytesSinceFlush;
  private boolean pausing;

  WriteAdmission(Surroundings around, Memory memory, Volume volume) {
    this.around = around;
    this.memory = memory;
    this.volume = volume;
    this.blockBytes = around.geometry().blockBytes();
  }

  void add(Change change) {
    waiting.add(change);
    admit();
  }

  void abort(ClusterException why) {
    var refused = List.copyOf(waiting);
    waiting.clear();
    refused.forEach(change -> change.fail(why));
  }

  private void admit() {
    while (!waiting.isEmpty() && !pausing && hasRoom()) {
      pass(waiting.remove());
    }
    if (!waiting.isEmpty() && !pausing) {
      flush();
    }
  }

  private boolean hasRoom() {
    return heldBytes == 0
        || (heldBytes < VOLUME_BLOCKS * blockBytes
            && memory.heldBytes < GATEWAY_BLOCKS * blockBytes);
  }

  private void pass(Change change) {
    long bytes = Math.max(change.heldBytes(), Math.ceilDiv(blockBytes, 256));
    hold(bytes);
    around.loop().when(change.durable, _ -> release(bytes), _ -> release(bytes));
    around.loop().when(change.settled, _ -> settled(bytes), _ -> {});
    if (volume.isThrottled(change)) {
      pausing = true;
      var pause = Duration.ofSeconds(bytes).dividedBy(THROTTLED_BLOCKS_PER_SECOND * blockBytes);
      around.loop().schedule(pause, this::resume);
    }
    volume.submit(change);
  }

  private void settled(long bytes) {
    bytesSinceFlush += bytes;
    if (bytesSinceFlush >= FLUSH_BLOCKS * blockBytes || (!waiting.isEmpty() && !hasRoom())) {
      flush();
    }
  }

  private void flush() {
    if (bytesSinceFlush > 0) {
      bytesSinceFlush = 0;
      volume.flush();
    }
  }

  private void resume() {
    pausing = false;
    admit();
  }

  private void release(long bytes) {
    hold(-bytes);
    if (!waiting.isEmpty()) {
      around.loop().execute(this::admit);
    }
  }

  private void hold(long bytes) {
    heldBytes += bytes;
    memory.heldBytes += bytes;
  }
}
