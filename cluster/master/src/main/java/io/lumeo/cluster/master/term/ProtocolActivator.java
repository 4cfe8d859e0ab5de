package io.lumeo.cluster.master.term;

import io.lumeo.cluster.metadata.ClusterMetadataCommand.ActivateProtocol;
import io.lumeo.cluster.protocol.Ack;
import java.util.concurrent.CompletableFuture;

/// Proposes [ActivateProtocol] as soon as every master supports it. Confined to the event loop.
public final class ProtocolActivator {
  private final LeaderTermContext term;
  private CompletableFuture<Ack> proposal = ClusterFutures.done();

  public ProtocolActivator(LeaderTermContext term) {
    this.term = term;
  }

  /// Checks the masters' versions now, and periodically until the term ends.
  public void start() {
    activateIfSupported();
    term.schedulePeriodic(term.timings().heartbeat(), this::activateIfSupported);
  }

  /// Proposes the activation if it is due. It precedes all commands that are proposed afterwards.
  public void activateIfSupported() {
    if (!term.state().files().isProtocolActivated()
        && proposal.isDone()
        && !term.minMasterVersion().isBefore(ActivateProtocol.VERSION)) {
      proposal = term.commit(new ActivateProtocol());
      term.runInBackground(proposal);
    }
  }
}
