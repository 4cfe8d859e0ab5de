package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.ClusterFutures;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Fetches the replica reports of one datanode when its heartbeat indicates a change, and commits
/// the space usage. It passes the reports to [DatanodeReconciler] for all other processing.
final class ReplicaReportFetcher {
  private final LeaderTermContext term;
  private final ClusterState state;
  private final String node;
  private final DatanodeReconciler reconciler;
  private DatanodeStatus lastStatus;

  /// The status as of the last complete listing; null if a full listing is needed.
  private @Nullable DatanodeStatus listed;

  private long listedCommandIndex;
  private long listedNanos;
  private CompletableFuture<Ack> fetch = ClusterFutures.done();

  ReplicaReportFetcher(LeaderTermContext term, ReplicaRepairer repairer, DatanodeStatus status) {
    this.term = term;
    this.state = term.state();
    this.node = status.node();
    this.reconciler = new DatanodeReconciler(term, repairer, node);
    this.lastStatus = status;
  }

  void onHeartbeat(DatanodeStatus status) {
    lastStatus = status;
    if (!fetch.isDone()) {
      return;
    }
    boolean due =
        !status.equals(listed)
            || state.node(node).map(DatanodeMetadata::awaitsReport).orElse(true)
            || (state.lastCommandIndex() != listedCommandIndex
                && term.hasElapsed(term.timings().scan(), listedNanos));
    if (due) {
      term.runInBackground(refresh().thenRun(() -> reconciler.step(listedCommandIndex)));
    } else {
      reconciler.step(listedCommandIndex);
    }
  }

  boolean hasPerformanceTier() {
    return lastStatus.performance() != null;
  }

  boolean isInPerformanceTier(long pid) {
    return reconciler.isInPerformanceTier(pid);
  }

  /// Fetches and commits all changes so far.
  CompletableFuture<Ack> refresh() {
    fetch =
        ClusterFutures.recover(fetch, _ -> ClusterFutures.done())
            .thenCompose(_ ->
                ClusterFutures.recover(
                    list(),
                    failure -> {
                      if (failure.code() != Code.STALE || listed == null) {
                        return failedFuture(failure);
                      }
                      listed = null;
                      return list();
                    }));
    return fetch;
  }

  private CompletableFuture<Ack> list() {
    var since = listed;
    long commandIndex = state.lastCommandIndex();
    var request =
        new DatanodeRequest.ListReplicas(
            (since == null ? lastStatus : since).incarnation(),
            since == null ? 0 : since.version(),
            0,
            ClusterMetadataCommandCodec.MAX_LIST_SIZE);
    var result = new CompletableFuture<DatanodeStatus>();
    fetchPage(request, commandIndex, null, result);
    return result.thenApply(status -> {
      listed = status;
      listedCommandIndex = commandIndex;
      listedNanos = term.nanos();
      return Ack.OK;
    });
  }

  /// Completes with the status of the first page, so that changes during later pages are listed
  /// next time.
  private void fetchPage(
      DatanodeRequest.ListReplicas request,
      long commandIndex,
      @Nullable DatanodeStatus first,
      CompletableFuture<DatanodeStatus> result) {
    var processed =
        term.call(lastStatus.address(), request, term.timings().replica())
            .thenCompose(
                reports -> processPage(request, commandIndex, reports).thenApply(_ -> reports));
    term.onComplete(
        processed,
        reports -> {
          var status = first == null ? reports.status() : first;
          if (reports.replicas().size() < request.limit()) {
            result.complete(status);
            return;
          }
          var next =
              new DatanodeRequest.ListReplicas(
                  status.incarnation(),
                  request.sinceVersion(),
                  reports.replicas().getLast().pid(),
                  request.limit());
          fetchPage(next, commandIndex, status, result);
        },
        result::completeExceptionally);
  }

  private CompletableFuture<Ack> processPage(
      DatanodeRequest.ListReplicas request,
      long commandIndex,
      DatanodeRequest.ReplicaReportPage reports) {
    if (!reports.status().node().equals(node)) {
      return ClusterException.failure(
          Code.INVALID,
          "the request reached the wrong node: %s is the address of datanode %s"
              .formatted(lastStatus.address(), reports.status().node()));
    }
    if (request.sinceVersion() == 0 && request.afterPid() == 0) {
      reconciler.reset();
    }
    reports.replicas().forEach(reconciler::onReport);
    var usages =
        reports.replicas().stream()
            .filter(report -> report.state() != ReplicaState.ABSENT)
            .filter(report -> state.shouldKeepReplica(report.pid(), node))
            .map(ClusterMetadataCommand.ReplicaUsage::of)
            .toList();
    boolean last = reports.replicas().size() < request.limit();
    boolean changed =
        !usages.isEmpty()
            || state
                .node(node)
                .map(known -> known.awaitsReport() || !known.status().equals(reports.status()))
                .orElse(true);
    return changed
        ? term.commit(
            new ClusterMetadataCommand.ReportDatanode(
                reports.status(), last ? commandIndex : 0, usages))
        : ClusterFutures.done();
  }
}
