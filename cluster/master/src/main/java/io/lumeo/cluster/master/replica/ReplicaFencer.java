package io.lumeo.cluster.master.replica;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.term.ClusterFutures;
import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Fences replicas, the second step of starting a generation: they end their sessions and persist
/// the new generation.
public final class ReplicaFencer {
  /// The prepared replicas, with their last session positions if known, and the failed ones.
  public record FenceResult(
      Map<String, DatanodeRequest.PrepareResult> prepared, Map<String, Code> failed) {}

  private final TermContext term;
  private final FailureDetector detector;

  public ReplicaFencer(TermContext term, FailureDetector detector) {
    this.term = term;
    this.detector = detector;
  }

  /// Chooses the responsive, unsuspected replicas, or all if those are too few.
  public List<String> chooseReplicas(
      List<String> candidates, Collection<String> suspected, int minReplicas) {
    var responsive =
        candidates.stream()
            .filter(node -> !suspected.contains(node) && detector.isResponsive(node))
            .toList();
    return responsive.size() >= minReplicas ? responsive : candidates;
  }

  /// Whether all these datanodes are declared down, so that an attempt would only grow the log.
  public boolean allDown(List<String> nodes) {
    return nodes.stream().noneMatch(detector::isUp);
  }

  /// Prepares an extent's pending generation. Once the first replica has succeeded, the others have
  /// [io.lumeo.cluster.protocol.ClusterTimeouts#replica] to follow. One that sends heartbeats may
  /// be busy, and has until the call times out.
  public CompletableFuture<FenceResult> prepare(
      ExtentMetadata extent, List<String> nodes, DatanodeRequest.SessionMode session) {
    var request = new DatanodeRequest.PrepareReplicas(List.of(prepareEntry(extent, session)));
    var prepared = new TreeMap<String, DatanodeRequest.PrepareResult>();
    var failed = new TreeMap<String, Code>();
    var result = new CompletableFuture<FenceResult>();
    Runnable finish =
        () -> {
          var missing = new TreeMap<String, Code>();
          nodes.stream()
              .filter(node -> !prepared.containsKey(node))
              .forEach(node -> missing.put(node, failed.getOrDefault(node, Code.UNREACHABLE)));
          result.complete(new FenceResult(new TreeMap<>(prepared), missing));
        };
    Runnable finishUnlessBusy =
        () -> {
          if (nodes.stream()
              .filter(node -> !prepared.containsKey(node) && !failed.containsKey(node))
              .noneMatch(detector::hasRecentHeartbeat)) {
            finish.run();
          }
        };
    var replies =
        ClusterFutures.collectFailures(
            nodes,
            node ->
                term.callDatanode(node, request, term.timings().down())
                    .thenAccept(reply -> {
                      var outcome = reply.extents().getFirst();
                      if (outcome.failure() != null) {
                        failed.put(node, outcome.failure());
                        return;
                      }
                      if (prepared.isEmpty()) {
                        term.schedule(term.timings().replica(), finishUnlessBusy);
                      }
                      prepared.put(node, outcome);
                    }));
    term.onComplete(replies, _ -> finish.run(), result::completeExceptionally);
    return result;
  }

  private DatanodeRequest.PrepareEntry prepareEntry(
      ExtentMetadata extent, DatanodeRequest.SessionMode session) {
    long originGeneration =
        extent.generation() == 0 && extent.origin() != 0
            ? term.state().extent(extent.origin()).orElseThrow().generation()
            : 0;
    return new DatanodeRequest.PrepareEntry(
        extent.pid(),
        extent.pendingGeneration(),
        extent.generation(),
        originGeneration == 0 ? 0 : extent.origin(),
        originGeneration,
        extent.thin(),
        extent.pinned(),
        session,
        term.state().label(extent.pid()));
  }
}
