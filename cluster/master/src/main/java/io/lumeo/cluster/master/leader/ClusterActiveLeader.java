package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.files.FileRequestHandler;
import io.lumeo.cluster.master.lease.ExtentOpenBarrier;
import io.lumeo.cluster.master.lease.ExtentOpener;
import io.lumeo.cluster.master.lease.ExtentQuiesceCoordinator;
import io.lumeo.cluster.master.lease.ExtentRecoveryManager;
import io.lumeo.cluster.master.lease.LeaseManager;
import io.lumeo.cluster.master.lease.VolumeChangeCoordinator;
import io.lumeo.cluster.master.membership.DuplicateDatanodeDetector;
import io.lumeo.cluster.master.membership.EvictionTracker;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.membership.GatewayRegistry;
import io.lumeo.cluster.master.membership.LargePacketProber;
import io.lumeo.cluster.master.membership.MaintenanceModeMonitor;
import io.lumeo.cluster.master.membership.MembershipManager;
import io.lumeo.cluster.master.membership.SaturationTracker;
import io.lumeo.cluster.master.repair.ErasureCodingScheduler;
import io.lumeo.cluster.master.repair.OutOfSpaceHandler;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.RepairScheduler;
import io.lumeo.cluster.master.repair.ReplicaMover;
import io.lumeo.cluster.master.repair.ReplicaRepairer;
import io.lumeo.cluster.master.repair.ReplicaReportManager;
import io.lumeo.cluster.master.repair.SpaceScanScheduler;
import io.lumeo.cluster.master.repair.VolumeSalvageService;
import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.restore.BackupRequestHandler;
import io.lumeo.cluster.master.restore.MasterMetadataRollbackDetector;
import io.lumeo.cluster.master.restore.OrphanExtentTracker;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The serving leader for one [LeaderTermContext]. It creates the leader's components and routes
/// each request to one of them.
final class ClusterActiveLeader {
  private final LeaderTermContext term;
  private final FailureDetector detector;
  private final MasterMetadataRollbackDetector rollbackDetector;
  private final ReplicaReportManager reportManager;
  private final GatewayRegistry gatewayRegistry;
  private final SaturationTracker saturation;
  private final LeaseManager leaseManager;
  private final ExtentOpener extentOpener;
  private final ExtentRecoveryManager recovery;
  private final OutOfSpaceHandler outOfSpaceHandler;
  private final OrphanExtentTracker orphanTracker;
  private final AdminRequestHandler adminHandler;
  private final FileRequestHandler files;

  ClusterActiveLeader(
      LeaderTermContext term,
      TrustServices trust,
      MasterSettings settings,
      GatewayRegistry gatewayRegistry,
      MembershipManager membership,
      MasterMetadataRollbackDetector rollbackDetector,
      DuplicateDatanodeDetector duplicateDetector) {
    this.term = term;
    term.schedulePeriodic(term.timings().scan(), trust.clock()::refresh);
    detector = new FailureDetector(term);
    this.gatewayRegistry = gatewayRegistry;
    this.rollbackDetector = rollbackDetector;
    gatewayRegistry.startRecording();
    leaseManager = new LeaseManager(term, gatewayRegistry);
    var openBarrier = new ExtentOpenBarrier(term);
    var fencer = new ReplicaFencer(term, detector);
    var resyncCoordinator = new ResyncCoordinator(term);
    saturation = new SaturationTracker(term);
    var evictions = new EvictionTracker(term, detector);
    extentOpener = new ExtentOpener(term, openBarrier, fencer, evictions::onEvicted);
    var drainCoordinator =
        new ExtentQuiesceCoordinator(term, openBarrier, leaseManager, extentOpener);
    recovery =
        new ExtentRecoveryManager(
            term, fencer, resyncCoordinator, openBarrier, extentOpener.blockedWrites());
    var repairer = new ReplicaRepairer(term, detector, drainCoordinator, resyncCoordinator);
    reportManager = new ReplicaReportManager(term, repairer);
    var mover = new ReplicaMover(term, detector, drainCoordinator, resyncCoordinator, repairer);
    outOfSpaceHandler = new OutOfSpaceHandler(term, detector, drainCoordinator, mover);
    var repair = new RepairScheduler(term, detector, mover, extentOpener.blockedWrites()::extents);
    var scanScheduler = new SpaceScanScheduler(term, reportManager);
    var rebalancer = new Rebalancer(term, mover, repair, reportManager, scanScheduler);
    var erasureCoding = new ErasureCodingScheduler(term, trust.clock());
    files = new FileRequestHandler(term, trust.clock(), erasureCoding, repairer);

    orphanTracker = new OrphanExtentTracker(term);
    var backupHandler = new BackupRequestHandler(term, drainCoordinator, orphanTracker);
    var sources =
        new ClusterStatusBuilder.LeaderComponents(
            gatewayRegistry,
            detector,
            new LargePacketProber(term, detector, gatewayRegistry::list),
            evictions,
            saturation,
            recovery,
            extentOpener.blockedWrites(),
            repairer,
            mover,
            repair,
            rebalancer,
            erasureCoding,
            backupHandler,
            new MaintenanceModeMonitor(term),
            duplicateDetector);
    var changeCoordinator =
        new VolumeChangeCoordinator(term, trust.clock(), drainCoordinator, leaseManager);
    adminHandler =
        new AdminRequestHandler(
            term,
            trust,
            changeCoordinator,
            new VolumeSalvageService(term, detector, repairer, changeCoordinator),
            membership,
            scanScheduler,
            backupHandler,
            rebalancer,
            reportManager,
            () ->
                new ClusterStatusBuilder(settings, term.state(), term.log().status())
                    .buildCurrent(sources));
  }

  double heartbeatFailureRatio() {
    return detector.failureRatio();
  }

  List<VolumeInfo> volumesInPerformanceTier() {
    if (!reportManager.hasPerformanceTier()) {
      return List.of();
    }
    return reportManager.withTierShares(term.state().volumes(null, Integer.MAX_VALUE)).stream()
        .filter(volume -> volume.tier() != null && !volume.snapshot() && !volume.trashed())
        .toList();
  }

  CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    return switch (request) {
      case MasterRequest<?> nodeRequest -> handleNode(from, nodeRequest);
      case ClusterAdminRequest<?> adminRequest ->
          awaitUsage(adminRequest).thenCompose(_ -> adminHandler.handle(adminRequest));
      case ClusterFileRequest<?> fileRequest -> files.handle(fileRequest);
      case DatanodeRequest<?> _, GatewayRequest<?> _, JoinRequest _ ->
          ClusterException.failure(
              Code.INVALID,
              "this node is a master and does not handle %s requests; check the address"
                  .formatted(request.getClass().getSimpleName()));
    };
  }

  /// Lets a request see the deferred usage, unless it is one that nodes send periodically. The wait
  /// is limited, because queries must work while the log is stalled.
  private CompletableFuture<?> awaitUsage(ClusterAdminRequest<?> request) {
    if (request instanceof ClusterAdminRequest.ListEnrolledPeers
        || request instanceof ClusterAdminRequest.CertificateRequest) {
      return ClusterFutures.done();
    }
    var commit = reportManager.commitDeferred();
    return term.awaitCondition(commit::isDone, term.timings().heartbeat());
  }

  private CompletableFuture<? extends Record> handleNode(
      PeerIdentity from, MasterRequest<?> request) {
    return switch (request) {
      case MasterRequest.Heartbeat(var status, var stats) -> heartbeat(from, status, stats);
      case MasterRequest.RenewLeases renew -> renew(renew);
      case MasterRequest.AcquireLease acquire -> leaseManager.acquire(acquire);
      case MasterRequest.ReleaseLease(var lease) -> leaseManager.release(lease);
      case MasterRequest.ListSlots read -> leaseManager.readTable(read);
      case MasterRequest.OpenSlot open ->
          leaseManager.require(open.lease()).thenCompose(_ -> extentOpener.open(open));
      case MasterRequest.RelocateExtent relocate ->
          leaseManager
              .require(relocate.lease())
              .thenCompose(_ -> outOfSpaceHandler.relocate(relocate));
      case MasterRequest.CloseExtents close ->
          leaseManager.require(close.lease()).thenCompose(_ -> recovery.close(close));
    };
  }

  private CompletableFuture<MasterRequest.HeartbeatReply> heartbeat(
      PeerIdentity from, DatanodeStatus status, @Nullable DatanodeStats stats) {
    if (!from.id().equals(status.node())) {
      return ClusterException.failure(
          Code.DENIED,
          "datanode %s sent a heartbeat with the certificate of %s; correct its node_id"
              .formatted(status.node(), from.id()));
    }

    if (!term.state().isAdmitted(status.node())) {
      return orphanTracker
          .admit(status)
          .thenApply(_ -> new MasterRequest.HeartbeatReply(masters()));
    }
    detector.onHeartbeat(status, stats);
    // Check for a rollback first, because report processing deletes unknown replicas.
    term.runInBackground(
        rollbackDetector.check(status).thenRun(() -> reportManager.onHeartbeat(status)));
    return completedFuture(
        new MasterRequest.HeartbeatReply(masters(), term.state().reservedBytes(status.node())));
  }

  private CompletableFuture<MasterRequest.RenewLeasesReply> renew(
      MasterRequest.RenewLeases request) {
    gatewayRegistry.onHeartbeat(request.status());
    saturation.onReported(request.saturated());
    return leaseManager
        .renew(request.leases())
        .thenApply(renewed ->
            new MasterRequest.RenewLeasesReply(
                renewed, masters(), term.state().downNodes(), List.of(), detector.asyncWalNodes()));
  }

  private List<String> masters() {
    return term.log().status().members().stream().map(ReplicatedLog.RaftMember::address).toList();
  }
}
