package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.CommandCodec;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Fetches the replica reports of one datanode when its heartbeat indicates a change, and commits
/// the space usage. It passes the reports to [Audit] for all other processing.
final class Inventory {
  private final Term term;
  private final ClusterState state;
  private final String node;
  private final Audit audit;
  private DatanodeStatus heard;

  /// The status as of the last complete listing; null if a full listing is needed.
  private @Nullable DatanodeStatus listed;

  private long listedDecision;
  private long listedNanos;
  private CompletableFuture<Done> fetch = Futures.done();

  Inventory(Term term, Mending mending, DatanodeStatus status) {
    this.term = term;
    this.state = term.state();
    this.node = status.node();
    this.audit = new Audit(term, mending, node);
    this.heard = status;
  }

  void heartbeat(DatanodeStatus status) {
    heard = status;
    if (!fetch.isDone()) {
      return;
    }
    boolean due =
        !status.equals(listed)
            || state.node(node).map(Node::awaitsReport).orElse(true)
            || (state.lastDecision() != listedDecision
                && term.hasPassed(term.timings().scan(), listedNanos));
    if (due) {
      term.background(refresh().thenRun(() -> audit.step(listedDecision)));
    } else {
      audit.step(listedDecision);
    }
  }

  /// Fetches and commits all changes so far.
  CompletableFuture<Done> refresh() {
    fetch =
        Futures.recover(fetch, _ -> Futures.done())
            .thenCompose(_ ->
                Futures.recover(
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

  private CompletableFuture<Done> list() {
    var since = listed;
    long decision = state.lastDecision();
    var request =
        new DatanodeRequest.ListReplicas(
            (since == null ? heard : since).incarnation(),
            since == null ? 0 : since.version(),
            0,
            CommandCodec.MAX_LIST);
    var result = new CompletableFuture<DatanodeStatus>();
    page(request, decision, null, result);
    return result.thenApply(status -> {
      listed = status;
      listedDecision = decision;
      listedNanos = term.nanos();
      return Done.DONE;
    });
  }

  /// Completes with the status of the first page, so that changes during later pages are listed
  /// next time.
  private void page(
      DatanodeRequest.ListReplicas request,
      long decision,
      @Nullable DatanodeStatus first,
      CompletableFuture<DatanodeStatus> result) {
    var taken =
        term.call(heard.address(), request, term.timings().replica())
            .thenCompose(reports -> take(request, decision, reports).thenApply(_ -> reports));
    term.when(
        taken,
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
          page(next, decision, status, result);
        },
        result::completeExceptionally);
  }

  private CompletableFuture<Done> take(
      DatanodeRequest.ListReplicas request, long decision, DatanodeRequest.Reports reports) {
    if (!reports.status().node().equals(node)) {
      return ClusterException.failure(
          Code.INVALID,
          "%s is the address of datanode %s".formatted(heard.address(), reports.status().node()));
    }
    if (request.sinceVersion() == 0 && request.afterPid() == 0) {
      audit.forgetAll();
    }
    reports.replicas().forEach(audit::take);
    var usages =
        reports.replicas().stream()
            .filter(report -> report.state() != ReplicaState.ABSENT)
            .filter(report -> state.isWanted(report.pid(), node))
            .map(Command.Usage::of)
            .toList();
    boolean last = reports.replicas().size() < request.limit();
    boolean news =
        !usages.isEmpty()
            || state
                .node(node)
                .map(known -> known.awaitsReport() || !known.status().equals(reports.status()))
                .orElse(true);
    return news
        ? term.commit(new Command.Report(reports.status(), last ? decision : 0, usages))
        : Futures.done();
  }
}
