package io.lumeo.cluster.datanode;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.Invariant;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaState;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Creates replicas on disks and moves them between disks. Methods run in the replica's queue
/// unless they say otherwise. The parent's queue is entered second, and a parent has the lower pid,
/// so there is no deadlock.
///
/// A disk that fails during one of these steps may return with a complete copy. That copy's
/// generation therefore takes no more writes on this datanode, or the copy could hide them.
final class ReplicaMover {
  private static final System.Logger LOG = System.getLogger(ReplicaMover.class.getName());

  private final EventLoop loop;
  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final DiskSelector placement;
  private final ThickSpaceReserver reservations;

  /// Supplies the content of a block that is damaged in the replica being copied.
  interface BlockSupplier {
    /// Supplies nothing, so a damaged block fails the copy.
    BlockSupplier NONE = (_, _) -> completedFuture(false);

    /// Fills `target` with the block. Returns false if no intact copy is available.
    CompletableFuture<Boolean> read(int block, MemorySegment target);
  }

  /// Decides when each step of an online move runs.
  interface Pacer {
    /// Runs a step when it is its turn.
    ///
    /// @param step returns the number of blocks that it has copied
    CompletableFuture<Ack> run(ClusterFutures.AsyncSupplier<Integer> step);
  }

  ReplicaMover(
      EventLoop loop,
      ExtentGeometry geometry,
      ReplicaTable table,
      DiskSelector placement,
      ThickSpaceReserver reservations) {
    this.reservations = reservations;
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.placement = placement;
  }

  CompletableFuture<Ack> createEmpty(LocalReplica replica, ReplicaHeader header)
      throws ClusterException {
    if (replica.move != null) {
      return ClusterFutures.then(cancelMove(replica), _ -> createEmpty(replica, header));
    }
    var disk = placement.forNew(header);
    table.usage(disk).replicas++; // spreads the replicas of one batch over the disks
    int thick = header.thin() ? 0 : 1;
    table.usage(disk).thickReplicas += thick;
    return create(replica.pid, disk, null, header)
        .whenComplete((_, _) -> table.usage(disk).replicas--)
        .thenCompose(result -> register(replica, disk, result))
        .whenComplete((_, _) -> table.usage(disk).thickReplicas -= thick);
  }

  /// Creates a replica with the content of `origin`. It shares all blocks on the same disk, or is
  /// copied if that disk is full or in the wrong tier.
  CompletableFuture<Ack> createChild(
      LocalReplica replica, ReplicaHeader header, long origin, long originGeneration)
      throws ClusterException {
    if (origin >= replica.pid) {
      throw new ClusterException(
          Code.INVALID,
          ("extent %d cannot be a child of extent %d, which is not older; a parent must be"
                  + " created before its child")
              .formatted(replica.pid, origin));
    }
    if (replica.move != null) {
      return ClusterFutures.then(
          cancelMove(replica), _ -> createChild(replica, header, origin, originGeneration));
    }
    var parent = table.requireComplete(origin, originGeneration);
    var result =
        parent.queue.submit(() -> {
          var _ = table.requireComplete(origin, originGeneration);
          return placement.forCopy(parent.disk(), header, 0).isEmpty()
              ? share(replica, header, parent)
              : copyOrShare(replica, header, parent);
        });
    return result
        .thenCompose(copy -> register(replica, copy.disk(), copy.header()))
        .thenApply(done -> {
          replica.succeed(parent);
          return done;
        });
  }

  /// Moves a replica from a full disk to one with space for it plus `bytes`, or finishes the move
  /// that is under way. Returns whether it moved.
  CompletableFuture<Boolean> moveToFreeDisk(
      LocalReplica replica, long bytes, BlockSupplier repair) {
    var from = replica.disk();
    var moved =
        replica.move != null && replica.move.isCurrent()
            ? finishMove(replica, repair)
            : cancelMove(replica)
                .thenCompose(_ -> replica.mappedBlocks())
                .thenCompose(mapped ->
                    placement
                        .other(
                            from, replica.header(), bytes(mapped) + bytes + geometry.blockBytes())
                        .map(to ->
                            beginMove(replica, to).thenCompose(_ -> finishMove(replica, repair)))
                        .orElseGet(ClusterFutures::done));
    return ClusterFutures.recover(moved, failure -> logMoveFailure(replica, failure))
        .thenApply(_ -> !replica.disk().equals(from));
  }

  /// Moves a replica in steps, between which it takes writes. Called outside its queue.
  ///
  /// Fails with `STALE` if the move is no longer `useful`, or if the replica is deleted, damaged,
  /// resynced or moved meanwhile.
  CompletableFuture<Ack> moveOnline(
      LocalReplica replica, AsyncDisk to, BooleanSupplier useful, Pacer pacer) {
    var from = replica.disk();
    CompletableFuture<ReplicaCopy> begun =
        replica.queue.submit(() -> {
          if (!replica.holds(0) || !replica.disk().equals(from)) {
            throw overtaken(replica);
          }
          return beginMove(replica, to);
        });
    return begun.thenCompose(copy -> {
      var copied =
          ClusterFutures.repeatWhile(
              copy::hasPendingBlocks,
              () -> pacer.run(() -> inQueue(replica, copy, useful, copy::copyStep)));
      // Writes wait for the flushes of the last step, which these leave little to do.
      var moved =
          copied
              .thenCompose(_ -> to.flush())
              .thenCompose(_ -> replica.flush())
              .thenCompose(_ ->
                  inQueue(replica, copy, useful, () -> finishMove(replica, BlockSupplier.NONE)));
      return ClusterFutures.recover(
          moved,
          failure ->
              replica
                  .queue
                  .submit(() -> cancelMove(replica))
                  .thenCompose(_ -> failedFuture(failure)));
    });
  }

  static CompletableFuture<Ack> logMoveFailure(LocalReplica replica, ClusterException cause) {
    LOG.log(
        Level.WARNING,
        "cannot move extent %d to another disk: %s".formatted(replica.pid, cause.getMessage()));
    return ClusterFutures.done();
  }

  /// A replica that is on a disk, and not yet in the table.
  private record NewReplica(AsyncDisk disk, ReplicaHeader header) {}

  private CompletableFuture<Ack> register(
      LocalReplica replica, AsyncDisk disk, ReplicaHeader header) {
    return disk.flush()
        .thenApply(done -> {
          table.put(replica, disk, header);
          return done;
        });
  }

  private <T> CompletableFuture<T> inQueue(
      LocalReplica replica,
      ReplicaCopy copy,
      BooleanSupplier useful,
      ClusterFutures.AsyncSupplier<T> step) {
    return replica.queue.submit(() -> {
      if (!copy.equals(replica.move) || !copy.isCurrent() || !useful.getAsBoolean()) {
        throw overtaken(replica);
      }
      return step.begin();
    });
  }

  private static ClusterException overtaken(LocalReplica replica) {
    return new ClusterException(
        Code.STALE, "extent %d has changed, and its move was canceled".formatted(replica.pid));
  }

  private CompletableFuture<ReplicaCopy> beginMove(LocalReplica replica, AsyncDisk to) {
    var base = table.nearestRelative(replica, to);
    return beginCopy(replica, replica.pid, to, base, replica.header())
        .thenApply(copy -> {
          replica.move = copy;
          return copy;
        });
  }

  /// Completes a move; the replica keeps its session. A crash leaves the old copy, the new one or
  /// both, and the next start keeps the right one.
  private CompletableFuture<Ack> finishMove(LocalReplica replica, BlockSupplier repair) {
    var copy = requireNonNull(replica.move);
    replica.move = null;
    var from = replica.disk();
    var finished =
        replica
            .flush()
            .thenCompose(_ -> copy.copyRemaining(repair))
            .thenCompose(_ ->
                ClusterFutures.recover(
                    copy.finish(replica.header()),
                    Code.FAILED,
                    failure -> {
                      replica.fence(
                          new ClusterException(
                              Code.NO_SESSION,
                              "a disk failed while extent %d was moving; open the extent again"
                                  .formatted(replica.pid)));
                      throw failure;
                    }));
    return copy.orDiscard(finished)
        .thenCompose(header -> {
          Invariant.check(
              !copy.target().equals(from)
                  && !copy.hasPendingBlocks()
                  && ReplicaHeader.OLDER_FIRST.compare(replica.header(), header) < 0,
              "a replica is deleted only after its move is complete",
              replica.pid,
              replica.header(),
              header);
          table.put(replica, copy.target(), header);
          return ClusterFutures.recover(
              from.applyDurably(store -> store.delete(replica.pid)),
              failure -> {
                // The old copy may come back, so this generation must see no more writes.
                replica.fence(failure);
                return from.abandonAfter(failure);
              });
        });
  }

  /// Deletes the unfinished copy of a move, if there is one, so that its pid is free on that disk.
  private CompletableFuture<Ack> cancelMove(LocalReplica replica) {
    var copy = replica.move;
    replica.move = null;
    return copy == null ? ClusterFutures.done() : copy.discard();
  }

  private CompletableFuture<NewReplica> copyOrShare(
      LocalReplica replica, ReplicaHeader header, LocalReplica parent) {
    return parent
        .mappedBlocks()
        .thenCompose(mapped ->
            placement
                .forCopy(parent.disk(), header, bytes(mapped))
                .map(to ->
                    ClusterFutures.recover(
                        copyParent(replica, header, parent, to),
                        failure ->
                            failure.code() == Code.FAILED
                                ? failedFuture(failure)
                                : logMoveFailure(replica, failure)
                                    .thenCompose(_ -> share(replica, header, parent))))
                .orElseGet(() -> share(replica, header, parent)));
  }

  private CompletableFuture<NewReplica> copyParent(
      LocalReplica replica, ReplicaHeader header, LocalReplica parent, AsyncDisk to) {
    var ofChild = header.withLineage(new ReplicaHeader.Lineage(0, parent.pid, 0));
    return beginCopy(parent, replica.pid, to, null, header)
        .thenCompose(copy ->
            copy.orDiscard(
                copy.copyRemaining(BlockSupplier.NONE).thenCompose(_ -> copy.finish(ofChild))))
        .thenApply(finished -> new NewReplica(to, finished));
  }

  private CompletableFuture<NewReplica> share(
      LocalReplica replica, ReplicaHeader header, LocalReplica parent) {
    var disk = parent.disk();
    var inherited =
        header.isComplete() && parent.header().state() == ReplicaState.DAMAGED
            ? header.withState(ReplicaState.DAMAGED)
            : header;
    return create(replica.pid, disk, parent, inherited)
        .thenApply(result -> new NewReplica(disk, result));
  }

  private CompletableFuture<ReplicaHeader> create(
      long pid, AsyncDisk disk, @Nullable LocalReplica parent, ReplicaHeader header) {
    long parentPid = parent == null ? 0 : parent.pid;
    long family = parent == null ? loop.random().nextLong() : parent.header().lineage().family();
    var result = header.withLineage(new ReplicaHeader.Lineage(family, parentPid, 0));
    return disk.apply(store -> store.create(pid, parentPid, result.encode()))
        .thenApply(_ -> result);
  }

  /// Creates extent `pid` on another disk, to receive the content of `source`.
  ///
  /// @param base whose blocks the copy shares where they are the same, if it is on that disk
  private CompletableFuture<ReplicaCopy> beginCopy(
      LocalReplica source,
      long pid,
      AsyncDisk to,
      @Nullable LocalReplica base,
      ReplicaHeader header) {
    var unfinished = ReplicaHeader.unfinished(header.thin(), header.pinned());
    var created =
        base == null
            ? create(pid, to, null, unfinished)
            : base.queue.submit(() ->
                create(
                    pid, to, base.isPresent() && base.disk().equals(to) ? base : null, unfinished));
    return created.thenCompose(stored -> {
      var copy = new ReplicaCopy(geometry, reservations, source, pid, to, stored);
      return copy.orDiscard(copy.prepare()).thenApply(_ -> copy);
    });
  }

  private long bytes(BitSet blocks) {
    return (long) blocks.cardinality() * geometry.blockBytes();
  }
}
