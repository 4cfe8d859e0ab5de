package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Fetches the replica reports of one datanode when its heartbeat indicates a change. It passes
/// them to [ReplicaUsageCommitter] for the space usage, and to [DatanodeReconciler] for all other
/// processing.
final class ReplicaReportFetcher {
  private final LeaderTermContext term;
  private final ClusterState state;
  private final String node;
  private final DatanodeReconciler reconciler;
  private final ReplicaUsageCommitter usage;
  private DatanodeStatus lastStatus;

  /// Whether the last heartbeat that was processed showed a change.
  private boolean isChanging;

  /// The status as of the last complete listing; null if a full listing is needed.
  private @Nullable DatanodeStatus listed;

  /// Whether deferred reports were lost since the last full listing began.
  private boolean isIncomplete;

  private long listedCommandIndex;
  private long listedNanos;
  private CompletableFuture<Ack> fetch = ClusterFutures.done();

  ReplicaReportFetcher(LeaderTermContext term, ReplicaRepairer repairer, DatanodeStatus status) {
    this.term = term;
    this.state = term.state();
    this.node = status.node();
    this.reconciler = new DatanodeReconciler(term, repairer, node);
    this.usage = new ReplicaUsageCommitter(term, node, () -> isIncomplete = true);
    this.lastStatus = status;
  }

  void onHeartbeat(DatanodeStatus status) {
    lastStatus = status;
    if (!fetch.isDone()) {
      return;
    }
    boolean wasChanging = isChanging;
    isChanging = !status.equals(listed);
    boolean due =
        isChanging
            || isIncomplete
            || state.node(node).map(DatanodeMetadata::awaitsReport).orElse(true)
            || (state.lastCommandIndex() != listedCommandIndex
                && term.hasElapsed(term.timings().scan(), listedNanos));
    if (due) {
      term.runInBackground(
          fetch(wasChanging && isChanging).thenRun(() -> reconciler.step(listedCommandIndex)));
    } else {
      term.runInBackground(usage.commitDeferred());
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
    return fetch(false);
  }

  /// See [ReplicaUsageCommitter#commitDeferred].
  CompletableFuture<Ack> commitDeferred() {
    return usage.commitDeferred();
  }

  private CompletableFuture<Ack> fetch(boolean mayDefer) {
    fetch =
        ClusterFutures.recover(fetch, _ -> ClusterFutures.done())
            .thenCompose(_ ->
                ClusterFutures.recover(
                    list(mayDefer),
                    failure -> {
                      if (failure.code() != Code.STALE || listed == null) {
                        return failedFuture(failure);
                      }
                      listed = null;
                      return list(false);
                    }));
    return fetch;
  }

  private CompletableFuture<Ack> list(boolean mayDefer) {
    if (isIncomplete) {
      isIncomplete = false;
      listed = null;
    }
    var since = listed;
    long commandIndex = state.lastCommandIndex();
    var request =
        new DatanodeRequest.ListReplicas(
            (since == null ? lastStatus : since).incarnation(),
            since == null ? 0 : since.version(),
            0,
            ClusterMetadataCommandCodec.MAX_LIST_SIZE);
    var result = new CompletableFuture<DatanodeStatus>();
    fetchPage(request, commandIndex, mayDefer && since != null, null, result);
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
      boolean mayDefer,
      @Nullable DatanodeStatus first,
      CompletableFuture<DatanodeStatus> result) {
    var processed =
        term.call(lastStatus.address(), request, term.timings().replica())
            .thenCompose(reports ->
                processPage(request, commandIndex, mayDefer, reports).thenApply(_ -> reports));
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
          fetchPage(next, commandIndex, false, status, result);
        },
        result::completeExceptionally);
  }

  private CompletableFuture<Ack> processPage(
      DatanodeRequest.ListReplicas request,
      long commandIndex,
      boolean mayDefer,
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
    boolean last = reports.replicas().size() < request.limit();
    return mayDefer && last && usage.tryDefer(reports, commandIndex)
        ? ClusterFutures.done()
        : usage.commit(reports, last ? commandIndex : 0);
  }
}
