package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.membership.EnrollmentService;
import io.lumeo.cluster.master.membership.MembershipManager;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.VolumeSalvageService;
import io.lumeo.cluster.master.restore.BackupRequestHandler;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.MetadataCommand;
import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Handles administrative requests on the leader. Queries run after leadership is confirmed, so
/// they see the latest state.
public final class AdminRequestHandler {
  private static final int MAX_PAGE_SIZE = 10_000;
  private static final int MAX_TOKEN_DAYS = 3650;

  private interface StateQuery<R> {
    R execute() throws ClusterException;
  }

  private final LeaderTerm term;
  private final ClusterState state;
  private final VolumeChangeCoordinator changeCoordinator;
  private final VolumeSalvageService salvageService;
  private final MembershipManager membership;
  private final SpaceScanScheduler scanScheduler;
  private final BackupRequestHandler backupHandler;
  private final Rebalancer rebalancer;
  private final Supplier<ClusterStatus> status;

  AdminRequestHandler(
      LeaderTerm term,
      VolumeChangeCoordinator changeCoordinator,
      VolumeSalvageService salvageService,
      MembershipManager membership,
      SpaceScanScheduler scanScheduler,
      BackupRequestHandler backupHandler,
      Rebalancer rebalancer,
      Supplier<ClusterStatus> status) {
    this.term = term;
    this.state = term.state();
    this.changeCoordinator = changeCoordinator;
    this.salvageService = salvageService;
    this.membership = membership;
    this.scanScheduler = scanScheduler;
    this.backupHandler = backupHandler;
    this.rebalancer = rebalancer;
    this.status = status;
  }

  CompletableFuture<? extends Record> handle(AdminRequest<?> request) {
    return switch (request) {
      case AdminRequest.Submit submit -> changeCoordinator.submit(submit);
      case AdminRequest.ListVolumes list -> read(() -> volumes(state, list, false));
      case AdminRequest.GetVolumes(var uuids) -> read(() -> volumes(uuids));
      case AdminRequest.ListExtents list -> read(() -> extents(list));
      case AdminRequest.ListUnreadableExtents(var volume) ->
          read(() -> salvageService.listUnreadable(volume));
      case AdminRequest.Salvage salvage -> salvageService.salvage(salvage);
      case AdminRequest.ListChunks list -> read(() -> chunks(list));
      case AdminRequest.GetChunk(var pid) -> read(() -> chunk(pid));
      case AdminRequest.ExplainSpace(var volume) -> read(() -> state.explain(volume));
      case AdminRequest.PreviewChange(var change) -> read(() -> state.preview(change));
      case AdminRequest.GetStatus _ -> read(status::get);
      case AdminRequest.ScanSpace _ -> scanScheduler.refreshAndScan();
      case AdminRequest.SetSpaceProfile(var replay) ->
          term.commit(
              new MetadataCommand.SetProfile(
                  replay ? SpaceAccountingProfile.REPLAY : SpaceAccountingProfile.STRICT));
      case AdminRequest.ScrubNode(var node, var action) -> scrub(node, action);
      case AdminRequest.SetMode(var node, var mode) -> membership.setMode(node, mode);
      case AdminRequest.RemoveNode(var node) -> membership.removeNode(node);
      case AdminRequest.AddMaster(var member) -> membership.addMaster(member);
      case AdminRequest.RemoveMaster(var node) -> membership.removeMaster(node);
      case AdminRequest.Rebalance(var running) -> rebalancer.setRunning(running);
      case AdminRequest.LimitRepair(var bytesPerSecond) -> rebalancer.setLimit(bytesPerSecond);
      case AdminRequest.Revoke(var peer) -> new EnrollmentService(term).revoke(peer);
      case AdminRequest.ListEnrolledPeers(var known) ->
          completedFuture(new EnrollmentService(term).list(known));
      case AdminRequest.AddToken token -> addToken(term, token);
      case AdminRequest.BackupRequest<?> backupRequest -> backupHandler.handle(backupRequest);
    };
  }

  public static CompletableFuture<Ack> addToken(LeaderTerm term, AdminRequest.AddToken token) {
    if (!token.validFor().isPositive() || token.validFor().toDays() > MAX_TOKEN_DAYS) {
      return ClusterException.failure(
          Code.INVALID,
          "the token lifetime must be positive and at most %d days, for example 1h"
              .formatted(MAX_TOKEN_DAYS));
    }
    var expires = term.loop().now().plus(token.validFor());
    return term.commit(new MetadataCommand.AddToken(token.secretHash(), token.role(), expires));
  }

  public static AdminRequest.VolumePage volumes(
      ClusterState state, AdminRequest.ListVolumes list, boolean stale) {
    return new AdminRequest.VolumePage(
        state.volumes(list.after(), Math.clamp(list.limit(), 0, MAX_PAGE_SIZE)),
        state.volumeChangeCount(),
        stale);
  }

  private AdminRequest.VolumePage volumes(List<String> uuids) {
    var found = uuids.stream().flatMap(uuid -> state.volumeInfo(uuid).stream()).toList();
    return new AdminRequest.VolumePage(found, state.volumeChangeCount(), false);
  }

  private AdminRequest.ExtentPage extents(AdminRequest.ListExtents list) throws ClusterException {
    var volume =
        state
            .volume(list.volume())
            .orElseThrow(() ->
                new ClusterException(
                    Code.NOT_FOUND, "volume " + list.volume() + " does not exist"));
    return new AdminRequest.ExtentPage(
        state.extentInfos(volume.uuid(), list.first(), Math.clamp(list.limit(), 0, MAX_PAGE_SIZE)));
  }

  private AdminRequest.ChunkPage chunks(AdminRequest.ListChunks list) throws ClusterException {
    if (state.node(list.node()).isEmpty()) {
      throw new ClusterException(Code.NOT_FOUND, "datanode " + list.node() + " does not exist");
    }
    var extents =
        state.extentsOn(list.node(), list.afterPid(), Math.clamp(list.limit(), 0, MAX_PAGE_SIZE));
    return new AdminRequest.ChunkPage(extents.stream().map(AdminRequestHandler::chunk).toList());
  }

  private AdminRequest.ChunkInfo chunk(long pid) throws ClusterException {
    return chunk(
        state
            .extent(pid)
            .orElseThrow(
                () -> new ClusterException(Code.NOT_FOUND, "extent " + pid + " does not exist")));
  }

  private static AdminRequest.ChunkInfo chunk(ExtentMetadata extent) {
    return new AdminRequest.ChunkInfo(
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
}
