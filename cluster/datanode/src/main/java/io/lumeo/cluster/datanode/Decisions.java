package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest.Delete;
import io.lumeo.cluster.protocol.DatanodeRequest.Preparation;
import io.lumeo.cluster.protocol.DatanodeRequest.Prepare;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareResult;
import io.lumeo.cluster.protocol.DatanodeRequest.Prepared;
import io.lumeo.cluster.protocol.DatanodeRequest.Provision;
import io.lumeo.cluster.protocol.DatanodeRequest.Session;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.ReplicaState;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Executes the masters' commands to prepare, delete and provision replicas, ignoring superseded
/// commands. The replicas of one request are processed concurrently and share flushes.
final class Decisions {
  private static final System.Logger LOG = System.getLogger(Decisions.class.getName());

  private final ReplicaTable table;
  private final Mover mover;
  private final WriteSession.Context sessions;

  Decisions(ReplicaTable table, Mover mover, WriteSession.Context sessions) {
    this.table = table;
    this.mover = mover;
    this.sessions = sessions;
  }

  CompletableFuture<Prepared> prepare(Prepare request) {
    return Steps.forAll(request.extents(), this::prepare).thenApply(Prepared::new);
  }

  CompletableFuture<Done> delete(Delete request) {
    return forEach(
        request.pids(),
        replica ->
            replica.decision() > request.decision()
                ? Steps.done()
                : table.delete(replica, request.decision()));
  }

  CompletableFuture<Done> provision(Provision request) {
    return forEach(
        request.pids(),
        replica -> {
          if (!replica.isPresent() || replica.header().provisioned() > request.decision()) {
            return Steps.done();
          }
          var header =
              replica
                  .header()
                  .withProvisioning(request.thin(), request.pinned(), request.decision());
          return header.equals(replica.header()) ? Steps.done() : table.store(replica, header);
        });
  }

  private CompletableFuture<Done> forEach(List<Long> pids, Steps.Next<LocalReplica, Done> step) {
    return Steps.forAll(
            pids,
            pid -> {
              var replica = table.entry(pid);
              return replica.turns.take(() -> step.begin(replica));
            })
        .thenApply(_ -> Done.DONE);
  }

  private CompletableFuture<PrepareResult> prepare(Preparation wanted) {
    var replica = table.entry(wanted.pid());
    var prepared =
        replica.turns.take(() ->
            prepare(replica, wanted)
                .thenApply(_ -> new PrepareResult(replica.pid, null, replica.position)));
    return Steps.recover(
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
  private CompletableFuture<Done> prepare(LocalReplica replica, Preparation wanted)
      throws ClusterException {
    long generation = wanted.generation();
    if (replica.decision() == generation && replica.holds(generation)) {
      return Steps.done();
    } else if (replica.decision() >= generation) {
      throw replica.superseded(replica.decision());
    }
    var stored =
        wanted.base() == 0 && !replica.holds(0) ? make(replica, wanted) : fence(replica, wanted);
    return stored.thenApply(done -> {
      if (wanted.session() != Session.NONE) {
        replica.session =
            new WriteSession(sessions, replica, generation, wanted.session() == Session.REPLAY);
      }
      return done;
    });
  }

  /// Flushes twice: the generation must not reach the disk before its content.
  private CompletableFuture<Done> fence(LocalReplica replica, Preparation wanted)
      throws ClusterException {
    var _ = table.holding(replica.pid, wanted.base());
    replica.fence(replica.superseded(wanted.generation()));
    replica.baseline = null;
    return replica
        .flush()
        .thenCompose(_ -> table.store(replica, prepared(replica.header(), wanted)));
  }

  private CompletableFuture<Done> make(LocalReplica replica, Preparation wanted)
      throws ClusterException {
    if (wanted.generation() <= table.forgottenDecision()) {
      throw replica.superseded(table.forgottenDecision());
    }
    var header =
        prepared(ReplicaHeader.unfinished(wanted.thin(), wanted.pinned()), wanted)
            .withState(ReplicaState.COMPLETE);
    // First delete any remains of an attempt that crashed.
    return Steps.then(
        table.delete(replica, 0),
        _ ->
            wanted.origin() == 0
                ? mover.makeEmpty(replica, header)
                : mover.makeChild(replica, header, wanted.origin(), wanted.originGeneration()));
  }

  private static ReplicaHeader prepared(ReplicaHeader header, Preparation wanted) {
    return header
        .withLabel(wanted.label())
        .withGeneration(wanted.generation())
        .withDecision(wanted.generation(), ReplicaHeader.NO_ROUND);
  }
}
