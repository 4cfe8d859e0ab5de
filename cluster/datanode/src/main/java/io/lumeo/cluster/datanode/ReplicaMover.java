package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaState;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Creates replicas on disks and moves them between disks. Every method runs in the replica's
/// queue. The parent's queue is entered second, and a parent has the lower pid, so there is no
/// deadlock.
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
    BlockSupplier NONE = _ -> completedFuture(Optional.empty());

    /// Empty if no intact copy of the block is available.
    CompletableFuture<Optional<byte[]>> get(int block);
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
    var parent = table.requireComplete(origin, originGeneration);
    var result =
        parent.queue.submit(() -> {
          var _ = table.requireComplete(origin, originGeneration);
          return placement.forCopy(parent.disk(), header, 0).isEmpty()
              ? share(replica, header, parent)
              : copyOrShare(replica, header, parent);
        });
    return result.thenCompose(copy -> register(replica, copy.disk(), copy.header()));
  }

  /// Moves a replica from a full disk to one with space for it plus `bytes`. Returns whether it
  /// moved.
  CompletableFuture<Boolean> moveToFreeDisk(
      LocalReplica replica, long bytes, BlockSupplier repair) {
    var from = replica.disk();
    var moved =
        replica
            .mappedBlocks()
            .thenCompose(mapped -> {
              long needed = bytes(mapped) + bytes + geometry.blockBytes();
              return placement
                  .other(from, replica.header(), needed)
                  .map(to -> move(replica, to, repair))
                  .orElseGet(FutureCombinators::done);
            });
    return FutureCombinators.recover(moved, failure -> logMoveFailure(replica, failure))
        .thenApply(_ -> !replica.disk().equals(from));
  }

  /// Moves a replica, which keeps its session. A crash leaves the old copy, the new one or both,
  /// and the next start keeps the right one.
  CompletableFuture<Ack> move(LocalReplica replica, AsyncDisk to, BlockSupplier repair) {
    var from = replica.disk();
    var parent = table.find(replica.header().lineage().parent());
    return replica
        .flush()
        .thenCompose(_ ->
            FutureCombinators.recover(
                copy(replica, repair, replica.pid, to, parent, replica.header()),
                Code.FAILED,
                failure -> {
                  replica.fence(
                      new ClusterException(
                          Code.NO_SESSION,
                          "a disk failed while extent %d was moving; open the extent again"
                              .formatted(replica.pid)));
                  throw failure;
                }))
        .thenCompose(copy -> {
          table.put(replica, to, copy.header());
          return FutureCombinators.recover(
              from.applyDurably(store -> store.delete(replica.pid)),
              failure -> {
                // The old copy may come back, so this generation must see no more writes.
                replica.fence(failure);
                return takeOffline(from, failure);
              });
        });
  }

  static CompletableFuture<Ack> logMoveFailure(LocalReplica replica, ClusterException cause) {
    LOG.log(
        Level.WARNING,
        "cannot move extent %d to another disk: %s".formatted(replica.pid, cause.getMessage()));
    return FutureCombinators.done();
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

  private CompletableFuture<NewReplica> copyOrShare(
      LocalReplica replica, ReplicaHeader header, LocalReplica parent) {
    return parent
        .mappedBlocks()
        .thenCompose(mapped ->
            placement
                .forCopy(parent.disk(), header, bytes(mapped))
                .map(to ->
                    FutureCombinators.recover(
                        copy(parent, BlockSupplier.NONE, replica.pid, to, null, header),
                        failure ->
                            failure.code() == Code.FAILED
                                ? failedFuture(failure)
                                : logMoveFailure(replica, failure)
                                    .thenCompose(_ -> share(replica, header, parent))))
                .orElseGet(() -> share(replica, header, parent)));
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

  /// Copies `source` to extent `pid` of another disk, which gets `header` when all is durable.
  ///
  /// @param base whose blocks the copy shares where they are the same, if it is on that disk
  private CompletableFuture<NewReplica> copy(
      LocalReplica source,
      BlockSupplier repair,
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
    return created.thenCompose(result -> {
      var lineage = result.lineage();
      var finished =
          header.withLineage(
              new ReplicaHeader.Lineage(
                  lineage.family(), lineage.parent(), header.lineage().moves() + 1));
      var copied =
          copyBlocks(source, repair, pid, to, header.thin())
              .thenCompose(_ -> to.flush())
              .thenCompose(_ -> to.applyDurably(store -> store.setHeader(pid, finished.encode())));
      return FutureCombinators.recover(
          copied.thenApply(_ -> new NewReplica(to, finished)),
          failure ->
              FutureCombinators.recover(
                      to.applyDurably(store -> store.delete(pid)), also -> takeOffline(to, also))
                  .thenCompose(_ -> failedFuture(failure)));
    });
  }

  private CompletableFuture<Ack> copyBlocks(
      LocalReplica source, BlockSupplier repair, long pid, AsyncDisk to, boolean thin) {
    return source
        .mappedBlocks()
        .thenCompose(wanted ->
            to.read(store -> store.mappedBlocks(pid))
                .thenCompose(inherited -> {
                  var either = (BitSet) wanted.clone();
                  either.or(inherited);
                  return FutureCombinators.forEachSequentially(
                      either.stream().iterator(),
                      block ->
                          wanted.get(block)
                              ? readBlock(source, repair, block)
                                  .thenCompose(bytes ->
                                      writeBlock(to, pid, thin, block, bytes, inherited.get(block)))
                              : to.apply(store ->
                                  store.zero(pid, offset(block), geometry.blockBytes(), true)));
                }));
  }

  private CompletableFuture<byte[]> readBlock(
      LocalReplica source, BlockSupplier repair, int block) {
    var read =
        source
            .read(store ->
                Optional.ofNullable(ExtentBlockReader.read(store, geometry, source.pid, block)))
            .thenCompose(local -> local.isPresent() ? completedFuture(local) : repair.get(block));
    return FutureCombinators.then(
        read,
        bytes ->
            completedFuture(
                bytes.orElseThrow(() ->
                    new ClusterException(
                        Code.DAMAGED, "extent " + source.pid + " has a damaged block"))));
  }

  private CompletableFuture<Ack> writeBlock(
      AsyncDisk to, long pid, boolean thin, int block, byte[] bytes, boolean inherited) {
    return reservations.changeBlock(
        to,
        thin,
        pid,
        offset(block),
        store -> {
          if (!inherited
              || !Arrays.equals(bytes, ExtentBlockReader.read(store, geometry, pid, block))) {
            store.write(pid, offset(block), MemorySegment.ofArray(bytes));
          }
        });
  }

  /// A disk that keeps a copy which the table does not know cannot be trusted with that pid again.
  private static CompletableFuture<Ack> takeOffline(AsyncDisk disk, ClusterException cause) {
    if (cause.code() != Code.UNREACHABLE) { // else the datanode is being stopped
      disk.takeOffline(String.valueOf(cause.getMessage()));
    }
    return FutureCombinators.done();
  }

  private long bytes(BitSet blocks) {
    return (long) blocks.cardinality() * geometry.blockBytes();
  }

  private long offset(int block) {
    return (long) block * geometry.blockBytes();
  }
}
