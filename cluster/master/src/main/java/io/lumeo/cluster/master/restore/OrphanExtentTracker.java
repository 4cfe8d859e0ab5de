package io.lumeo.cluster.master.restore;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.problem.Problem;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Tracks the orphan extents and stale datanodes that an operator must resolve after a restore. A
/// stale datanode missed the restore and may hold the latest generation of any extent. It is
/// therefore excluded until it is empty, and its replicas are neither read nor garbage-collected.
public final class OrphanExtentTracker {
  private static final Logger LOG = System.getLogger(OrphanExtentTracker.class.getName());

  private final LeaderTermContext term;
  private final ClusterState state;
  private final Map<String, DatanodeStatus> staleDatanodes = new TreeMap<>();

  public OrphanExtentTracker(LeaderTermContext term) {
    this.term = term;
    this.state = term.state();
  }

  /// Admits a datanode that is not yet [admitted][ClusterState#isAdmitted]. Fails unless it is
  /// empty.
  public CompletableFuture<Ack> admit(DatanodeStatus status) {
    var node = status.node();
    return replicas(status, 1)
        .thenCompose(pids -> {
          if (pids.isEmpty() || state.isAdmitted(node)) {
            staleDatanodes.remove(node);
            return term.commit(new ClusterMetadataCommand.AdmitDatanode(node));
          }
          if (staleDatanodes.put(node, status) == null) {
            LOG.log(Level.WARNING, () -> exclusionMessage(node));
          }
          return ClusterException.failure(Code.REFUSED, exclusionMessage(node));
        });
  }

  CompletableFuture<MasterRestoreReport> report() {
    return term.confirmLeadership()
        .thenCompose(_ ->
            state
                .restoreReport(List.copyOf(staleDatanodes.keySet()))
                .map(this::withoutResolvedFiles)
                .orElseGet(() ->
                    ClusterException.failure(
                        Code.NOT_FOUND, "these masters were not restored from a backup")));
  }

  /// Omits the missing files that have since been relinked or permanently deleted.
  private CompletableFuture<MasterRestoreReport> withoutResolvedFiles(MasterRestoreReport report) {
    if (!state.files().hasRecordedLosses()) {
      return CompletableFuture.completedFuture(report);
    }
    var namespace = state.namespace();
    return term.bindToTerm(
        term.loop()
            .runBlocking(() ->
                report.withMissingFiles(
                    namespace.pathsWithDataIn(
                        Set.copyOf(report.lostSegments()), report.missingFiles()))));
  }

  CompletableFuture<Ack> adopt(ClusterAdminRequest.Adopt request) {
    return term.commit(
            new ClusterMetadataCommand.AdoptOrphans(
                request.orphanId(),
                request.uuid(),
                request.name(),
                request.baseSnapshot(),
                term.loop().now()))
        .thenCompose(_ ->
            request.baseSnapshot() == null
                ? setDefaultMinimum(request.uuid())
                : ClusterFutures.done());
  }

  private CompletableFuture<Ack> setDefaultMinimum(String uuid) {
    var change = new ClusterVolumeChange.SetReplicas(uuid, ReplicaCounts.DEFAULT);
    return term.commit(
        new ClusterMetadataCommand.ChangeVolumes("adopt-" + uuid, change, term.loop().now()));
  }

  CompletableFuture<Ack> discard(String id) {
    var staleDatanode = staleDatanodes.get(id);
    return staleDatanode == null
        ? term.commit(new ClusterMetadataCommand.DiscardOrphans(id))
        : ClusterFutures.recover(
            deleteAllReplicas(staleDatanode),
            failure ->
                failure.code() == Code.UNREACHABLE
                    ? ClusterException.failure(
                        Code.REFUSED, "datanode " + id + " is not responding; start it")
                    : failedFuture(failure));
  }

  Stream<Problem> problems() {
    var problems = new ArrayList<Problem>();
    staleDatanodes
        .keySet()
        .forEach(node -> problems.add(ClusterProblemFactory.datanodeStale(node)));
    if (state.orphanExtentCount() > 0) {
      problems.add(ClusterProblemFactory.extentsOrphaned(state.orphanExtentCount()));
    }
    if (state.files().heldSegmentCount() > 0) {
      problems.add(ClusterProblemFactory.segmentsHeld(state.files().heldSegmentCount()));
    }
    int lostSegments = state.files().lostSegments().size();
    if (lostSegments > 0) {
      problems.add(ClusterProblemFactory.fileDataMissing(lostSegments));
    }
    if (state.files().isExpiryPaused()) {
      problems.add(ClusterProblemFactory.expiryPaused());
    }
    return problems.stream();
  }

  private CompletableFuture<Ack> deleteAllReplicas(DatanodeStatus status) {
    long commandIndex = state.lastCommandIndex();
    return replicas(status, ClusterMetadataCommandCodec.MAX_LIST_SIZE)
        .thenCompose(pids ->
            pids.isEmpty() || state.isAdmitted(status.node())
                ? admit(status)
                : term.call(
                        status.address(),
                        new DatanodeRequest.DeleteReplicas(commandIndex, pids),
                        term.timings().down())
                    .thenCompose(_ -> deleteAllReplicas(status)));
  }

  private CompletableFuture<List<Long>> replicas(DatanodeStatus status, int limit) {
    var request = new DatanodeRequest.ListReplicas(status.incarnation(), 0, 0, limit);
    return term.call(status.address(), request, term.timings().replica())
        .thenApply(reports ->
            reports.replicas().stream().map(DatanodeRequest.ReplicaReport::pid).toList());
  }

  private static String exclusionMessage(String node) {
    return ClusterProblemFactory.datanodeStale(node).message();
  }
}
