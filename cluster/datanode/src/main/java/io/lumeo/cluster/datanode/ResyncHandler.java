package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.Resync;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncProgress;
import io.lumeo.cluster.protocol.ReplicaState;
import java.util.concurrent.CompletableFuture;

/// Starts the resyncs that the masters request and reports their progress.
final class ResyncHandler {
  private final ResyncRound.Context context;
  private final ReplicaTable table;

  ResyncHandler(ResyncRound.Context context) {
    this.context = context;
    this.table = context.table();
  }

  CompletableFuture<ResyncProgress> resync(Resync command) throws ClusterException {
    if (command.sources().isEmpty()) {
      throw new ClusterException(
          Code.INVALID,
          "the resync of extent %d needs at least one source".formatted(command.pid()));
    }
    var replica = table.getOrCreate(command.pid());
    return replica
        .queue
        .submit(() -> admit(replica, command))
        .thenCompose(round -> round.poll(command));
  }

  private CompletableFuture<ResyncRound> admit(LocalReplica replica, Resync command)
      throws ClusterException {
    long round = replica.isPresent() ? replica.header().round() : ReplicaHeader.NO_ROUND;
    boolean sameCommand = command.commandIndex() == replica.commandIndex();
    if (command.commandIndex() < replica.commandIndex()
        || (sameCommand && command.round() < round)) {
      throw replica.supersededError(replica.commandIndex());
    }
    if (sameCommand && command.round() == round && replica.isPresent()) {
      boolean repairAgain =
          command.mode() == ResyncMode.RECONCILE
              && replica.header().state() == ReplicaState.DAMAGED;
      if (replica.resync != null && !(repairAgain && replica.resync.isCompletionReported())) {
        return completedFuture(replica.resync);
      } else if (command.mode() != ResyncMode.RECONCILE && replica.holds(0)) {
        // It ended before a restart. The replica may be current by now, and must stay complete.
        return completedFuture(ResyncRound.finished(context, replica, command));
      }
    }
    return persistCommand(replica, command)
        .thenApply(_ -> {
          var begun = new ResyncRound(context, replica, command);
          replica.resync = begun;
          begun.start();
          return begun;
        });
  }

  /// Durably marks the replica incomplete before any of its data changes.
  private CompletableFuture<Ack> persistCommand(LocalReplica replica, Resync command)
      throws ClusterException {
    if (command.mode() == ResyncMode.RECONCILE) {
      var _ = table.requireComplete(replica.pid, command.generation());
    } else if (!replica.isPresent()) {
      return create(replica, command);
    }
    if (replica.session != null || replica.header().state() == ReplicaState.DAMAGED) {
      replica.baseline = null;
    }
    replica.fence(replica.supersededError(command.commandIndex()));
    var header = replica.header().withCommandIndex(command.commandIndex(), command.round());
    if (command.mode() != ResyncMode.RECONCILE) {
      header = header.withState(ReplicaState.SYNCING);
    }
    return header.equals(replica.header())
        ? ClusterFutures.done()
        : table.storeHeader(replica, header);
  }

  /// A parent only saves copying, so it is optional and may have any generation.
  private CompletableFuture<Ack> create(LocalReplica replica, Resync command)
      throws ClusterException {
    var header =
        ReplicaHeader.unfinished(command.thin(), command.pinned())
            .withCommandIndex(command.commandIndex(), command.round());
    var parent = table.find(command.origin());
    return parent != null && parent.holds(0)
        ? context.mover().createChild(replica, header, parent.pid, 0)
        : context.mover().createEmpty(replica, header);
  }
}
