package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.replica.ReplicaHealthCheck;
import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Reconciles a datanode's replicas with the metadata: deletes garbage, updates provisioning, and
/// passes missing, stale or damaged replicas to [ReplicaRepairer]. It processes one bounded batch
/// per heartbeat, and is idle while nothing changes.
final class DatanodeReconciler {
  private static final int BATCH_SIZE = 2000;

  private final TermContext term;
  private final ClusterState state;
  private final ReplicaRepairer repairer;
  private final String node;
  private ExtentIdBitmap present = new ExtentIdBitmap();
  private ExtentIdBitmap inPerformanceTier = new ExtentIdBitmap();

  /// Extents whose first open was abandoned after it had created an empty replica. That replica is
  /// not current, so the state does not track its provisioning, but it may reserve space.
  private final Set<Long> abandoned = new TreeSet<>();

  private long garbageCursor;
  private long missingCursor;

  /// The command index of the last clean pass of each scan. A scan is repeated when the index
  /// changes.
  private long garbageScanIndex = -1;

  private long missingScanIndex = -1;
  private CompletableFuture<Ack> commands = ClusterFutures.done();

  DatanodeReconciler(TermContext term, ReplicaRepairer repairer, String node) {
    this.term = term;
    this.state = term.state();
    this.repairer = repairer;
    this.node = node;
  }

  /// Clears the known replicas before a full listing.
  void reset() {
    present = new ExtentIdBitmap();
    inPerformanceTier = new ExtentIdBitmap();
    missingScanIndex = -1;
  }

  boolean isInPerformanceTier(long pid) {
    return inPerformanceTier.contains(pid);
  }

  void onReport(DatanodeRequest.ReplicaReport report) {
    if (Boolean.TRUE.equals(report.performance())) {
      inPerformanceTier.add(report.pid());
    } else {
      inPerformanceTier.remove(report.pid());
    }
    if (report.state() == ReplicaState.ABSENT) {
      present.remove(report.pid());
    } else {
      present.add(report.pid());
      if (!state.shouldKeepReplica(report.pid(), node)) {
        garbageScanIndex = -1;
      }
    }
    state
        .extent(report.pid())
        .filter(extent -> extent.current().contains(node))
        .filter(extent ->
            ReplicaHealthCheck.classify(extent, report) != ReplicaHealthCheck.ReplicaHealth.HEALTHY)
        .ifPresent(extent -> repairer.markSuspect(extent.pid(), node));
  }

  /// Processes the next batch.
  ///
  /// @param listedCommandIndex the reports reflect all commands up to this index
  void step(long listedCommandIndex) {
    findMissing(listedCommandIndex);
    if (commands.isDone()) {
      commands = ClusterFutures.all(List.of(deleteGarbage(), provision()));
      term.runInBackground(commands);
    }
  }

  private void findMissing(long listedCommandIndex) {
    if (missingCursor == 0) {
      if (missingScanIndex == listedCommandIndex) {
        return;
      }
      missingScanIndex = listedCommandIndex;
    }
    var extents = state.extentsOn(node, missingCursor, BATCH_SIZE);
    missingCursor = extents.size() < BATCH_SIZE ? 0 : extents.getLast().pid();
    for (var extent : extents) {
      if (extent.version() <= listedCommandIndex
          && extent.current().contains(node)
          && !present.contains(extent.pid())) {
        repairer.markSuspect(extent.pid(), node);
      }
      if (extent.generation() == 0
          && extent.phase() == ExtentMetadata.Phase.CLOSED
          && extent.provisionIndex() > 0
          && present.contains(extent.pid())) {
        abandoned.add(extent.pid());
      }
    }
  }

  /// Safe even on a deposed leader, because the datanode keeps any replica that has applied a later
  /// command.
  private CompletableFuture<Ack> deleteGarbage() {
    if (garbageCursor == 0) {
      if (garbageScanIndex == state.lastCommandIndex()) {
        return ClusterFutures.done();
      }
      garbageScanIndex = state.lastCommandIndex();
    }
    var pids = present.after(garbageCursor, BATCH_SIZE);
    garbageCursor = pids.size() < BATCH_SIZE ? 0 : pids.getLast();
    var garbage = pids.stream().filter(pid -> !state.shouldKeepReplica(pid, node)).toList();
    if (garbage.isEmpty()) {
      return ClusterFutures.done();
    }
    garbageScanIndex = -1;
    return term.callDatanode(
        node,
        new DatanodeRequest.DeleteReplicas(state.lastCommandIndex(), garbage),
        term.timings().down());
  }

  private CompletableFuture<Ack> provision() {
    record ProvisioningKey(long commandIndex, boolean thin, boolean pinned) {}
    var byKind = new LinkedHashMap<ProvisioningKey, List<Long>>();
    var extents = new ArrayList<>(state.extentsToProvision(node, 0, BATCH_SIZE));
    var empty = List.copyOf(abandoned);
    empty.forEach(pid -> state.extent(pid).ifPresent(extents::add));
    for (var extent : extents) {
      var kind = new ProvisioningKey(extent.provisionIndex(), extent.thin(), extent.pinned());
      byKind.computeIfAbsent(kind, _ -> new ArrayList<>()).add(extent.pid());
    }
    var calls = new ArrayList<CompletableFuture<Ack>>();
    byKind.forEach((kind, pids) -> {
      var request =
          new DatanodeRequest.SetProvisioning(
              kind.commandIndex(), pids, kind.thin(), kind.pinned());
      calls.add(term.callDatanode(node, request, term.timings().down()));
    });
    return ClusterFutures.all(calls)
        .thenApply(done -> {
          empty.forEach(abandoned::remove);
          return done;
        });
  }
}
