package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.DatanodeStatus;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Service;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The routes of a datanode. They work while the masters are away.
///
/// @param checkpoint empties the write-ahead logs of its disks; called on the loop
public record DatanodeRoutes(
    EventLoop loop, Service datanode, Supplier<CompletableFuture<DatanodeStatus>> checkpoint) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /// The disks of a datanode.
  record Disks(List<DatanodeStatus.Disk> disks) {}

  public List<Route> routes() {
    return List.of(
        Route.admin(
            "POST",
            "/api/v1/verify/all",
            "Begins to prove every checksum, unless that is under way.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.START)),
        Route.admin(
            "DELETE",
            "/api/v1/verify/all",
            "Stops that.",
            ScrubProgress.class,
            request -> scrub(request, ScrubAction.STOP)),
        Route.admin(
                "GET",
                "/api/v1/verify/status",
                "How far that is, or what it has found.",
                ScrubProgress.class,
                request -> scrub(request, ScrubAction.NONE))
            .forAnybody(),
        Route.admin(
            "POST",
            "/api/v1/wal/cleanup",
            "Empties the write-ahead logs, and gives the space of what was deleted back to the file systems.",
            Disks.class,
            _ -> new Disks(ClusterCalls.await(loop, PATIENCE, checkpoint).disks())));
  }

  private ScrubProgress scrub(ApiRequest request, ScrubAction action) throws IOException {
    return ClusterCalls.await(
        loop,
        PATIENCE,
        () ->
            datanode
                .handle(request.caller(), new DatanodeRequest.Scrub(action))
                .thenApply(ScrubProgress.class::cast));
  }
}
