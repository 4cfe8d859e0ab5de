package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.lease.VolumeChangeCoordinator;
import io.lumeo.cluster.master.membership.MembershipManager;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.ReplicaReportManager;
import io.lumeo.cluster.master.repair.SpaceScanScheduler;
import io.lumeo.cluster.master.repair.VolumeSalvageService;
import io.lumeo.cluster.master.restore.BackupRequestHandler;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Handles administrative requests on the leader. Queries run after leadership is confirmed, so
/// they see the latest state.
public final class AdminRequestHandler {
  private static final int MAX_PAGE_SIZE = 10_000;

  private interface StateQuery<R> {
    R execute() throws ClusterException;
  }

  private final LeaderTermContext term;
  private final TrustServices trust;
  private final ClusterState state;
  private final VolumeChangeCoordinator changeCoordinator;
  private final VolumeSalvageService salvageService;
  private final MembershipManager membership;
  private final SpaceScanScheduler scanScheduler;
  private final BackupRequestHandler backupHandler;
  private final Rebalancer rebalancer;
  private final ReplicaReportManager reports;
  private final Supplier<ClusterStatus> status;

  AdminRequestHandler(
      LeaderTermContext term,
      TrustServices trust,
      VolumeChangeCoordinator changeCoordinator,
      VolumeSalvageService salvageService,
      MembershipManager membership,
      SpaceScanScheduler scanScheduler,
      BackupRequestHandler backupHandler,
      Rebalancer rebalancer,
      ReplicaReportManager reports,
      Supplier<ClusterStatus> status) {
    this.term = term;
    this.trust = trust;
    this.state = term.state();
    this.changeCoordinator = changeCoordinator;
    this.salvageService = salvageService;
    this.membership = membership;
    this.scanScheduler = scanScheduler;
    this.backupHandler = backupHandler;
    this.rebalancer = rebalancer;
    this.reports = reports;
    this.status = status;
  }

  CompletableFuture<? extends Record> handle(ClusterAdminRequest<?> request) {
    return switch (request) {
      case ClusterAdminRequest.Submit submit -> changeCoordinator.submit(submit);
      case ClusterAdminRequest.ListVolumes list ->
          read(() -> withTierShares(volumes(state, list, false)));
      case ClusterAdminRequest.GetVolumes(var uuids) -> read(() -> withTierShares(volumes(uuids)));
      case ClusterAdminRequest.ListExtents list -> read(() -> extents(list));
      case ClusterAdminRequest.ListUnreadableExtents(var volume) ->
          read(() -> salvageService.listUnreadable(volume));
      case ClusterAdminRequest.Salvage salvage -> salvageService.salvage(salvage);
      case ClusterAdminRequest.ListChunks list -> read(() -> chunks(list));
      case ClusterAdminRequest.GetChunk(var pid) -> read(() -> chunk(pid));
      case ClusterAdminRequest.ExplainSpace(var volume) -> tryOut(() -> state.explain(volume));
      case ClusterAdminRequest.PreviewChange(var change) -> tryOut(() -> state.preview(change));
      case ClusterAdminRequest.GetStatus _ -> read(status::get);
      case ClusterAdminRequest.ScanSpace _ -> scanScheduler.refreshAndScan();
      case ClusterAdminRequest.SetSpaceProfile(var replay) ->
          term.commit(
              new ClusterMetadataCommand.SetProfile(
                  replay ? SpaceAccountingProfile.REPLAY : SpaceAccountingProfile.STRICT));
      case ClusterAdminRequest.ScrubNode(var node, var action) -> scrub(node, action);
      case ClusterAdminRequest.SetMode(var node, var mode) -> membership.setModeIfSafe(node, mode);
      case ClusterAdminRequest.RemoveNode(var node) -> membership.removeNode(node);
      case ClusterAdminRequest.AddMaster(var member) -> membership.addMaster(member);
      case ClusterAdminRequest.RemoveMaster(var node) -> membership.removeMaster(node);
      case ClusterAdminRequest.Rebalance(var running) -> rebalancer.setRunning(running);
      case ClusterAdminRequest.LimitRepair(var bytesPerSecond) ->
          rebalancer.setLimit(bytesPerSecond);
      case ClusterAdminRequest.Revoke(var peer) -> trust.enrollment().revoke(peer);
      case ClusterAdminRequest.GetLeader _ -> CompletableFuture.completedFuture(leader(term.log()));
      case ClusterAdminRequest.GetMasterHealth _ ->
          ClusterException.failure(
              ClusterException.Code.REFUSED, "this master does not monitor its disk");
      case ClusterAdminRequest.ListEnrolledPeers(var known) ->
          completedFuture(trust.enrollment().list(known));
      case ClusterAdminRequest.CertificateRequest<?> it -> trust.certificates().handle(it);
      case ClusterAdminRequest.GetTime _ -> completedFuture(trust.clock().now());
      case ClusterAdminRequest.AcceptClock(var wall) -> trust.clock().accept(wall);
      case ClusterAdminRequest.AddToken token -> trust.enrollment().addToken(token);
      case ClusterAdminRequest.BackupRequest<?> backupRequest ->
          backupHandler.handle(backupRequest);
    };
  }

  public static ClusterAdminRequest.VolumePage volumes(
      ClusterState state, ClusterAdminRequest.ListVolumes list, boolean stale) {
    return new ClusterAdminRequest.VolumePage(
        state.volumes(list.after(), Math.clamp(list.limit(), 0, MAX_PAGE_SIZE)),
        state.volumeChangeCount(),
        stale);
  }

  private ClusterAdminRequest.VolumePage volumes(List<String> uuids) {
    var found = uuids.stream().flatMap(uuid -> state.volumeInfo(uuid).stream()).toList();
    return new ClusterAdminRequest.VolumePage(found, state.volumeChangeCount(), false);
  }

  private ClusterAdminRequest.VolumePage withTierShares(ClusterAdminRequest.VolumePage page) {
    return new ClusterAdminRequest.VolumePage(
        reports.withTierShares(page.volumes()), page.sequence(), page.stale());
  }

  private ClusterAdminRequest.ExtentPage extents(ClusterAdminRequest.ListExtents list)
      throws ClusterException {
    var volume =
        state
            .volume(list.volume())
            .orElseThrow(() ->
                new ClusterException(
                    Code.NOT_FOUND, "volume " + list.volume() + " does not exist"));
    return new ClusterAdminRequest.ExtentPage(
        state.extentInfos(volume.uuid(), list.first(), Math.clamp(list.limit(), 0, MAX_PAGE_SIZE)));
  }

  private ClusterAdminRequest.ChunkPage chunks(ClusterAdminRequest.ListChunks list)
      throws ClusterException {
    if (state.node(list.node()).isEmpty()) {
      throw new ClusterException(Code.NOT_FOUND, "datanode " + list.node() + " does not exist");
    }
    var extents =
        state.extentsOn(list.node(), list.afterPid(), Math.clamp(list.limit(), 0, MAX_PAGE_SIZE));
    return new ClusterAdminRequest.ChunkPage(
        extents.stream().map(AdminRequestHandler::chunk).toList());
  }

  private ClusterAdminRequest.ChunkInfo chunk(long pid) throws ClusterException {
    return chunk(
        state
            .extent(pid)
            .orElseThrow(
                () -> new ClusterException(Code.NOT_FOUND, "extent " + pid + " does not exist")));
  }

  private static ClusterAdminRequest.ChunkInfo chunk(ExtentMetadata extent) {
    return new ClusterAdminRequest.ChunkInfo(
        extent.pid(), extent.generation(), extent.replicas(), extent.located(), extent.current());
  }

  /// Translates `UNREACHABLE`, which would make the client try the other masters.
  private CompletableFuture<DatanodeRequest.ScrubProgress> scrub(
      String node, DatanodeRequest.ScrubAction action) {
    return ClusterFutures.recover(
        term.callDatanode(node, new DatanodeRequest.Scrub(action), term.timings().replica()),
        failure ->
            failure.code() == Code.UNREACHABLE
                ? ClusterException.failure(
                    Code.REFUSED, "datanode " + node + " is not responding; start it")
                : failedFuture(failure));
  }

  private <R> CompletableFuture<R> read(StateQuery<R> query) {
    return term.confirmLeadership()
        .thenCompose(_ -> {
          try {
            return completedFuture(query.execute());
          } catch (ClusterException refusal) {
            return failedFuture(refusal);
          }
        });
  }

  /// Answers a [ClusterAdminRequest.GetLeader] on any master.
  public static ClusterAdminRequest.LeaderReply leader(ReplicatedLog log) {
    var status = log.status();
    return new ClusterAdminRequest.LeaderReply(status.self(), status.leader());
  }

  /// These queries change the tables and undo that, which an image in progress must not see.
  private <R> CompletableFuture<R> tryOut(LoopCaller.Task<R, ClusterException> query) {
    return term.confirmLeadership()
        .thenCompose(_ -> state.awaitImageWritten())
        .thenCompose(_ -> {
          try {
            return CompletableFuture.completedFuture(query.run());
          } catch (ClusterException refusal) {
            return CompletableFuture.failedFuture(refusal);
          }
        });
  }
}
