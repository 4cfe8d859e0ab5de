package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.http.RequestContext;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.ApiRoute;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The REST routes of a datanode. They work without the masters.
///
/// @param checkpoint truncates the write-ahead logs of its disks; called on the event loop
public record DatanodeRoutes(
    EventLoop loop,
    Service datanode,
    Supplier<CompletableFuture<DatanodeStatus>> checkpoint,
    DiskSource newDisks) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /// The disks of a datanode.
  record Disks(List<DatanodeStatus.Disk> disks) {}

  /// The result of reloading the disks from a datanode's configuration file.
  ///
  /// @param added the names of new disks
  /// @param grown the disks whose capacity was increased
  /// @param changed the disks that were otherwise changed or removed, which takes effect at the
  ///     next restart
  public record AddedDisks(List<String> added, List<String> grown, List<String> changed) {}

  /// Reloads the disk configuration of a running datanode.
  @FunctionalInterface
  public interface DiskSource {
    /// Adds the new disks in the configuration file. Blocks.
    ///
    /// @throws IOException if the file is invalid or a disk cannot be opened
    AddedDisks add() throws IOException;
  }

  public List<ApiRoute> routes() {
    return List.of(
        ApiJson.route(
            "POST",
            "/api/v1/disks",
            "Add new disks and apply capacity increases from the configuration file.",
            AddedDisks.class,
            _ -> newDisks.add()),
        ApiJson.route(
            "POST",
            "/api/v1/verify/all",
            "Start a scrub of all data, unless one is running.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.START)),
        ApiJson.route(
            "DELETE",
            "/api/v1/verify/all",
            "Stop the scrub.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.STOP)),
        ApiJson.route(
                "GET",
                "/api/v1/verify/status",
                "Get the progress or result of the scrub.",
                ScrubProgress.class,
                request -> scrub(request, ScrubAction.NONE))
            .permitAll(),
        ApiJson.route(
            "POST",
            "/api/v1/wal/cleanup",
            "Truncate the write-ahead logs and release the space of deleted data.",
            Disks.class,
            _ -> new Disks(ClusterCalls.await(loop, PATIENCE, checkpoint).disks())));
  }

  private ScrubProgress scrub(RequestContext request, ScrubAction action) throws IOException {
    var caller = request.caller();
    var peer =
        caller.via() == CallerIdentity.AuthMethod.CERTIFICATE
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
