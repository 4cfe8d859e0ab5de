package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Manages one [Inventory] for each datanode that sends heartbeats.
public final class Inventories {
  private final Term term;
  private final Mending mending;
  private final Map<String, Inventory> inventories = new TreeMap<>();

  public Inventories(Term term, Mending mending) {
    this.term = term;
    this.mending = mending;
  }

  public void heartbeat(DatanodeStatus status) {
    of(status).heartbeat(status);
  }

  /// Fetches reports from all datanodes that are up. If one does not respond, its last report is
  /// kept.
  public CompletableFuture<Done> refresh() {
    var up = new TreeMap<String, Inventory>();
    for (var node : term.state().nodes()) {
      if (node.up()) {
        up.put(node.id(), of(node.status()));
      }
    }
    return Futures.failures(up.keySet(), node -> Objects.requireNonNull(up.get(node)).refresh())
        .thenApply(_ -> Done.DONE);
  }

  private Inventory of(DatanodeStatus status) {
    return inventories.computeIfAbsent(status.node(), _ -> new Inventory(term, mending, status));
  }
}
