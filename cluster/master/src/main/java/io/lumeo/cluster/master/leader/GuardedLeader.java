package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.master.lease.Gateways;
import io.lumeo.cluster.master.membership.DuplicateDetector;
import io.lumeo.cluster.master.membership.Enrollments;
import io.lumeo.cluster.master.membership.Membership;
import io.lumeo.cluster.master.restore.RollbackDetector;
import io.lumeo.cluster.metadata.HistoryMarkers;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A leader role that starts the [Leader] only once the state is known to be current. Until then,
/// and permanently after a rollback, it stays in safe mode and serves only the requests needed to
/// diagnose and resolve the problem.
public final class GuardedLeader implements Office {
  private final Term term;
  private final Master.Settings settings;
  private final HistoryMarkers markers;
  private final RollbackDetector rollbacks;
  private final DuplicateDetector duplicates;
  private final Gateways gateways;
  private final Membership membership;
  private final Map<String, Long> heartbeatNanos = new HashMap<>();
  private @Nullable Leader leader;

  /// @param confirmed whether this process already knows that its state is current
  public GuardedLeader(Term term, Master.Settings settings, boolean confirmed) {
    this.term = term;
    this.settings = settings;
    markers = new HistoryMarkers(term.state());
    duplicates = new DuplicateDetector(term);
    gateways = new Gateways(term);
    membership = new Membership(term, gateways);
    rollbacks = new RollbackDetector(term, confirmed, this::serve);
    if (confirmed && markers.witness().isEmpty()) {
      serve();
    }
  }

  @Override
  public Term term() {
    return term;
  }

  @Override
  public double heartbeatFailureRatio() {
    return leader == null ? 0 : leader.heartbeatFailureRatio();
  }

  @Override
  public CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    CompletableFuture<?> ready =
        request instanceof MasterRequest.Heartbeat beat
            ? duplicates.check(beat.status())
            : term.until(
                () -> isServing() || markers.witness().isPresent(), term.timings().heartbeat());
    return ready.thenCompose(_ ->
        (leader == null ? restricted(request) : leader.handle(from, request))
            .thenApply(Record.class::cast));
  }

  public boolean isServing() {
    return leader != null;
  }

  private void serve() {
    leader = new Leader(term, settings, gateways, membership, rollbacks, duplicates);
    term.wake();
  }

  /// Backups are rejected too, because a new backup of stale state would hide a better one. Clients
  /// retry after `NOT_LEADER`, as they do during an election.
  private CompletableFuture<? extends Record> restricted(Request<?> request) {
    return switch (request) {
      case MasterRequest.Heartbeat beat -> heartbeat(beat.status());
      case AdminRequest.Status _ ->
          term.confirm()
              .thenApply(_ ->
                  new StatusReport(settings, term.state(), term.log().status())
                      .halted(reason(), this::isUp));
      case AdminRequest.ListVolumes list ->
          term.confirm().thenApply(_ -> Administration.volumes(term.state(), list, true));
      case AdminRequest.ListEnrolled(var known) ->
          completedFuture(new Enrollments(term).list(known));
      case AdminRequest.Revoke(var peer) -> new Enrollments(term).revoke(peer);
      case AdminRequest.AddToken token -> Administration.addToken(term, token);
      case AdminRequest.AddMaster(var member) -> membership.addMaster(member);
      case AdminRequest.RemoveMaster(var node) -> membership.removeMaster(node);
      case AdminRequest.SetMode(var node, var mode)
          when mode == NodeMode.DECOMMISSIONING && markers.witness().isEmpty() ->
          membership
              .setMode(node, mode)
              .thenApply(done -> {
                rollbacks.excuse(node);
                return done;
              });
      default ->
          ClusterException.failure(
              markers.witness().isPresent() ? Code.FAILED : Code.NOT_LEADER, reason().message());
    };
  }

  private CompletableFuture<MasterRequest.Members> heartbeat(DatanodeStatus status) {
    heartbeatNanos.put(status.node(), term.nanos());
    if (term.state().isAdmitted(status.node())) {
      term.background(rollbacks.check(status));
    }
    return completedFuture(
        new MasterRequest.Members(
            term.log().status().members().stream().map(ReplicatedLog.Member::address).toList()));
  }

  private boolean isUp(String datanode) {
    var heard = heartbeatNanos.get(datanode);
    return heard != null && !term.hasPassed(term.timings().suspect(), heard);
  }

  private Problem reason() {
    return markers
        .witness()
        .map(ClusterProblems::rollbackDetected)
        .orElseGet(
            () -> ClusterProblems.historyUnconfirmed(String.join(", ", rollbacks.awaited())));
  }
}
