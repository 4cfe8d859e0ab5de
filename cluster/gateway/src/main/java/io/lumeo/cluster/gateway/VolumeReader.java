package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.flow.FlowControlWindow;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reads a volume: each piece from one replica, after the writes that overlap it, and under the
/// lease.
final class VolumeReader {
  /// The read timeout, as a multiple of `ClusterTimeouts.down`.
  private static final int TIMEOUT_FACTOR = 24;

  /// A replica request, with the reply to use for an extent that was never written.
  private record ReplicaQuery<R extends Record>(
      ExtentRange piece,
      RequestFactory<R> request,
      Supplier<R> unwrittenReply,
      BiFunction<UnflushedWriteOverlay, R, R> withOverlay) {}

  /// Creates a request with the preconditions of a [DatanodeRequest.Read].
  private interface RequestFactory<R extends Record> {
    ClusterRequest<R> create(ExtentMapEntry slot, long sequence, @Nullable Long flushed);
  }

  private final GatewayContext context;
  private final GatewayLease lease;
  private final VolumeExtentMapCache table;
  private final Map<Integer, ExtentWriter> writers;
  private final FlowControlWindow window;

  /// A moving average.
  private long latencyNanos;

  VolumeReader(
      GatewayContext context,
      GatewayLease lease,
      VolumeExtentMapCache table,
      Map<Integer, ExtentWriter> writers) {
    this.context = context;
    this.lease = lease;
    this.table = table;
    this.writers = writers;
    this.window =
        new FlowControlWindow(
            context.loop(), context.geometry(), context.timings().targetLatency());
  }

  CompletableFuture<ReadResult> read(long offset, int lengthBytes) {
    return read(offset, lengthBytes, context.messageBlocks(window.sizeBytes(this)));
  }

  /// Reads in parts of `maxBlocks`. If all replicas are damaged, retries block by block, because
  /// the damage may be in different blocks.
  private CompletableFuture<ReadResult> read(long offset, int lengthBytes, int maxBlocks) {
    var pieces = ExtentRange.split(context.geometry(), offset, lengthBytes, maxBlocks);
    var parts = pieces.stream().map(this::read).toList();
    var result = new CompletableFuture<ReadResult>();
    context
        .loop()
        .onComplete(
            ClusterFutures.all(parts),
            _ -> context.forward(join(pieces, parts), result),
            failure -> {
              if (failure.code() == Code.DAMAGED && maxBlocks > 1) {
                context.forward(read(offset, lengthBytes, 1), result);
              } else {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  /// The blocks of an extent that hold data.
  CompletableFuture<BitSet> mapped(int index) {
    return execute(
            new ReplicaQuery<DatanodeRequest.BlockBitmap>(
                new ExtentRange(index, 0, context.geometry().extentBytes(), 0),
                (slot, sequence, flushed) ->
                    new DatanodeRequest.GetAllocation(
                        slot.pid(), slot.generation(), sequence, flushed),
                () -> new DatanodeRequest.BlockBitmap(List.of()),
                (overlay, mapped) -> overlay.applyTo(mapped, context.geometry().blockBytes())))
        .thenApply(DatanodeRequest.BlockBitmap::toBitSet);
  }

  /// The blocks of a slot that may differ between two snapshots. If no datanode holds both extents,
  /// those are all that either has.
  CompletableFuture<BitSet> difference(int index, VolumeReader base) {
    var ownSlot = table.slot(index);
    var baseSlot = base.table.slot(index);
    if (ownSlot.pid() == baseSlot.pid()) {
      return CompletableFuture.completedFuture(new BitSet());
    }
    var common = new ArrayList<>(context.datanodes().readOrder(lease.id().volume(), ownSlot));
    common.removeIf(replica ->
        ownSlot.generation() == 0
            || baseSlot.generation() == 0
            || baseSlot.current().stream().noneMatch(its -> its.node().equals(replica.node())));
    var request =
        new DatanodeRequest.DiffExtents(
            ownSlot.pid(), ownSlot.generation(), baseSlot.pid(), baseSlot.generation());
    var result = new CompletableFuture<BitSet>();
    context
        .loop()
        .onComplete(
            HedgedReplicaRead.run(context, request, common, hedgeDelay(), () -> {}),
            blocks -> result.complete(blocks.toBitSet()),
            _ ->
                context.forward(
                    mapped(index).thenCombine(base.mapped(index), VolumeReader::union), result));
    return result;
  }

  private CompletableFuture<DatanodeRequest.DataReply> read(ExtentRange piece) {
    int length = (int) piece.lengthBytes();
    return execute(
        new ReplicaQuery<>(
            piece,
            (slot, sequence, flushed) ->
                new DatanodeRequest.Read(
                    slot.pid(), slot.generation(), sequence, piece.offset(), length, flushed),
            () -> new DatanodeRequest.DataReply(MemorySegment.ofArray(new byte[length])),
            (overlay, data) -> overlay.applyTo(data, piece)));
  }

  private <R extends Record> CompletableFuture<R> execute(ReplicaQuery<R> query) {
    var result = new CompletableFuture<R>();
    var writer = writers.get(query.piece().slot());
    long beganNanos = context.loop().nanos();
    context
        .loop()
        .onComplete(
            writer == null ? ClusterFutures.done() : writer.awaitOverlapping(query.piece()),
            _ -> attempt(query, 0, beganNanos, result),
            result::completeExceptionally);
    return result;
  }

  private <R extends Record> void attempt(
      ReplicaQuery<R> query, int attempts, long beganNanos, CompletableFuture<R> result) {
    if (lease.hasEnded()) {
      result.completeExceptionally(lease.ended().resultNow());
      return;
    }
    int index = query.piece().slot();
    var writer = writers.get(index);
    if (writer != null && !writer.readable().isDone()) {
      context
          .loop()
          .onComplete(
              writer.readable(),
              _ -> attempt(query, attempts, beganNanos, result),
              result::completeExceptionally);
      return;
    }
    long sequence = writer == null ? DatanodeRequest.CLOSED : writer.readSequence();
    var slot =
        writer == null || sequence == DatanodeRequest.CLOSED ? table.slot(index) : writer.slot();
    if (slot.generation() == 0) {
      completeUnderLease(query.unwrittenReply().get(), result);
      return;
    }
    if (slot.current().isEmpty()) {
      // It was lost when the table was read, and may be back.
      Runnable fail =
          () ->
              result.completeExceptionally(
                  unreadable(slot, new ClusterException(Code.DAMAGED, "all replicas are lost")));
      context
          .loop()
          .onComplete(
              table.refresh(index),
              _ -> {
                if (table.slot(index).current().isEmpty()) {
                  fail.run();
                } else {
                  attempt(query, attempts, beganNanos, result);
                }
              },
              _ -> fail.run());
      return;
    }
    if (!window.isOpen(this)) {
      window.whenOpen(this, beganNanos, () -> attempt(query, attempts, beganNanos, result));
      return;
    }
    var overlay = writer == null ? UnflushedWriteOverlay.NONE : writer.overlay(query.piece());
    var flushed = writer == null ? table.flushedIn(slot) : writer.flushedIn(slot);
    var request = query.request().create(slot, sequence, flushed);
    long bytes = request instanceof DatanodeRequest.Read ? query.piece().lengthBytes() : 0;
    var permit = window.acquire(this, bytes);
    var replicas = context.datanodes().readOrder(lease.id().volume(), slot);
    long sentNanos = context.loop().nanos();
    context
        .loop()
        .onComplete(
            HedgedReplicaRead.run(
                context, request, replicas, hedgeDelay(), () -> onReplicaFailed(index, result)),
            value -> {
              long now = context.loop().nanos();
              latencyNanos += (now - sentNanos - latencyNanos) / 8;
              context.saturation().record(replicas.getFirst().node(), now - beganNanos);
              completeUnderLease(query.withOverlay().apply(overlay, value), result);
              overlay.release();
              permit.release();
            },
            failure -> {
              overlay.release();
              permit.release();
              // Damage is reported only after a retry, because the table may have been stale.
              if ((failure.code() == Code.DAMAGED && attempts > 1)
                  || context.loop().nanos() - beganNanos
                      > TIMEOUT_FACTOR * context.timings().down().toNanos()) {
                result.completeExceptionally(unreadable(slot, failure));
              } else if (!result.isDone()) {
                context.retryLater(
                    attempts + 1, () -> attempt(query, attempts + 1, beganNanos, result));
              }
            });
  }

  /// Grows with the usual latency: under load, hedging every read would multiply that load.
  private Duration hedgeDelay() {
    long maxNanos = context.timings().replica().toNanos();
    return Duration.ofNanos(Math.clamp(3 * latencyNanos, maxNanos / 20, maxNanos));
  }

  private <R> void completeUnderLease(R value, CompletableFuture<R> result) {
    context
        .loop()
        .onComplete(lease.confirm(), _ -> result.complete(value), result::completeExceptionally);
  }

  /// Handles a failed read. The replica may have moved, or lost its session, which a flush detects.
  private void onReplicaFailed(int index, CompletableFuture<?> read) {
    var writer = writers.get(index);
    if (writer != null) {
      var _ = writer.flush();
    }
    context
        .loop()
        .onComplete(
            table.refresh(index),
            _ -> {},
            failure -> {
              if (failure.code() == Code.NOT_FOUND) {
                read.completeExceptionally(failure); // the snapshot has been deleted
              }
            });
  }

  private ClusterException unreadable(ExtentMapEntry slot, ClusterException failure) {
    return new ClusterException(
        failure.code(),
        "no replica of extent %d of %s can be read (%s)"
            .formatted(slot.pid(), lease, failure.getMessage()),
        RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}"));
  }

  private static CompletableFuture<ReadResult> join(
      List<ExtentRange> pieces, List<CompletableFuture<DatanodeRequest.DataReply>> parts) {
    var data = parts.stream().map(part -> part.resultNow().bytes()).toList();
    for (int i = 0; i < data.size(); i++) {
      // Otherwise the caller's buffer would keep what an earlier request has left there.
      if (data.get(i).byteSize() != pieces.get(i).lengthBytes()) {
        return ClusterException.failure(Code.FAILED, "a datanode sent a reply of the wrong length");
      }
    }
    return CompletableFuture.completedFuture(new ReadResult(data));
  }

  private static BitSet union(BitSet some, BitSet others) {
    some.or(others);
    return some;
  }
}
