package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.RequestContext;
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
    RpcHandler datanode,
    Supplier<CompletableFuture<DatanodeStatus>> checkpoint,
    DiskReloader diskReloader) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /// The disks of a datanode.
  record DiskList(List<DatanodeStatus.DiskStatus> disks) {}

  /// The result of reloading the disks from a datanode's configuration file.
  ///
  /// @param added the names of new disks
  /// @param grown the disks whose capacity was increased
  /// @param changed the disks that were otherwise changed or removed, which takes effect at the
  ///   next restart
  public record DiskReloadResult(List<String> added, List<String> grown, List<String> changed) {}

  /// Reloads the disk configuration of a running datanode.
  @FunctionalInterface
  public interface DiskReloader {
    /// Adds the new disks in the configuration file. Blocks.
    DiskReloadResult reload() throws IOException;
  }

  public List<ApiRoute> routes() {
    return List.of(
        SnakeCaseJson.route(
            "POST",
            "/api/v1/disks",
            "Add new disks and apply capacity increases from the configuration file.",
            DiskReloadResult.class,
            _ -> diskReloader.reload()),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/verify/all",
            "Start a scrub of all data, unless one is running.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.START)),
        SnakeCaseJson.route(
            "DELETE",
            "/api/v1/verify/all",
            "Stop the scrub.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.STOP)),
        SnakeCaseJson.route(
                "GET",
                "/api/v1/verify/status",
                "Get the progress or result of the scrub.",
                ScrubProgress.class,
                request -> scrub(request, ScrubAction.NONE))
            .permitAll(),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/wal/cleanup",
            "Truncate the write-ahead logs and release the space of deleted data.",
            DiskList.class,
            _ -> new DiskList(BlockingClusterClient.await(loop, TIMEOUT, checkpoint).disks())));
  }

  private ScrubProgress scrub(RequestContext request, ScrubAction action) throws IOException {
    var caller = request.caller();
    var peer =
        caller.via() == CallerIdentity.AuthMethod.CERTIFICATE
            ? new PeerIdentity(PeerIdentity.Role.ADMIN, caller.name())
            : new PeerIdentity(PeerIdentity.Role.ANONYMOUS, caller.from());
    return BlockingClusterClient.await(
        loop,
        TIMEOUT,
        () ->
            datanode
                .handle(peer, new DatanodeRequest.Scrub(action))
                .thenApply(ScrubProgress.class::cast));
  }
}
