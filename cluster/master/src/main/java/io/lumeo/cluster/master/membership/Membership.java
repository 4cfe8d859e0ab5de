package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Gateways;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Adds and removes nodes, with safety checks that keep the cluster available.
public final class Membership {
  private static final Logger LOG = System.getLogger(Membership.class.getName());

  private final Term term;
  private final Gateways gateways;
  private CompletableFuture<Done> reconfiguration = Futures.done();

  public Membership(Term term, Gateways gateways) {
    this.term = term;
    this.gateways = gateways;
  }

  public CompletableFuture<Done> setMode(String node, NodeMode mode) {
    return logged(term.commit(new Command.SetMode(node, mode)), "datanode " + node + " is " + mode);
  }

  public CompletableFuture<Done> removeNode(String node) {
    if (term.state().node(node).isEmpty() && gateways.forget(node)) {
      return Futures.done();
    }
    var runs = term.ask(node, new DatanodeRequest.Ping(null), term.timings().heartbeat());
    return Futures.recover(runs.thenApply(_ -> true), _ -> completedFuture(false))
        .thenCompose(running ->
            running
                ? ClusterException.failure(
                    Code.REFUSED,
                    ("datanode %s is still running and would rejoin; decommission it and"
                        + " stop it first")
                        .formatted(node))
                : logged(
                    term.commit(new Command.RemoveNode(node)), "datanode " + node + " was removed"));
  }

  public CompletableFuture<Done> addMaster(ReplicatedLog.Member added) {
    return inTurn(masters -> {
      if (masters.members().contains(added)) {
        return Futures.done();
      }
      for (var member : masters.members()) {
        if (member.node().equals(added.node()) || member.address().equals(added.address())) {
          return ClusterException.failure(
              Code.ALREADY_EXISTS,
              ("master %s already exists at %s; choose another name and address, or remove"
                  + " it first")
                  .formatted(member.node(), member.address()));
        }
      }
      var members = new ArrayList<>(masters.members());
      members.add(added);
      return reconfigure(members, "master " + added.node() + " was added");
    });
  }

  /// Removes a master. Succeeds for a non-member, because a leader that removes itself cannot
  /// reply.
  public CompletableFuture<Done> removeMaster(String node) {
    return inTurn(masters -> {
      var members = masters.members().stream().filter(it -> !it.node().equals(node)).toList();
      var away = masters.silent().stream().filter(other -> !other.equals(node)).toList();
      if (members.size() == masters.members().size()) {
        return Futures.done();
      }
      if (members.isEmpty()) {
        return ClusterException.failure(
            Code.REFUSED, node + " is the only master; add another first");
      }
      if (!away.isEmpty() && !masters.silent().contains(node)) {
        return ClusterException.failure(
            Code.REFUSED,
            "cannot remove master %s while %s is unreachable; start or remove that master first"
                .formatted(node, String.join(" and ", away)));
      }
      return reconfigure(members, "master " + node + " was removed");
    });
  }

  /// Serializes membership changes, so that each sees the result of the previous one.
  private CompletableFuture<Done> inTurn(
      Function<ReplicatedLog.Status, CompletableFuture<Done>> change) {
    reconfiguration =
        Futures.recover(reconfiguration, _ -> Futures.done())
            .thenCompose(_ -> term.confirm())
            .thenCompose(_ -> change.apply(term.log().status()));
    return reconfiguration;
  }

  private CompletableFuture<Done> reconfigure(List<ReplicatedLog.Member> members, String what) {
    return logged(term.during(term.log().reconfigure(members)), what);
  }

  private static CompletableFuture<Done> logged(CompletableFuture<Done> change, String what) {
    return change.thenApply(done -> {
      LOG.log(Level.INFO, what);
      return done;
    });
  }
}
