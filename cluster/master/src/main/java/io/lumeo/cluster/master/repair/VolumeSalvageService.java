package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.lease.VolumeChangeCoordinator;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ReplicaHealthCheck;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.problem.RemedyAction;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Makes a volume usable again after it has lost all replicas of some extents.
public final class VolumeSalvageService {
  private static final int MAX_LISTED = 10_000;

  private final LeaderTermContext term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final ReplicaRepairer repairer;
  private final VolumeChangeCoordinator changeCoordinator;

  public VolumeSalvageService(
      LeaderTermContext term,
      FailureDetector detector,
      ReplicaRepairer repairer,
      VolumeChangeCoordinator changeCoordinator) {
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.repairer = repairer;
    this.changeCoordinator = changeCoordinator;
  }

  public ClusterAdminRequest.ExtentPage listUnreadable(String uuid) {
    return new ClusterAdminRequest.ExtentPage(
        state.unreadableExtents(uuid, repairer.lostExtents()).stream().limit(MAX_LISTED).toList());
  }

  public CompletableFuture<Ack> salvage(ClusterAdminRequest.Salvage request) {
    if (request.pids().size() > ClusterAdminRequest.Salvage.MAX_PIDS) {
      return ClusterException.failure(
          Code.INVALID,
          "at most %d extents can be salvaged per request; split the request"
              .formatted(ClusterAdminRequest.Salvage.MAX_PIDS));
    }
    var command =
        new ClusterMetadataCommand.Salvage(request.volume(), request.pids(), request.discard());
    return changeCoordinator.commitWhenDetached(
        request.volume(),
        () ->
            ClusterFutures.all(
                    request.pids().stream()
                        .flatMap(pid -> state.extent(pid).stream())
                        .map(this::requireLost)
                        .toList())
                .thenCompose(_ -> term.commit(command)));
  }

  /// Checks again, because a disk may have returned since the operator listed the extents.
  private CompletableFuture<Ack> requireLost(ExtentMetadata extent) {
    return ReplicaHealthCheck.run(term, extent, upNodes(extent))
        .thenCompose(found ->
            found.nodes(ReplicaHealthCheck.ReplicaHealth.LOST).containsAll(upNodes(extent))
                ? ClusterFutures.done()
                : ClusterException.failure(
                    Code.REFUSED,
                    ("cannot salvage extent %d because it may not be lost: it may have a"
                            + " replica on %s")
                        .formatted(extent.pid(), String.join(" or ", upNodes(extent))),
                    RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}")));
  }

  private List<String> upNodes(ExtentMetadata extent) {
    return extent.current().stream().filter(detector::isUp).toList();
  }
}
