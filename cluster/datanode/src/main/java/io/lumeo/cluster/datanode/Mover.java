package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaState;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Creates replicas on disks and moves them between disks. Every method runs in the replica's
/// queue. The parent's queue is entered second, and a parent has the lower pid, so there is no
/// deadlock.
final class Mover {
  private static final System.Logger LOG = System.getLogger(Mover.class.getName());

  private final EventLoop loop;
  private final Geometry geometry;
  private final ReplicaTable table;
  private final Placement placement;
  private final Reservations reservations;

  Mover(
      EventLoop loop,
      Geometry geometry,
      ReplicaTable table,
      Placement placement,
      Reservations reservations) {
    this.reservations = reservations;
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.placement = placement;
  }

  CompletableFuture<Done> makeEmpty(LocalReplica replica, ReplicaHeader header)
      throws ClusterException {
    var disk = placement.forNew(header);
    table.usage(disk).replicas++; // spreads the replicas of one batch over the disks
    int thick = header.thin() ? 0 : 1;
    table.usage(disk).thickReplicas += thick;
    return create(replica.pid, disk, null, header)
        .whenComplete((_, _) -> table.usage(disk).replicas--)
        .thenCompose(made -> adopt(replica, disk, made))
        .whenComplete((_, _) -> table.usage(disk).thickReplicas -= thick);
  }

  /// Creates a replica with the content of `origin`. It shares all blocks on the same disk, or is
  /// copied if that disk is full or in the wrong tier.
  CompletableFuture<Done> makeChild(
      LocalReplica replica, ReplicaHeader header, long origin, long originGeneration)
      throws ClusterException {
    if (origin >= replica.pid) {
      throw new ClusterException(
          Code.INVALID,
          "extent %d cannot be a child of %d, which is not older".formatted(replica.pid, origin));
    }
    var parent = table.holding(origin, originGeneration);
    var made =
        parent.turns.take(() -> {
          var _ = table.holding(origin, originGeneration);
          return placement.forCopy(parent.disk(), header, 0).isEmpty()
              ? share(replica, header, parent)
              : copyOrShare(replica, header, parent);
        });
    return made.thenCompose(copy -> adopt(replica, copy.disk(), copy.header()));
  }

  /// Moves a replica from a full disk to one with space for it plus `bytes`. Returns whether it
  /// moved.
  CompletableFuture<Boolean> makeRoom(LocalReplica replica, long bytes) {
    var from = replica.disk();
    var moved =
        replica
            .mappedBlocks()
            .thenCompose(mapped -> {
              long needed = bytes(mapped) + bytes + geometry.blockBytes();
              return placement
                  .other(from, replica.header(), needed)
                  .map(to -> move(replica, to))
                  .orElseGet(Steps::done);
            });
    return Steps.recover(moved, failure -> notMoved(replica, failure))
        .thenApply(_ -> !replica.disk().equals(from));
  }

  /// Moves a replica, which keeps its session. A crash leaves the old copy, the new one or both,
  /// and the next start keeps the right one.
  CompletableFuture<Done> move(LocalReplica replica, ActiveDisk to) {
    var from = replica.disk();
    var parent = table.find(replica.header().lineage().parent());
    return replica
        .flush()
        .thenCompose(_ -> copy(replica, replica.pid, to, parent, replica.header()))
        .thenCompose(copy -> {
          table.put(replica, to, copy.header());
          return Steps.recover(
              from.applyDurably(store -> store.delete(replica.pid)),
              failure -> {
                // The old copy may come back, so this generation must see no more writes.
                replica.fence(failure);
                return abandon(from, failure);
              });
        });
  }

  static CompletableFuture<Done> notMoved(LocalReplica replica, ClusterException why) {
    LOG.log(
        Level.WARNING,
        "cannot move extent %d to another disk: %s"
            .formatted(replica.pid, why.getMessage()));
    return Steps.done();
  }

  /// A replica that is on a disk, and not yet in the table.
  private record Made(ActiveDisk disk, ReplicaHeader header) {}

  private CompletableFuture<Done> adopt(
      LocalReplica replica, ActiveDisk disk, ReplicaHeader header) {
    return disk.flush()
        .thenApply(done -> {
          table.put(replica, disk, header);
          return done;
        });
  }

  private CompletableFuture<Made> copyOrShare(
      LocalReplica replica, ReplicaHeader header, LocalReplica parent) {
    return parent
        .mappedBlocks()
        .thenCompose(mapped ->
            placement
                .forCopy(parent.disk(), header, bytes(mapped))
                .map(to ->
                    Steps.recover(
                        copy(parent, replica.pid, to, null, header),
                        failure ->
                            notMoved(replica, failure)
                                .thenCompose(_ -> share(replica, header, parent))))
                .orElseGet(() -> share(replica, header, parent)));
  }

  private CompletableFuture<Made> share(
      LocalReplica replica, ReplicaHeader header, LocalReplica parent) {
    var disk = parent.disk();
    var inherited =
        header.isComplete() && parent.header().state() == ReplicaState.DAMAGED
            ? header.withState(ReplicaState.DAMAGED)
            : header;
    return create(replica.pid, disk, parent, inherited).thenApply(made -> new Made(disk, made));
  }

  private CompletableFuture<ReplicaHeader> create(
      long pid, ActiveDisk disk, @Nullable LocalReplica parent, ReplicaHeader header) {
    long parentPid = parent == null ? 0 : parent.pid;
    long family = parent == null ? loop.random().nextLong() : parent.header().lineage().family();
    var made = header.withLineage(new ReplicaHeader.Lineage(family, parentPid, 0));
    return disk.apply(store -> store.create(pid, parentPid, made.encode())).thenApply(_ -> made);
  }

  /// Copies `source` to extent `pid` of another disk, which gets `header` when all is durable.
  ///
  /// @param base whose blocks the copy shares where they are the same, if it is on that disk
  private CompletableFuture<Made> copy(
      LocalReplica source,
      long pid,
      ActiveDisk to,
      @Nullable LocalReplica base,
      ReplicaHeader header) {
    var unfinished = ReplicaHeader.unfinished(header.thin(), header.pinned());
    var created =
        base == null
            ? create(pid, to, null, unfinished)
            : base.turns.take(() ->
                create(
                    pid, to, base.isPresent() && base.disk().equals(to) ? base : null, unfinished));
    return created.thenCompose(made -> {
      var lineage = made.lineage();
      var finished =
          header.withLineage(
              new ReplicaHeader.Lineage(
                  lineage.family(), lineage.parent(), header.lineage().moves() + 1));
      var copied =
          copyBlocks(source, pid, to, header.thin())
              .thenCompose(_ -> to.flush())
              .thenCompose(_ -> to.applyDurably(store -> store.setHeader(pid, finished.encode())));
      return Steps.recover(
          copied.thenApply(_ -> new Made(to, finished)),
          failure ->
              Steps.recover(to.applyDurably(store -> store.delete(pid)), also -> abandon(to, also))
                  .thenCompose(_ -> failedFuture(failure)));
    });
  }

  private CompletableFuture<Done> copyBlocks(
      LocalReplica source, long pid, ActiveDisk to, boolean thin) {
    return source
        .mappedBlocks()
        .thenCompose(wanted ->
            to.read(store -> store.mappedBlocks(pid))
                .thenCompose(inherited -> {
                  var either = (BitSet) wanted.clone();
                  either.or(inherited);
                  return Steps.forEach(
                      either.stream().iterator(),
                      block ->
                          wanted.get(block)
                              ? copyBlock(source, pid, to, thin, block, inherited.get(block))
                              : to.apply(store ->
                                  store.zero(pid, offset(block), geometry.blockBytes(), true)));
                }));
  }

  private CompletableFuture<Done> copyBlock(
      LocalReplica source, long pid, ActiveDisk to, boolean thin, int block, boolean inherited) {
    return source
        .read(store ->
            requireReadable(BlockContent.read(store, geometry, source.pid, block), source.pid))
        .thenCompose(bytes ->
            reservations.changeBlock(
                to,
                thin,
                pid,
                offset(block),
                store -> {
                  if (!inherited
                      || !Arrays.equals(bytes, BlockContent.read(store, geometry, pid, block))) {
                    store.write(pid, offset(block), MemorySegment.ofArray(bytes));
                  }
                }));
  }

  private static byte[] requireReadable(byte @Nullable [] bytes, long pid) throws IOException {
    if (bytes == null) {
      throw new StorageException.Damaged("extent " + pid + " has a damaged block");
    }
    return bytes;
  }

  /// A disk that keeps a copy which the table does not know cannot be trusted with that pid again.
  private static CompletableFuture<Done> abandon(ActiveDisk disk, ClusterException why) {
    if (why.code() != Code.UNREACHABLE) { // else the datanode is being stopped
      disk.takeOut(String.valueOf(why.getMessage()));
    }
    return Steps.done();
  }

  private long bytes(BitSet blocks) {
    return (long) blocks.cardinality() * geometry.blockBytes();
  }

  private long offset(int block) {
    return (long) block * geometry.blockBytes();
  }
}
