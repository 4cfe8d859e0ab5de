package io.lumeo.cluster.master.restore;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.CommandCodec;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.problem.Problem;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Tracks the orphan extents and stale datanodes that an operator must resolve after a restore. A
/// stale datanode missed the restore and may hold the latest generation of any extent. It is
/// therefore excluded until it is empty, and its replicas are neither read nor garbage-collected.
public final class Findings {
  private static final Logger LOG = System.getLogger(Findings.class.getName());

  private final Term term;
  private final ClusterState state;
  private final Map<String, DatanodeStatus> latecomers = new TreeMap<>();

  public Findings(Term term) {
    this.term = term;
    this.state = term.state();
  }

  /// Admits a datanode that is not yet [admitted][ClusterState#isAdmitted]. Fails unless it is
  /// empty.
  public CompletableFuture<Done> admit(DatanodeStatus status) {
    var node = status.node();
    return replicas(status, 1)
        .thenCompose(pids -> {
          if (pids.isEmpty() || state.isAdmitted(node)) {
            latecomers.remove(node);
            return term.commit(new Command.Admit(node));
          }
          if (latecomers.put(node, status) == null) {
            LOG.log(Level.WARNING, () -> keptOut(node));
          }
          return ClusterException.failure(Code.REFUSED, keptOut(node));
        });
  }

  CompletableFuture<RestoreReport> report() {
    return term.confirm()
        .thenCompose(_ ->
            state
                .restoreReport(List.copyOf(latecomers.keySet()))
                .map(CompletableFuture::completedFuture)
                .orElseGet(() ->
                    ClusterException.failure(
                        Code.NOT_FOUND, "these masters were not restored from a backup")));
  }

  CompletableFuture<Done> adopt(AdminRequest.Adopt request) {
    return term.commit(
        new Command.AdoptFound(
            request.found(), request.uuid(), request.name(), request.over(), term.loop().now()));
  }

  CompletableFuture<Done> discard(String found) {
    var latecomer = latecomers.get(found);
    return latecomer == null
        ? term.commit(new Command.DiscardFound(found))
        : Futures.recover(
            empty(latecomer),
            failure ->
                failure.code() == Code.UNREACHABLE
                    ? ClusterException.failure(
                        Code.REFUSED, "datanode " + found + " is not responding; start it")
                    : failedFuture(failure));
  }

  Stream<Problem> problems() {
    var problems = new ArrayList<Problem>();
    latecomers.keySet().forEach(node -> problems.add(ClusterProblems.datanodeStale(node)));
    if (state.foundExtents() > 0) {
      problems.add(ClusterProblems.extentsOrphaned(state.foundExtents()));
    }
    if (state.files().heldSegments() > 0) {
      problems.add(ClusterProblems.segmentsHeld(state.files().heldSegments()));
    }
    return problems.stream();
  }

  private CompletableFuture<Done> empty(DatanodeStatus status) {
    long decision = state.lastDecision();
    return replicas(status, CommandCodec.MAX_LIST)
        .thenCompose(pids ->
            pids.isEmpty() || state.isAdmitted(status.node())
                ? admit(status)
                : term.call(
                        status.address(),
                        new DatanodeRequest.Delete(decision, pids),
                        term.timings().down())
                    .thenCompose(_ -> empty(status)));
  }

  private CompletableFuture<List<Long>> replicas(DatanodeStatus status, int limit) {
    var request = new DatanodeRequest.ListReplicas(status.incarnation(), 0, 0, limit);
    return term.call(status.address(), request, term.timings().replica())
        .thenApply(reports ->
            reports.replicas().stream().map(DatanodeRequest.ReplicaReport::pid).toList());
  }

  private static String keptOut(String node) {
    return ClusterProblems.datanodeStale(node).message();
  }
}
