package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.membership.DuplicateDatanodeDetector;
import io.lumeo.cluster.master.membership.GatewayRegistry;
import io.lumeo.cluster.master.membership.MembershipManager;
import io.lumeo.cluster.master.restore.MasterMetadataRollbackDetector;
import io.lumeo.cluster.master.term.LeaderRole;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.master.term.ProtocolActivator;
import io.lumeo.cluster.metadata.RollbackMarkerStore;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Problem;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A leader role that starts the [ClusterActiveLeader] only once the state is known to be current.
/// Until then, and permanently after a rollback, it stays in safe mode and serves only the requests
/// needed to diagnose and resolve the problem.
public final class SafeModeLeaderRole implements LeaderRole {
  private final LeaderTermContext term;
  private final TrustServices trust;
  private final MasterSettings settings;
  private final RollbackMarkerStore markers;
  private final MasterMetadataRollbackDetector rollbackDetector;
  private final DuplicateDatanodeDetector duplicateDetector;
  private final GatewayRegistry gatewayRegistry;
  private final MembershipManager membership;
  private final ProtocolActivator activator;
  private final Map<String, Long> heartbeatNanos = new HashMap<>();
  private @Nullable ClusterActiveLeader leader;

  /// @param confirmed whether this process already knows that its state is current
  public SafeModeLeaderRole(
      LeaderTermContext term, TrustServices trust, MasterSettings settings, boolean confirmed) {
    this.term = term;
    this.trust = trust;
    this.settings = settings;
    activator = new ProtocolActivator(term);
    if (term.state().lastCommandIndex() == 0) {
      activator.activateIfNeeded(); // after any other command, the cluster is no longer new
    }
    markers = new RollbackMarkerStore(term.state());
    duplicateDetector = new DuplicateDatanodeDetector(term);
    gatewayRegistry = new GatewayRegistry(term);
    membership = new MembershipManager(term, gatewayRegistry);
    rollbackDetector = new MasterMetadataRollbackDetector(term, confirmed, this::startServing);
    if (confirmed && markers.witness().isEmpty()) {
      startServing();
    }
  }

  @Override
  public double heartbeatFailureRatio() {
    return leader == null ? 0 : leader.heartbeatFailureRatio();
  }

  @Override
  public List<VolumeInfo> volumesInPerformanceTier() {
    return leader == null ? List.of() : leader.volumesInPerformanceTier();
  }

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    if (isServing()) {
      activator.activateIfNeeded();
    }
    CompletableFuture<?> ready =
        request instanceof MasterRequest.Heartbeat beat
            ? duplicateDetector.check(beat.status())
            : term.awaitCondition(
                () -> isServing() || markers.witness().isPresent(), term.timings().heartbeat());
    return ready.thenCompose(_ ->
        (leader == null ? handleInSafeMode(request) : leader.handle(from, request))
            .thenApply(this::withDateProblems));
  }

  private Record withDateProblems(Record reply) {
    return reply instanceof ClusterStatus status
        ? status
            .withAddedProblems(trust.certificates().problems())
            .withAddedProblems(trust.clock().problem().stream().toList())
        : reply;
  }

  public boolean isServing() {
    return leader != null;
  }

  private void startServing() {
    activator.start();
    leader =
        new ClusterActiveLeader(
            term,
            trust,
            settings,
            gatewayRegistry,
            membership,
            rollbackDetector,
            duplicateDetector);
    term.signalWaiters();
  }

  /// Backups are rejected too, because a new backup of stale state would hide a better one. Clients
  /// retry after `NOT_LEADER`, as they do during an election.
  private CompletableFuture<? extends Record> handleInSafeMode(ClusterRequest<?> request) {
    return switch (request) {
      case MasterRequest.Heartbeat beat -> heartbeat(beat.status());
      case ClusterAdminRequest.GetStatus _ ->
          term.confirmLeadership()
              .thenApply(_ ->
                  new ClusterStatusBuilder(settings, term.state(), term.log().status())
                      .buildHalted(haltReason(), this::isUp));
      case ClusterAdminRequest.ListVolumes list ->
          term.confirmLeadership()
              .thenApply(_ -> AdminRequestHandler.volumes(term.state(), list, true));
      case ClusterAdminRequest.ListEnrolledPeers(var known) ->
          completedFuture(trust.enrollment().list(known));
      case ClusterAdminRequest.Revoke(var peer) -> trust.enrollment().revoke(peer);
      case ClusterAdminRequest.CertificateRequest<?> it -> trust.certificates().handle(it);
      case ClusterAdminRequest.GetTime _ -> completedFuture(trust.clock().now());
      case ClusterAdminRequest.AcceptClock(var wall) -> trust.clock().accept(wall);
      case ClusterAdminRequest.AddToken token -> trust.enrollment().addToken(token);
      case ClusterAdminRequest.AddMaster(var member) -> membership.addMaster(member);
      case ClusterAdminRequest.RemoveMaster(var node) -> membership.removeMaster(node);
      case ClusterAdminRequest.SetMode(var node, var mode)
          when mode == NodeMode.DECOMMISSIONING && markers.witness().isEmpty() ->
          membership
              .setMode(node, mode)
              .thenApply(done -> {
                rollbackDetector.exclude(node);
                return done;
              });
      default ->
          ClusterException.failure(
              markers.witness().isPresent() ? Code.FAILED : Code.NOT_LEADER,
              haltReason().message());
    };
  }

  private CompletableFuture<MasterRequest.HeartbeatReply> heartbeat(DatanodeStatus status) {
    heartbeatNanos.put(status.node(), term.nanos());
    if (term.state().isAdmitted(status.node())) {
      term.runInBackground(rollbackDetector.check(status));
    }
    return completedFuture(
        new MasterRequest.HeartbeatReply(
            term.log().status().members().stream()
                .map(ReplicatedLog.RaftMember::address)
                .toList()));
  }

  private boolean isUp(String datanode) {
    var lastHeartbeatNanos = heartbeatNanos.get(datanode);
    return lastHeartbeatNanos != null
        && !term.hasElapsed(term.timings().suspect(), lastHeartbeatNanos);
  }

  private Problem haltReason() {
    return markers
        .witness()
        .map(ClusterProblemFactory::rollbackDetected)
        .orElseGet(() ->
            ClusterProblemFactory.historyUnconfirmed(
                String.join(", ", rollbackDetector.pendingDatanodes())));
  }
}
