package io.lumeo.cluster.master.replica;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Fences replicas, the second step of starting a generation: they end their sessions and persist
/// the new generation. A replica that lacks a write which its gateway has seen flushed was reverted
/// to an image, and counts as failed.
public final class ReplicaFencer {
  private static final Logger LOG = System.getLogger(ReplicaFencer.class.getName());

  /// The prepared replicas, with their last session positions if known, and the failed ones.
  public record FenceResult(
      Map<String, DatanodeRequest.PrepareResult> prepared, Map<String, Code> failed) {}

  /// A gateway's report of its session on an extent.
  ///
  /// @param flushed the last write that all replicas have flushed
  /// @param closed whether the gateway has sent no later write, and never will
  public record SessionReport(VolumeLease lease, long generation, long flushed, boolean closed) {}

  private final TermContext term;
  private final FailureDetector detector;
  private final Map<Long, SessionReport> reports = new HashMap<>();

  /// The datanodes that were logged as reverted in this term.
  private final Set<String> reverted = new HashSet<>();

  public ReplicaFencer(TermContext term, FailureDetector detector) {
    this.term = term;
    this.detector = detector;
    term.schedulePeriodic(
        term.timings().scan(),
        () -> reports.entrySet().removeIf(it -> !applies(it.getKey(), it.getValue())));
  }

  /// Records a report for as long as its lease and its generation last. Requests may arrive out of
  /// order.
  public void onReport(long pid, SessionReport report) {
    if (applies(pid, report)
        && report(pid).filter(it -> it.closed() || it.flushed() > report.flushed()).isEmpty()) {
      reports.put(pid, report);
    }
  }

  /// Returns whether the gateway has closed the extent, so that all prepared replicas are equal.
  public boolean wasClosedByGateway(long pid) {
    return report(pid).filter(SessionReport::closed).isPresent();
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
                      if (isReverted(node, outcome)) {
                        failed.put(node, Code.STALE);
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

  private boolean isReverted(String node, DatanodeRequest.PrepareResult result) {
    var lastWrite = result.lastWrite();
    boolean behind =
        lastWrite != null
            && report(result.pid()).filter(it -> lastWrite < it.flushed()).isPresent();
    if (behind && reverted.add(node)) {
      LOG.log(
          Level.WARNING,
          () ->
              ("datanode %s lacks flushed writes, starting with extent %d, so it was reverted to an"
                      + " image; those replicas will be copied again from the others")
                  .formatted(node, result.pid()));
    }
    return behind;
  }

  private Optional<SessionReport> report(long pid) {
    return Optional.ofNullable(reports.get(pid)).filter(report -> applies(pid, report));
  }

  private boolean applies(long pid, SessionReport report) {
    var lease = report.lease();
    return term.state().lease(lease.volume()).filter(it -> it.lease().equals(lease)).isPresent()
        && term.state()
            .extent(pid)
            .filter(it -> it.generation() == report.generation())
            .isPresent();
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
