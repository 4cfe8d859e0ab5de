package io.lumeo.cluster.master.restore;

import io.lumeo.cluster.metadata.StateImageExport;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.EventLoop;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// The image of one backup, which its client reads in order. Confined to the event loop.
final class BackupImageStream {
  private static final int PART_BYTES = 256 << 10;

  private final EventLoop loop;
  private final CompletableFuture<StateImageExport> export;
  private CompletableFuture<ClusterAdminRequest.BackupPart> lastPart;
  private long lastOffset;
  private long usedNanos;

  BackupImageStream(EventLoop loop, CompletableFuture<StateImageExport> export) {
    this.loop = loop;
    this.export = export;
    this.usedNanos = loop.nanos();
    this.lastPart = fetch(0);
  }

  /// Returns the next part, or the last one again for a retry. Empty for any other offset.
  Optional<CompletableFuture<ClusterAdminRequest.BackupPart>> read(long offset) {
    if (lastPart.state() == Future.State.SUCCESS && offset == lastOffset + PART_BYTES) {
      lastOffset = offset;
      lastPart = fetch(offset);
    }
    usedNanos = loop.nanos();
    return offset == lastOffset ? Optional.of(lastPart) : Optional.empty();
  }

  long usedNanos() {
    return usedNanos;
  }

  CompletableFuture<Ack> close() {
    return export.thenCompose(image ->
        loop.runBlocking(() -> {
          image.close();
          return Ack.OK;
        }));
  }

  private CompletableFuture<ClusterAdminRequest.BackupPart> fetch(long offset) {
    return export.thenCompose(image ->
        loop.runBlocking(() -> {
          var bytes = image.readNBytes(PART_BYTES);
          return new ClusterAdminRequest.BackupPart(
              offset + bytes.length + (bytes.length < PART_BYTES ? 0 : 1),
              MemorySegment.ofArray(bytes));
        }));
  }
}
