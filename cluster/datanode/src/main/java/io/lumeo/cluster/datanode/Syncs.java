package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Sync;
import io.lumeo.cluster.protocol.DatanodeRequest.SyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SyncProgress;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.ReplicaState;
import java.util.concurrent.CompletableFuture;

/// Starts the resyncs that the masters request and reports their progress.
final class Syncs {
  private final SyncRound.Context context;
  private final ReplicaTable table;

  Syncs(SyncRound.Context context) {
    this.context = context;
    this.table = context.table();
  }

  CompletableFuture<SyncProgress> sync(Sync order) throws ClusterException {
    if (order.sources().isEmpty()) {
      throw new ClusterException(
          Code.INVALID, "the resync of extent %d needs at least one source".formatted(order.pid()));
    }
    var replica = table.entry(order.pid());
    return replica.turns.take(() -> admit(replica, order)).thenCompose(round -> round.ask(order));
  }

  private CompletableFuture<SyncRound> admit(LocalReplica replica, Sync order)
      throws ClusterException {
    long round = replica.isPresent() ? replica.header().round() : ReplicaHeader.NO_ROUND;
    boolean sameDecision = order.decision() == replica.decision();
    if (order.decision() < replica.decision() || (sameDecision && order.round() < round)) {
      throw replica.superseded(replica.decision());
    }
    if (sameDecision && order.round() == round && replica.isPresent()) {
      boolean mendAgain =
          order.mode() == SyncMode.RECONCILE && replica.header().state() == ReplicaState.DAMAGED;
      if (replica.sync != null && !(mendAgain && replica.sync.hasToldItsEnd())) {
        return completedFuture(replica.sync);
      } else if (order.mode() != SyncMode.RECONCILE && replica.holds(0)) {
        // It ended before a restart. The replica may be current by now, and must stay complete.
        return completedFuture(SyncRound.finished(context, replica, order));
      }
    }
    return storeOrder(replica, order)
        .thenApply(_ -> {
          var begun = new SyncRound(context, replica, order);
          replica.sync = begun;
          begun.start();
          return begun;
        });
  }

  /// Durably marks the replica incomplete before any of its data changes.
  private CompletableFuture<Done> storeOrder(LocalReplica replica, Sync order)
      throws ClusterException {
    if (order.mode() == SyncMode.RECONCILE) {
      var _ = table.holding(replica.pid, order.generation());
    } else if (!replica.isPresent()) {
      return make(replica, order);
    }
    if (replica.session != null || replica.header().state() == ReplicaState.DAMAGED) {
      replica.baseline = null;
    }
    replica.fence(replica.superseded(order.decision()));
    var header = replica.header().withDecision(order.decision(), order.round());
    if (order.mode() != SyncMode.RECONCILE) {
      header = header.withState(ReplicaState.SYNCING);
    }
    return header.equals(replica.header()) ? Steps.done() : table.store(replica, header);
  }

  /// A parent only saves copying, so it is optional and may have any generation.
  private CompletableFuture<Done> make(LocalReplica replica, Sync order) throws ClusterException {
    var header =
        ReplicaHeader.unfinished(order.thin(), order.pinned())
            .withDecision(order.decision(), order.round());
    var parent = table.find(order.origin());
    return parent != null && parent.holds(0)
        ? context.mover().makeChild(replica, header, parent.pid, 0)
        : context.mover().makeEmpty(replica, header);
  }
}
