package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.problem.RemedyAction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Adds and removes nodes, with safety checks that keep the cluster available.
public final class MembershipManager {
  private static final Logger LOG = System.getLogger(MembershipManager.class.getName());

  private final LeaderTermContext term;
  private final GatewayRegistry gatewayRegistry;
  private CompletableFuture<Ack> reconfiguration = ClusterFutures.done();

  public MembershipManager(LeaderTermContext term, GatewayRegistry gatewayRegistry) {
    this.term = term;
    this.gatewayRegistry = gatewayRegistry;
  }

  /// Refuses a mode that would block writes, or a decommission that could not finish.
  public CompletableFuture<Ack> setModeIfSafe(String node, NodeMode mode) {
    var refusal = term.state().modeRefusal(node, mode);
    return refusal.isPresent()
        ? ClusterException.failure(Code.REFUSED, refusal.get())
        : setMode(node, mode);
  }

  public CompletableFuture<Ack> setMode(String node, NodeMode mode) {
    return logOnSuccess(
        term.commit(new ClusterMetadataCommand.SetMode(node, mode)),
        "datanode " + node + " is " + mode);
  }

  public CompletableFuture<Ack> removeNode(String node) {
    if (term.state().node(node).isEmpty()) {
      boolean wasHeard = gatewayRegistry.remove(node);
      if (term.state().gateways().containsKey(node)) {
        return logOnSuccess(
            term.commit(new ClusterMetadataCommand.RemoveNode(node)),
            "gateway " + node + " was removed");
      } else if (wasHeard) {
        return ClusterFutures.done();
      }
    }
    var ping = term.callDatanode(node, new DatanodeRequest.Ping(null), term.timings().heartbeat());
    return ClusterFutures.recover(ping.thenApply(_ -> true), _ -> completedFuture(false))
        .thenCompose(running ->
            running
                ? ClusterException.failure(
                    Code.REFUSED,
                    ("datanode %s is still running and would rejoin; decommission it and"
                            + " stop it first")
                        .formatted(node))
                : logOnSuccess(
                    term.commit(new ClusterMetadataCommand.RemoveNode(node)),
                    "datanode " + node + " was removed"));
  }

  public CompletableFuture<Ack> addMaster(ReplicatedLog.RaftMember added) {
    return runSerially(masters -> {
      if (masters.members().contains(added)) {
        return ClusterFutures.done();
      }
      for (var member : masters.members()) {
        if (member.node().equals(added.node()) || member.address().equals(added.address())) {
          return ClusterException.failure(
              Code.ALREADY_EXISTS,
              ("master %s already exists at %s; choose another name and address, remove"
                      + " the existing master first, or change its address with %s")
                  .formatted(
                      member.node(), member.address(), RemedyAction.MOVE_MASTERS.of().command()));
        }
      }
      var members = new ArrayList<>(masters.members());
      members.add(added);
      return reconfigure(members, "master " + added.node() + " was added");
    });
  }

  /// Removes a master. Succeeds for a non-member, because a leader that removes itself cannot
  /// reply.
  public CompletableFuture<Ack> removeMaster(String node) {
    return runSerially(masters -> {
      var members = masters.members().stream().filter(it -> !it.node().equals(node)).toList();
      var unreachable = masters.silent().stream().filter(other -> !other.equals(node)).toList();
      if (members.size() == masters.members().size()) {
        return ClusterFutures.done();
      }
      if (members.isEmpty()) {
        return ClusterException.failure(
            Code.REFUSED, node + " is the only master; add another master first");
      }
      if (!unreachable.isEmpty() && !masters.silent().contains(node)) {
        return ClusterException.failure(
            Code.REFUSED,
            "cannot remove master %s while %s is unreachable; start or remove that master first"
                .formatted(node, String.join(" and ", unreachable)));
      }
      return reconfigure(members, "master " + node + " was removed");
    });
  }

  /// Serializes membership changes, so that each sees the result of the previous one.
  private CompletableFuture<Ack> runSerially(
      Function<ReplicatedLog.RaftStatus, CompletableFuture<Ack>> change) {
    reconfiguration =
        ClusterFutures.recover(reconfiguration, _ -> ClusterFutures.done())
            .thenCompose(_ -> term.confirmLeadership())
            .thenCompose(_ -> change.apply(term.log().status()));
    return reconfiguration;
  }

  private CompletableFuture<Ack> reconfigure(
      List<ReplicatedLog.RaftMember> members, String message) {
    return logOnSuccess(term.bindToTerm(term.log().reconfigure(members)), message);
  }

  private static CompletableFuture<Ack> logOnSuccess(
      CompletableFuture<Ack> change, String message) {
    return change.thenApply(done -> {
      LOG.log(Level.INFO, message);
      return done;
    });
  }
}
