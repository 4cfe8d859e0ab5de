package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Fences replicas, the second step of starting a generation: they end their sessions and persist
/// the new generation.
public final class Fencing {
  /// The prepared replicas, with their last session positions if known, and the failed ones.
  record Result(Map<String, DatanodeRequest.PrepareResult> prepared, Map<String, Code> failed) {}

  private final Term term;
  private final FailureDetector detector;

  public Fencing(Term term, FailureDetector detector) {
    this.term = term;
    this.detector = detector;
  }

  /// Chooses the responsive, unsuspected replicas, or all if those are too few.
  List<String> choose(List<String> candidates, Collection<String> doubted, int atLeast) {
    var promising =
        candidates.stream()
            .filter(node -> !doubted.contains(node) && detector.answers(node))
            .toList();
    return promising.size() >= atLeast ? promising : candidates;
  }

  /// Whether all these datanodes are declared down, so that an attempt would only grow the log.
  boolean allDown(List<String> nodes) {
    return nodes.stream().noneMatch(detector::isUp);
  }

  /// Prepares an extent's pending generation. Once the first replica has succeeded, the others have
  /// [Timings#replica] to follow.
  CompletableFuture<Result> prepare(
      Extent extent, List<String> nodes, DatanodeRequest.Session session) {
    var request = new DatanodeRequest.Prepare(List.of(preparation(extent, session)));
    var prepared = new TreeMap<String, DatanodeRequest.PrepareResult>();
    var failed = new TreeMap<String, Code>();
    var result = new CompletableFuture<Result>();
    Runnable finish =
        () -> {
          var missing = new TreeMap<String, Code>();
          nodes.stream()
              .filter(node -> !prepared.containsKey(node))
              .forEach(node -> missing.put(node, failed.getOrDefault(node, Code.UNREACHABLE)));
          result.complete(new Result(new TreeMap<>(prepared), missing));
        };
    var answers =
        Futures.failures(
            nodes,
            node ->
                term.ask(node, request, term.timings().down())
                    .thenAccept(reply -> {
                      var outcome = reply.extents().getFirst();
                      if (outcome.failure() != null) {
                        failed.put(node, outcome.failure());
                        return;
                      }
                      if (prepared.isEmpty()) {
                        term.after(term.timings().replica(), finish);
                      }
                      prepared.put(node, outcome);
                    }));
    term.when(answers, _ -> finish.run(), result::completeExceptionally);
    return result;
  }

  private DatanodeRequest.Preparation preparation(Extent extent, DatanodeRequest.Session session) {
    long originGeneration =
        extent.generation() == 0 && extent.origin() != 0
            ? term.state().extent(extent.origin()).orElseThrow().generation()
            : 0;
    return new DatanodeRequest.Preparation(
        extent.pid(),
        extent.pending(),
        extent.generation(),
        originGeneration == 0 ? 0 : extent.origin(),
        originGeneration,
        extent.thin(),
        extent.pinned(),
        session,
        term.state().label(extent.pid()));
  }
}
