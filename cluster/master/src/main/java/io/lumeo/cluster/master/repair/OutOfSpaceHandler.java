package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ExtentCloser;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.NodeMode;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Relocates an extent whose datanodes are all full, while its writer waits. A child is created on
/// its parent's datanodes, so a write could otherwise run out of space in a cluster with plenty
/// free.
///
/// This is best effort: if it fails, the retried write reports the error.
public final class OutOfSpaceHandler {
  private static final Logger LOG = System.getLogger(OutOfSpaceHandler.class.getName());

  private final LeaderTermContext term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final ExtentCloser closer;
  private final ReplicaMover mover;
  private final Set<Long> moving = new HashSet<>();

  public OutOfSpaceHandler(
      LeaderTermContext term, FailureDetector detector, ExtentCloser closer, ReplicaMover mover) {
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.closer = closer;
    this.mover = mover;
  }

  public CompletableFuture<Ack> relocate(MasterRequest.RelocateExtent request) {
    var extent =
        state
            .slot(request.lease().volume(), request.slot())
            .flatMap(slot -> state.extent(slot.pid()))
            .orElse(null);
    if (extent == null) {
      return ClusterFutures.done();
    }
    long pid = extent.pid();
    if (!moving.contains(pid) && isStuck(extent, request) && hasEnoughTargets(extent, request)) {
      moving.add(pid);
      term.runInBackground(
          ClusterFutures.andFinally(
              move(extent, request.full()),
              () -> {
                moving.remove(pid);
                term.signalWaiters();
              }));
    }
    return term.awaitCondition(() -> !moving.contains(pid), term.timings().heartbeat())
        .thenCompose(ended ->
            ended
                ? ClusterFutures.done()
                : ClusterException.failure(
                    Code.BUSY, "the extent is being moved to datanodes with free space"));
  }

  /// False if the request is a delayed duplicate and the gateway is writing in a later generation.
  private static boolean isStuck(ExtentMetadata extent, MasterRequest.RelocateExtent request) {
    return extent.generation() != 0
        && request.full().containsAll(extent.current())
        && (extent.phase() != ExtentMetadata.Phase.OPEN
            || extent.generation() == request.seenGeneration());
  }

  /// Replicas that stay behind will be evicted, so at least the volume's minimum must move.
  private boolean hasEnoughTargets(ExtentMetadata extent, MasterRequest.RelocateExtent request) {
    var excluded = excludedNodes(request.full());
    int needed = state.minReplicas(request.lease().volume());
    for (int found = 0; found < needed; found++) {
      var target = chooseTarget(extent.pid(), excluded);
      if (target.isEmpty()) {
        return false;
      }
      excluded.add(target.get());
    }
    return true;
  }

  /// The gateway cannot flush and therefore cannot close the extent, so it is closed forcibly.
  private CompletableFuture<Ack> move(ExtentMetadata extent, List<String> full) {
    long pid = extent.pid();
    LOG.log(
        Level.WARNING, () -> "datanodes %s are full; relocating extent %d".formatted(full, pid));
    var aborted =
        extent.phase() == ExtentMetadata.Phase.OPEN
            ? term.commit(new ClusterMetadataCommand.AbortOpen(pid, extent.version()))
            : ClusterFutures.done();
    return aborted.thenCompose(_ ->
        closer.withExtentClosed(
            pid,
            _ ->
                term.awaitCondition(() -> !mover.isClaimed(pid), term.timings().down())
                    .thenCompose(free ->
                        free
                            ? mover.claim(List.of(pid), () -> replace(pid, full))
                            : ClusterFutures.done())));
  }

  /// Replaces the replicas on full datanodes one by one, as long as a target exists.
  private CompletableFuture<Ack> replace(long pid, List<String> full) {
    var steps = ClusterFutures.done();
    for (var from : full) {
      steps =
          steps.thenCompose(_ ->
              chooseTarget(pid, excludedNodes(full))
                  .filter(_ -> !isFullyRelocated(pid, full))
                  .map(to ->
                      mover
                          .copyUnthrottled(pid, to, "overflow")
                          .thenCompose(_ -> dropIfSurplus(pid, from)))
                  .orElseGet(ClusterFutures::done));
    }
    return steps;
  }

  /// Prefers a new datanode to one with a stale replica, which may have been evicted for lack of
  /// space.
  private Optional<String> chooseTarget(long pid, Set<String> excluded) {
    if (state.placeReplica(pid, excluded) instanceof PlacementResult.Found(var node)) {
      return Optional.of(node);
    }
    return state.extent(pid).stream()
        .flatMap(it -> it.located().stream().filter(node -> !it.current().contains(node)))
        .filter(node -> !excluded.contains(node))
        .findFirst();
  }

  /// Repair may have added some of the replicas meanwhile.
  private boolean isFullyRelocated(long pid, List<String> full) {
    return state
        .extent(pid)
        .filter(it ->
            it.current().stream().filter(node -> !full.contains(node)).count() < it.replicas())
        .isEmpty();
  }

  private CompletableFuture<Ack> dropIfSurplus(long pid, String node) {
    return state.extent(pid).filter(it -> it.current().size() > it.replicas()).isPresent()
        ? mover.drop(pid, node)
        : ClusterFutures.done();
  }

  /// A target needs space for a full extent, or the extent would soon have to move again.
  private Set<String> excludedNodes(List<String> full) {
    var excluded = new TreeSet<>(full);
    for (var node : state.nodes()) {
      var space = state.space(node.id()).orElseThrow();
      if (!detector.isResponsive(node.id())
          || node.mode() == NodeMode.DECOMMISSIONING
          || space.validBytes() - space.usedBytes() < state.geometry().extentBytes()) {
        excluded.add(node.id());
      }
    }
    return excluded;
  }
}
