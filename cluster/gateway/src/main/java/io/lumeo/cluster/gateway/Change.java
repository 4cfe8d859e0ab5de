package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Slot;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;

/// A write or a zeroing within one extent, which the gateway keeps until it is flushed.
final class Change {
  /// The new content of the range.
  sealed interface Content {}

  /// Data on the heap.
  ///
  /// @param through whether the write is acknowledged only once it is durable
  record Bytes(MemorySegment data, boolean through) implements Content {}

  record Zeroes(boolean punch) implements Content {}

  final Piece piece;

  /// The future that the client waits for.
  final CompletableFuture<Done> answered;

  /// Completes when every current replica has applied it, or when it has failed.
  final CompletableFuture<Done> settled = new CompletableFuture<>();

  final CompletableFuture<Done> durable = new CompletableFuture<>();

  /// Whether a current replica may have applied it in an earlier session.
  boolean mayBeApplied;

  private final Content content;

  Change(Piece piece, Content content) {
    this.piece = piece;
    this.content = content;
    this.answered = isThrough() ? durable : new CompletableFuture<>();
  }

  boolean isThrough() {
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

  DatanodeRequest.Mutation toRequest(Slot slot, long sequence, boolean mayFlush) {
    return switch (content) {
      case Bytes(var data, var through) ->
          new DatanodeRequest.Write(
              slot.pid(), slot.generation(), sequence, piece.offset(), data, through && mayFlush);
      case Zeroes(var punch) ->
          new DatanodeRequest.Zero(
              slot.pid(), slot.generation(), sequence, piece.offset(), piece.lengthBytes(), punch);
    };
  }

  boolean hasFailed() {
    return durable.isCompletedExceptionally();
  }

  void applied() {
    settled.complete(Done.DONE);
    if (!isThrough()) {
      answered.complete(Done.DONE);
    }
  }

  void fail(ClusterException why) {
    answered.completeExceptionally(why);
    durable.completeExceptionally(why);
    settled.complete(Done.DONE);
  }
}
