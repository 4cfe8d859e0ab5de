package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// Reads a volume: each piece from one replica, after the writes that overlap it, and under the
/// lease.
final class VolumeReader {
  /// The read timeout, as a multiple of `ClusterTimeouts.down`.
  private static final int PATIENCE = 24;

  /// The maximum number of bytes in flight.
  private static final long WINDOW_BYTES = 4 << 20;

  /// A replica request, with the reply to use for an extent that was never written.
  private record Question<R extends Record>(
      Piece piece, BiFunction<Slot, Long, Request<R>> request, Supplier<R> ofNothing) {}

  private final Surroundings around;
  private final HeldLease lease;
  private final VolumeTable table;
  private final Map<Integer, ExtentWriter> writers;
  private final Window window = new Window(WINDOW_BYTES);

  VolumeReader(
      Surroundings around, HeldLease lease, VolumeTable table, Map<Integer, ExtentWriter> writers) {
    this.around = around;
    this.lease = lease;
    this.table = table;
    this.writers = writers;
  }

  /// Reads in parts of `maxBlocks`. If all replicas are damaged, retries block by block, because
  /// the damage may be in different blocks.
  CompletableFuture<MemorySegment> read(long offset, int lengthBytes, int mostBlocks) {
    var pieces = Piece.cut(around.geometry(), offset, lengthBytes, mostBlocks);
    var parts = pieces.stream().map(this::read).toList();
    var result = new CompletableFuture<MemorySegment>();
    around
        .loop()
        .when(
            around.all(parts),
            _ -> result.complete(join(pieces, parts, lengthBytes)),
            failure -> {
              if (failure.code() == Code.DAMAGED && mostBlocks > 1) {
                around.forward(read(offset, lengthBytes, 1), result);
              } else {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  /// The blocks of an extent that hold data.
  CompletableFuture<BitSet> mapped(int index) {
    return ask(new Question<DatanodeRequest.Blocks>(
            new Piece(index, 0, around.geometry().extentBytes(), 0),
            (slot, sequence) ->
                new DatanodeRequest.Allocation(slot.pid(), slot.generation(), sequence),
            () -> new DatanodeRequest.Blocks(List.of())))
        .thenApply(DatanodeRequest.Blocks::toBitSet);
  }

  /// The blocks of a slot that may differ between two snapshots. If no datanode holds both extents,
  /// those are all that either has.
  CompletableFuture<BitSet> difference(int index, VolumeReader base) {
    var ours = table.slot(index);
    var theirs = base.table.slot(index);
    if (ours.pid() == theirs.pid()) {
      return CompletableFuture.completedFuture(new BitSet());
    }
    var common = new ArrayList<>(around.datanodes().forReading(ours));
    common.removeIf(replica ->
        ours.generation() == 0
            || theirs.generation() == 0
            || theirs.current().stream().noneMatch(its -> its.node().equals(replica.node())));
    var request =
        new DatanodeRequest.Difference(
            ours.pid(), ours.generation(), theirs.pid(), theirs.generation());
    var result = new CompletableFuture<BitSet>();
    around
        .loop()
        .when(
            ReplicaRace.run(around, request, common, () -> {}),
            blocks -> result.complete(blocks.toBitSet()),
            _ ->
                around.forward(
                    mapped(index).thenCombine(base.mapped(index), VolumeReader::union), result));
    return result;
  }

  private CompletableFuture<DatanodeRequest.Data> read(Piece piece) {
    int length = (int) piece.lengthBytes();
    return ask(
        new Question<>(
            piece,
            (slot, sequence) ->
                new DatanodeRequest.Read(
                    slot.pid(), slot.generation(), sequence, piece.offset(), length),
            () -> new DatanodeRequest.Data(MemorySegment.ofArray(new byte[length]))));
  }

  private <R extends Record> CompletableFuture<R> ask(Question<R> question) {
    var result = new CompletableFuture<R>();
    var writer = writers.get(question.piece().slot());
    long deadline = around.loop().nanos() + PATIENCE * around.timings().down().toNanos();
    around
        .loop()
        .when(
            writer == null ? Surroundings.done() : writer.settled(question.piece()),
            _ -> attempt(question, 0, deadline, result),
            result::completeExceptionally);
    return result;
  }

  private <R extends Record> void attempt(
      Question<R> question, int attempts, long deadline, CompletableFuture<R> result) {
    if (lease.hasEnded()) {
      result.completeExceptionally(lease.ended().resultNow());
      return;
    }
    int index = question.piece().slot();
    var writer = writers.get(index);
    if (writer != null && !writer.readable().isDone()) {
      around
          .loop()
          .when(
              writer.readable(),
              _ -> attempt(question, attempts, deadline, result),
              result::completeExceptionally);
      return;
    }
    long sequence = writer == null ? DatanodeRequest.CLOSED : writer.readSequence();
    var slot =
        writer == null || sequence == DatanodeRequest.CLOSED ? table.slot(index) : writer.slot();
    if (slot.generation() == 0) {
      answer(question.ofNothing().get(), result);
      return;
    }
    if (slot.current().isEmpty()) {
      // It was lost when the table was read, and may be back.
      Runnable fail =
          () ->
              result.completeExceptionally(
                  unreadable(slot, new ClusterException(Code.DAMAGED, "all of them are lost")));
      around
          .loop()
          .when(
              table.refresh(index),
              _ -> {
                if (table.slot(index).current().isEmpty()) {
                  fail.run();
                } else {
                  attempt(question, attempts, deadline, result);
                }
              },
              _ -> fail.run());
      return;
    }
    if (window.isFull()) {
      window.whenOpen(() -> attempt(question, attempts, deadline, result));
      return;
    }
    var request = question.request().apply(slot, sequence);
    long bytes = request instanceof DatanodeRequest.Read ? question.piece().lengthBytes() : 0;
    window.take(bytes);
    around
        .loop()
        .when(
            ReplicaRace.run(
                around, request, around.datanodes().forReading(slot), () -> missed(index, result)),
            value -> {
              answer(value, result);
              window.release(bytes);
            },
            failure -> {
              window.release(bytes);
              // Damage is reported only after a retry, because the table may have been stale.
              if ((failure.code() == Code.DAMAGED && attempts > 1)
                  || around.loop().nanos() - deadline > 0) {
                result.completeExceptionally(unreadable(slot, failure));
              } else if (!result.isDone()) {
                around.later(attempts + 1, () -> attempt(question, attempts + 1, deadline, result));
              }
            });
  }

  private <R> void answer(R value, CompletableFuture<R> result) {
    around.loop().when(lease.confirm(), _ -> result.complete(value), result::completeExceptionally);
  }

  /// Handles a failed read. The replica may have moved, or lost its session, which a flush detects.
  private void missed(int index, CompletableFuture<?> read) {
    var writer = writers.get(index);
    if (writer != null) {
      var _ = writer.flush();
    }
    around
        .loop()
        .when(
            table.refresh(index),
            _ -> {},
            failure -> {
              if (failure.code() == Code.NOT_FOUND) {
                read.completeExceptionally(failure); // the snapshot has been deleted
              }
            });
  }

  private ClusterException unreadable(Slot slot, ClusterException failure) {
    return new ClusterException(
        failure.code(),
        "no replica of extent %d of %s can be read (%s)"
            .formatted(slot.pid(), lease, failure.getMessage()),
        RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}"));
  }

  private static MemorySegment join(
      List<Piece> pieces, List<CompletableFuture<DatanodeRequest.Data>> parts, int lengthBytes) {
    if (parts.size() == 1) {
      return parts.getFirst().resultNow().bytes();
    }
    var whole = MemorySegment.ofArray(new byte[lengthBytes]);
    for (int i = 0; i < parts.size(); i++) {
      whole.asSlice(pieces.get(i).skippedBytes()).copyFrom(parts.get(i).resultNow().bytes());
    }
    return whole;
  }

  private static BitSet union(BitSet some, BitSet others) {
    some.or(others);
    return some;
  }
}
