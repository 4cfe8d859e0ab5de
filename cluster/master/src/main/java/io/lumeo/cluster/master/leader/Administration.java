package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.membership.Enrollments;
import io.lumeo.cluster.master.membership.Membership;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.Salvages;
import io.lumeo.cluster.master.restore.Backups;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.SpaceProfile;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Handles administrative requests on the leader. Queries run after leadership is confirmed, so
/// they see the latest state.
public final class Administration {
  private static final int MAX_PAGE = 10_000;
  private static final int MAX_TOKEN_DAYS = 3650;

  private interface Question<R> {
    R answer() throws ClusterException;
  }

  private final Term term;
  private final ClusterState state;
  private final Submissions submissions;
  private final Salvages salvages;
  private final Membership membership;
  private final Scans scans;
  private final Backups backups;
  private final Rebalancer rebalancer;
  private final Supplier<ClusterStatus> status;

  Administration(
      Term term,
      Submissions submissions,
      Salvages salvages,
      Membership membership,
      Scans scans,
      Backups backups,
      Rebalancer rebalancer,
      Supplier<ClusterStatus> status) {
    this.term = term;
    this.state = term.state();
    this.submissions = submissions;
    this.salvages = salvages;
    this.membership = membership;
    this.scans = scans;
    this.backups = backups;
    this.rebalancer = rebalancer;
    this.status = status;
  }

  CompletableFuture<? extends Record> handle(AdminRequest<?> request) {
    return switch (request) {
      case AdminRequest.Submit submit -> submissions.submit(submit);
      case AdminRequest.ListVolumes list -> read(() -> volumes(state, list, false));
      case AdminRequest.GetVolumes(var uuids) -> read(() -> volumes(uuids));
      case AdminRequest.ListExtents list -> read(() -> extents(list));
      case AdminRequest.ListUnreadable(var volume) -> read(() -> salvages.list(volume));
      case AdminRequest.Salvage salvage -> salvages.salvage(salvage);
      case AdminRequest.ListChunks list -> read(() -> chunks(list));
      case AdminRequest.GetChunk(var pid) -> read(() -> chunk(pid));
      case AdminRequest.Explain(var volume) -> read(() -> state.explain(volume));
      case AdminRequest.Preview(var change) -> read(() -> state.preview(change));
      case AdminRequest.Status _ -> read(status::get);
      case AdminRequest.Scan _ -> scans.now();
      case AdminRequest.SetSpaceProfile(var replay) ->
          term.commit(new Command.SetProfile(replay ? SpaceProfile.REPLAY : SpaceProfile.STRICT));
      case AdminRequest.ScrubNode(var node, var action) -> scrub(node, action);
      case AdminRequest.SetMode(var node, var mode) -> membership.setMode(node, mode);
      case AdminRequest.RemoveNode(var node) -> membership.removeNode(node);
      case AdminRequest.AddMaster(var member) -> membership.addMaster(member);
      case AdminRequest.RemoveMaster(var node) -> membership.removeMaster(node);
      case AdminRequest.Rebalance(var running) -> rebalancer.setRunning(running);
      case AdminRequest.LimitRepair(var bytesPerSecond) -> rebalancer.setLimit(bytesPerSecond);
      case AdminRequest.Revoke(var peer) -> new Enrollments(term).revoke(peer);
      case AdminRequest.ListEnrolled(var known) ->
          completedFuture(new Enrollments(term).list(known));
      case AdminRequest.AddToken token -> addToken(term, token);
      case AdminRequest.OfBackups<?> ofBackups -> backups.handle(ofBackups);
    };
  }

  public static CompletableFuture<Done> addToken(Term term, AdminRequest.AddToken token) {
    if (!token.validFor().isPositive() || token.validFor().toDays() > MAX_TOKEN_DAYS) {
      return ClusterException.failure(
          Code.INVALID,
          "the token lifetime must be positive and at most %d days, for example 1h".formatted(MAX_TOKEN_DAYS));
    }
    var expires = term.loop().now().plus(token.validFor());
    return term.commit(new Command.AddToken(token.secretHash(), token.role(), expires));
  }

  public static AdminRequest.Volumes volumes(
      ClusterState state, AdminRequest.ListVolumes list, boolean stale) {
    return new AdminRequest.Volumes(
        state.volumes(list.after(), Math.clamp(list.limit(), 0, MAX_PAGE)),
        state.volumeChanges(),
        stale);
  }

  private AdminRequest.Volumes volumes(List<String> uuids) {
    var found = uuids.stream().flatMap(uuid -> state.volumeInfo(uuid).stream()).toList();
    return new AdminRequest.Volumes(found, state.volumeChanges(), false);
  }

  private AdminRequest.Extents extents(AdminRequest.ListExtents list) throws ClusterException {
    var volume =
        state
            .volume(list.volume())
            .orElseThrow(
                () -> new ClusterException(Code.NOT_FOUND, "volume " + list.volume() + " does not exist"));
    return new AdminRequest.Extents(
        state.extentInfos(volume.uuid(), list.first(), Math.clamp(list.limit(), 0, MAX_PAGE)));
  }

  private AdminRequest.Chunks chunks(AdminRequest.ListChunks list) throws ClusterException {
    if (state.node(list.node()).isEmpty()) {
      throw new ClusterException(Code.NOT_FOUND, "datanode " + list.node() + " does not exist");
    }
    var extents =
        state.extentsOn(list.node(), list.afterPid(), Math.clamp(list.limit(), 0, MAX_PAGE));
    return new AdminRequest.Chunks(extents.stream().map(Administration::chunk).toList());
  }

  private AdminRequest.Chunk chunk(long pid) throws ClusterException {
    return chunk(
        state
            .extent(pid)
            .orElseThrow(() -> new ClusterException(Code.NOT_FOUND, "extent " + pid + " does not exist")));
  }

  private static AdminRequest.Chunk chunk(Extent extent) {
    return new AdminRequest.Chunk(
        extent.pid(), extent.generation(), extent.replicas(), extent.located(), extent.current());
  }

  /// Translates `UNREACHABLE`, which would make the client try the other masters.
  private CompletableFuture<DatanodeRequest.ScrubProgress> scrub(
      String node, DatanodeRequest.ScrubAction action) {
    return Futures.recover(
        term.ask(node, new DatanodeRequest.Scrub(action), term.timings().replica()),
        failure ->
            failure.code() == Code.UNREACHABLE
                ? ClusterException.failure(
                    Code.REFUSED, "datanode " + node + " is not responding; start it")
                : failedFuture(failure));
  }

  private <R> CompletableFuture<R> read(Question<R> question) {
    return term.confirm()
        .thenCompose(_ -> {
          try {
            return completedFuture(question.answer());
          } catch (ClusterException refusal) {
            return failedFuture(refusal);
          }
        });
  }
}
