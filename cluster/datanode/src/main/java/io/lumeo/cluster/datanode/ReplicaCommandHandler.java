package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.DeleteReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReply;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareResult;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SetProvisioning;
import io.lumeo.cluster.protocol.ReplicaState;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Executes the masters' commands to prepare, delete and provision replicas, ignoring superseded
/// commands. The replicas of one request are processed concurrently and share flushes.
final class ReplicaCommandHandler {
  private static final System.Logger LOG = System.getLogger(ReplicaCommandHandler.class.getName());

  private final ReplicaTable table;
  private final ReplicaMover mover;
  private final ReplicaWriteSession.Context sessions;

  ReplicaCommandHandler(
      ReplicaTable table, ReplicaMover mover, ReplicaWriteSession.Context sessions) {
    this.table = table;
    this.mover = mover;
    this.sessions = sessions;
  }

  CompletableFuture<PrepareReply> prepare(PrepareReplicas request) {
    return ClusterFutures.mapConcurrently(request.extents(), this::prepare)
        .thenApply(PrepareReply::new);
  }

  CompletableFuture<Ack> delete(DeleteReplicas request) {
    return forEach(
        request.pids(),
        replica ->
            replica.commandIndex() > request.commandIndex()
                ? ClusterFutures.done()
                : table.delete(replica, request.commandIndex()));
  }

  CompletableFuture<Ack> provision(SetProvisioning request) {
    return forEach(
        request.pids(),
        replica -> {
          if (!replica.isPresent() || replica.header().provisionIndex() > request.commandIndex()) {
            return ClusterFutures.done();
          }
          var header =
              replica
                  .header()
                  .withProvisioning(request.thin(), request.pinned(), request.commandIndex());
          return header.equals(replica.header())
              ? ClusterFutures.done()
              : table.storeHeader(replica, header);
        });
  }

  private CompletableFuture<Ack> forEach(
      List<Long> pids, ClusterFutures.AsyncFunction<LocalReplica, Ack> step) {
    return ClusterFutures.mapConcurrently(
            pids,
            pid -> {
              var replica = table.getOrCreate(pid);
              return replica.queue.submit(() -> step.begin(replica));
            })
        .thenApply(_ -> Ack.OK);
  }

  private CompletableFuture<PrepareResult> prepare(PrepareEntry entry) {
    var replica = table.getOrCreate(entry.pid());
    var prepared =
        replica.queue.submit(() ->
            prepare(replica, entry)
                .thenApply(_ ->
                    new PrepareResult(
                        replica.pid,
                        null,
                        replica.position,
                        replica.header().lastWriteIn(entry.base()))));
    return ClusterFutures.recover(
        prepared,
        failure -> {
          LOG.log(
              Level.DEBUG,
              () -> "cannot prepare extent " + replica.pid + ": " + failure.getMessage());
          return completedFuture(new PrepareResult(replica.pid, failure.code(), null));
        });
  }

  /// A repeated request starts no session, even after a restart, because that would reuse sequence
  /// numbers.
  private CompletableFuture<Ack> prepare(LocalReplica replica, PrepareEntry entry)
      throws ClusterException {
    long generation = entry.generation();
    if (replica.commandIndex() == generation && replica.holds(generation)) {
      return ClusterFutures.done();
    } else if (replica.commandIndex() >= generation) {
      throw replica.supersededError(replica.commandIndex());
    }
    var stored =
        entry.base() == 0 && !replica.holds(0) ? create(replica, entry) : fence(replica, entry);
    return stored.thenApply(done -> {
      if (entry.session() != SessionMode.NONE) {
        replica.session =
            new ReplicaWriteSession(
                sessions, replica, generation, entry.session() == SessionMode.REPLAY);
      }
      return done;
    });
  }

  /// The header's flush also makes the content durable.
  private CompletableFuture<Ack> fence(LocalReplica replica, PrepareEntry entry)
      throws ClusterException {
    var _ = table.requireComplete(replica.pid, entry.base());
    replica.fence(replica.supersededError(entry.generation()));
    replica.baseline = null;
    return table.storeHeader(replica, prepared(replica.header(), entry));
  }

  private CompletableFuture<Ack> create(LocalReplica replica, PrepareEntry entry)
      throws ClusterException {
    if (entry.generation() <= table.expiredCommandIndex()) {
      throw replica.supersededError(table.expiredCommandIndex());
    }
    var header =
        prepared(ReplicaHeader.unfinished(entry.thin(), entry.pinned()), entry)
            .withState(ReplicaState.COMPLETE);
    // First delete any remains of an attempt that crashed.
    CompletableFuture<Ack> created =
        ClusterFutures.then(
            table.delete(replica, 0),
            _ ->
                entry.origin() == 0
                    ? mover.createEmpty(replica, header)
                    : mover.createChild(replica, header, entry.origin(), entry.originGeneration()));
    // The failed disk may return with the replica, so a duplicate request must not create another.
    return ClusterFutures.recover(
        created,
        ClusterException.Code.FAILED,
        failure ->
            table
                .delete(replica, entry.generation())
                .thenCompose(_ -> CompletableFuture.failedFuture(failure)));
  }

  /// Keeps the last write until the new session replaces it, because this generation may never be
  /// committed. The replicas of a closed extent have nothing to compare.
  private static ReplicaHeader prepared(ReplicaHeader header, PrepareEntry entry) {
    var sequence = entry.session() == SessionMode.FRESH ? null : header.lastWriteIn(entry.base());
    return header
        .withLastWrite(new ReplicaHeader.LastWrite(sequence, true))
        .withLabel(entry.label())
        .withGeneration(entry.generation())
        .withCommandIndex(entry.generation(), ReplicaHeader.NO_ROUND);
  }
}
