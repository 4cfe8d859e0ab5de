package io.lumeo.cluster.master.term;

import io.lumeo.cluster.metadata.ClusterMetadataCommand.ActivateProtocol;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.util.concurrent.CompletableFuture;

/// Proposes [ActivateProtocol] in a new cluster, and in one whose data is older than protocol 1.3.
/// Confined to the event loop.
public final class ProtocolActivator {
  private final LeaderTermContext term;
  private CompletableFuture<Ack> proposal = ClusterFutures.done();

  public ProtocolActivator(LeaderTermContext term) {
    this.term = term;
  }

  /// Checks now, and periodically until the term ends.
  public void start() {
    activateIfNeeded();
    term.schedulePeriodic(term.timings().heartbeat(), this::activateIfNeeded);
  }

  /// Proposes the activation if it is due. It precedes all commands that are proposed afterwards.
  public void activateIfNeeded() {
    if (!term.state().files().isProtocolActivated() && proposal.isDone()) {
      proposal = term.commit(new ActivateProtocol());
      term.runInBackground(proposal);
    }
  }
}
