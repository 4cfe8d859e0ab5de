package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.Invariant;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// An unfinished copy of a replica on another disk of the same datanode.
///
/// Outside its pending blocks, the copy equals the source. The session keeps that true by
/// [mirroring][#mirror] its writes, so one pass suffices however fast clients write. Any other
/// change makes the copy [outdated][#isCurrent]. Every method runs in the source's queue.
final class ReplicaCopy {
  /// Writes to the source wait for one step of at most so many blocks.
  static final int STEP_BLOCKS = 8;

  private final ExtentGeometry geometry;
  private final ThickSpaceReserver reservations;
  private final LocalReplica source;
  private final AsyncDisk from;
  private final long resets;
  private final long pid;
  private final AsyncDisk to;
  private final ReplicaHeader unfinished;
  private final BitSet pending = new BitSet();

  /// The blocks that it shares with the replica that it was cloned from.
  private final BitSet inherited = new BitSet();

  /// The value of [LocalReplica#changes] that the copy reflects.
  private long changes;

  /// @param unfinished the header with which extent `pid` was just created on `to`
  ReplicaCopy(
      ExtentGeometry geometry,
      ThickSpaceReserver reservations,
      LocalReplica source,
      long pid,
      AsyncDisk to,
      ReplicaHeader unfinished) {
    this.geometry = geometry;
    this.reservations = reservations;
    this.source = source;
    this.from = source.disk();
    this.resets = source.resets();
    this.changes = source.changes;
    this.pid = pid;
    this.to = to;
    this.unfinished = unfinished;
  }

  AsyncDisk target() {
    return to;
  }

  /// Finds the blocks to copy, and drops the inherited ones that the source lacks. Called first.
  CompletableFuture<Ack> prepare() {
    checkIsNotTheSource();
    return source
        .mappedBlocks()
        .thenAccept(pending::or)
        .thenCompose(_ -> to.read(store -> store.mappedBlocks(pid)))
        .thenCompose(mapped -> {
          inherited.or(mapped);
          mapped.andNot(pending);
          return ClusterFutures.forEachSequentially(
              mapped.stream().iterator(),
              block ->
                  to.apply(store -> store.zero(pid, offset(block), geometry.blockBytes(), true)));
        });
  }

  /// Whether the source is intact, and has seen no change that the copy has missed.
  boolean isCurrent() {
    return source.isPresent()
        && source.header().state() == ReplicaState.COMPLETE
        && source.resets() == resets
        && source.changes == changes;
  }

  boolean hasPendingBlocks() {
    return !pending.isEmpty();
  }

  /// Copies the next blocks of a move between the tiers, and returns their number.
  CompletableFuture<Integer> copyStep() {
    return copyStep(ReplicaMover.BlockSupplier.NONE, !unfinished.mayTierIntoReservations());
  }

  CompletableFuture<Ack> copyRemaining(ReplicaMover.BlockSupplier repair) {
    return ClusterFutures.repeatWhile(
        this::hasPendingBlocks, () -> copyStep(repair, unfinished.thin()).thenApply(_ -> Ack.OK));
  }

  /// Repeats changes that were just applied to the source. Never fails: the copy is outdated
  /// instead.
  ///
  /// @param before the value of [LocalReplica#changes] before them
  CompletableFuture<Ack> mirror(List<Mutation> applied, long before) {
    if (changes != before) {
      return ClusterFutures.done();
    }
    checkIsNotTheSource();
    var needed = new ArrayList<Mutation>();
    for (var change : applied) {
      if (ReplicaWriteSession.punches(change)) {
        onTrimmed(change);
        needed.add(change);
      } else if (!isPending(change)) {
        needed.add(change);
      }
    }
    var claim =
        reservations.claim(to, !unfinished.mayTierIntoReservations(), reservations.blocks(needed));
    // If the target stalls, its worker outlives this call.
    needed.forEach(change -> ReplicaWriteSession.dataOf(change).retain());
    CompletableFuture<Ack> mirrored =
        claim.change(
            source.volume(),
            store -> {
              for (var change : needed) {
                ReplicaWriteSession.apply(store, change, claim);
              }
              return Ack.OK;
            });
    return ClusterFutures.recover(
        mirrored.thenApply(done -> {
          needed.forEach(change -> ReplicaWriteSession.dataOf(change).release());
          changes = source.changes;
          return done;
        }),
        _ -> ClusterFutures.done()); // the move ends at its next step
  }

  /// Makes the copy durable and then gives it `header`, with its new lineage, which is returned.
  CompletableFuture<ReplicaHeader> finish(ReplicaHeader header) {
    var lineage = unfinished.lineage();
    var finished =
        header.withLineage(
            new ReplicaHeader.Lineage(
                lineage.family(),
                lineage.parent() == 0 ? header.lineage().parent() : lineage.parent(),
                header.lineage().moves() + 1));
    return to.flush()
        .thenCompose(_ -> to.applyDurably(store -> store.setHeader(pid, finished.encode())))
        .thenApply(_ -> finished);
  }

  /// Deletes the copy, or takes its disk offline. Never fails.
  CompletableFuture<Ack> discard() {
    checkIsNotTheSource();
    return ClusterFutures.recover(to.applyDurably(store -> store.delete(pid)), to::abandonAfter);
  }

  /// Discards the copy if `work` fails.
  <T> CompletableFuture<T> orDiscard(CompletableFuture<T> work) {
    return ClusterFutures.recover(
        work, failure -> discard().thenCompose(_ -> failedFuture(failure)));
  }

  private void checkIsNotTheSource() {
    Invariant.check(
        pid != source.pid || !source.isPresent() || !source.disk().equals(to),
        "an unfinished copy is not the replica in use",
        pid);
  }

  /// Whether all blocks of a write are yet to be copied.
  private boolean isPending(Mutation write) {
    int first = (int) (write.offset() / geometry.blockBytes());
    return offset(pending.nextClearBit(first))
        >= write.offset() + ReplicaWriteSession.lengthBytes(write);
  }

  /// Blocks that a trim has freed must not be copied as zeroes.
  private void onTrimmed(Mutation trim) {
    int first = (int) Math.ceilDiv(trim.offset(), geometry.blockBytes());
    long end = (trim.offset() + ReplicaWriteSession.lengthBytes(trim)) / geometry.blockBytes();
    pending.clear(first, Math.max(first, (int) end));
  }

  /// The blocks are read concurrently, so that a busy hard disk needs one seek for all.
  private CompletableFuture<Integer> copyStep(ReplicaMover.BlockSupplier repair, boolean thin) {
    var runs = nextRuns();
    return ClusterFutures.mapConcurrently(runs, run -> read(run, repair))
        .thenCompose(contents ->
            ClusterFutures.forEachSequentially(
                IntStream.range(0, runs.size()).iterator(),
                index -> write(runs.get(index), contents.get(index), thin)))
        .thenApply(_ -> runs.stream().mapToInt(BlockRun::count).sum());
  }

  /// An inherited block is a run of its own, because it is written only if it differs.
  private List<BlockRun> nextRuns() {
    var runs = new ArrayList<BlockRun>();
    int left = STEP_BLOCKS;
    for (int first = pending.nextSetBit(0); first >= 0 && left > 0; ) {
      var run = BlockRun.startingAt(first, left, it -> pending.get(it) && !inherited.get(it));
      runs.add(run);
      left -= run.count();
      first = pending.nextSetBit(run.end());
    }
    return runs;
  }

  private CompletableFuture<Payload> read(BlockRun run, ReplicaMover.BlockSupplier repair) {
    var content = Payload.allocate(run.lengthBytes(geometry), 0);
    var bytes = content.segment();
    return ClusterFutures.mapConcurrently(
            IntStream.range(0, run.count()).boxed().toList(),
            index ->
                readBlock(
                    run.first() + index,
                    bytes.asSlice(offset(index), geometry.blockBytes()),
                    repair))
        .thenApply(_ -> content);
  }

  private CompletableFuture<Ack> readBlock(
      int block, MemorySegment target, ReplicaMover.BlockSupplier repair) {
    var read =
        source
            .read(store -> ExtentBlockReader.tryRead(store, source.pid, block, target))
            .thenCompose(intact -> intact ? completedFuture(true) : repair.read(block, target));
    return ClusterFutures.then(
        read,
        intact -> {
          from.activity().onCompleted(geometry.blockBytes());
          if (!intact) {
            throw new ClusterException(
                Code.DAMAGED, "extent " + source.pid + " has a damaged block");
          }
          return ClusterFutures.done();
        });
  }

  /// Releases `content`, unless the write fails: a stalled worker may still use it then.
  private CompletableFuture<Ack> write(BlockRun run, Payload content, boolean thin) {
    checkIsNotTheSource();
    boolean mayShare = inherited.get(run.first());
    return reservations
        .changeBlocks(
            to,
            thin,
            pid,
            run,
            store -> {
              if (!mayShare || !holds(store, run.first(), content.segment())) {
                store.write(pid, run.offset(geometry), content.segment());
              }
            })
        .thenApply(done -> {
          content.release();
          to.activity().onCompleted(run.lengthBytes(geometry));
          pending.clear(run.first(), run.end());
          return done;
        });
  }

  private boolean holds(ExtentStore store, int block, MemorySegment content) throws IOException {
    return ExtentBlockReader.examine(store, geometry, pid, block, it -> it.mismatch(content) < 0)
        .orElse(false);
  }

  private long offset(int block) {
    return (long) block * geometry.blockBytes();
  }
}
