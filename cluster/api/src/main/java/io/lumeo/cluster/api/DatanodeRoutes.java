package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.Route;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The routes of a datanode. They work while the masters are away.
///
/// @param checkpoint empties the write-ahead logs of its disks; called on the loop
public record DatanodeRoutes(
    EventLoop loop,
    Service datanode,
    Supplier<CompletableFuture<DatanodeStatus>> checkpoint,
    DiskSource newDisks) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /// The disks of a datanode.
  record Disks(List<DatanodeStatus.Disk> disks) {}

  /// What has come of the disks in a datanode's configuration file.
  ///
  /// @param added the names of those that it uses from now on
  /// @param grown those that have a larger capacity from now on
  /// @param changed those that the file describes differently or not at all, which holds from its
  ///   next start on
  public record AddedDisks(List<String> added, List<String> grown, List<String> changed) {}

  /// Where a running datanode gets more disks.
  @FunctionalInterface
  public interface DiskSource {
    /// Adds those that are new in its configuration file. Blocks.
    AddedDisks add() throws IOException;
  }

  public List<Route> routes() {
    return List.of(
        ApiJson.route(
            "POST",
            "/api/v1/disks",
            "Adds the disks that are new in its configuration file, and grows those with a larger capacity.",
            AddedDisks.class,
            _ -> newDisks.add()),
        ApiJson.route(
            "POST",
            "/api/v1/verify/all",
            "Begins to prove every checksum, unless that is under way.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.START)),
        ApiJson.route(
            "DELETE",
            "/api/v1/verify/all",
            "Stops that.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.STOP)),
        ApiJson.route(
                "GET",
                "/api/v1/verify/status",
                "How far that is, or what it has found.",
                ScrubProgress.class,
                request -> scrub(request, ScrubAction.NONE))
            .open(),
        ApiJson.route(
            "POST",
            "/api/v1/wal/cleanup",
            "Empties the write-ahead logs, and gives the space of what was deleted back to the file systems.",
            Disks.class,
            _ -> new Disks(ClusterCalls.await(loop, PATIENCE, checkpoint).disks())));
  }

  private ScrubProgress scrub(Call request, ScrubAction action) throws IOException {
    var caller = request.caller();
    var peer =
        caller.via() == Caller.Via.CERTIFICATE
            ? new Peer(Peer.Role.ADMIN, caller.name())
            : new Peer(Peer.Role.ANONYMOUS, caller.from());
    return ClusterCalls.await(
        loop,
        PATIENCE,
        () ->
            datanode
                .handle(peer, new DatanodeRequest.Scrub(action))
                .thenApply(ScrubProgress.class::cast));
  }
}
