package io.lumeo.cluster.gateway;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;

/// A write or a zeroing within one extent, which the gateway keeps until it is flushed.
final class PendingWrite {
  /// The new content of the range.
  sealed interface Content {}

  /// New data.
  ///
  /// @param through whether the write is acknowledged only once it is durable
  record Bytes(Payload data, boolean through) implements Content {}

  record Zeroes(boolean punch) implements Content {}

  final ExtentRange piece;
  final long submittedNanos;

  /// The future that the client waits for.
  final CompletableFuture<Ack> acknowledged;

  /// Completes when every current replica has applied it, or when it has failed.
  final CompletableFuture<Ack> resolved = new CompletableFuture<>();

  final CompletableFuture<Ack> durable = new CompletableFuture<>();

  /// Whether a current replica may have applied it in an earlier session.
  boolean mayBeApplied;

  private final Content content;

  PendingWrite(ExtentRange piece, Content content, long submittedNanos) {
    this.piece = piece;
    this.submittedNanos = submittedNanos;
    this.content = content;
    this.acknowledged = isWriteThrough() ? durable : new CompletableFuture<>();
    data().retain();
  }

  /// Its data, which it owns until it is durable. A failed write may still be resent, so it leaves
  /// its data to the garbage collector.
  Payload data() {
    return content instanceof Bytes bytes ? bytes.data() : Payload.EMPTY;
  }

  boolean isWriteThrough() {
    return content instanceof Bytes bytes && bytes.through();
  }

  boolean punches() {
    return content instanceof Zeroes zeroes && zeroes.punch();
  }

  long heldBytes() {
    return content instanceof Bytes ? piece.lengthBytes() : 0;
  }

  /// The number of bytes that a replica must write.
  long writtenBytes() {
    return punches() ? 0 : piece.lengthBytes();
  }

  DatanodeRequest.Mutation toRequest(ExtentMapEntry slot, long sequence, boolean mayFlush) {
    return switch (content) {
      case Bytes(var data, var through) ->
          new DatanodeRequest.Write(
              slot.pid(), slot.generation(), sequence, piece.offset(), data, through && mayFlush);
      case Zeroes(var punch) ->
          new DatanodeRequest.WriteZeroes(
              slot.pid(), slot.generation(), sequence, piece.offset(), piece.lengthBytes(), punch);
    };
  }

  /// Applies this write to `target`, which holds the content of an overlapping range.
  void copyTo(MemorySegment target, ExtentRange range) {
    long start = Math.max(piece.offset(), range.offset());
    long end = Math.min(piece.offset() + piece.lengthBytes(), range.offset() + range.lengthBytes());
    var part = target.asSlice(start - range.offset(), end - start);
    switch (content) {
      case Bytes bytes ->
          part.copyFrom(bytes.data().segment().asSlice(start - piece.offset(), end - start));
      case Zeroes _ -> part.fill((byte) 0);
    }
  }

  boolean hasFailed() {
    return durable.isCompletedExceptionally();
  }

  void onApplied() {
    resolved.complete(Ack.OK);
    if (!isWriteThrough()) {
      acknowledged.complete(Ack.OK);
    }
  }

  void onDurable() {
    if (durable.complete(Ack.OK)) {
      data().release();
    }
  }

  void fail(ClusterException cause) {
    acknowledged.completeExceptionally(cause);
    durable.completeExceptionally(cause);
    resolved.complete(Ack.OK);
  }
}
