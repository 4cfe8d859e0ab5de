package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand.ReplicaUsage;
import io.lumeo.cluster.metadata.ClusterMetadataCommand.ReportDatanode;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReportPage;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus.DiskStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Commits the space usage in the reports of one datanode. A datanode that is being written has new
/// usage at each heartbeat. Such reports may be deferred and merged, as long as the datanode has so
/// much free space that no decision about its own space depends on them.
final class ReplicaUsageCommitter {
  /// The space for new extents that a datanode must have below its reserve for a report to wait.
  private static final int SPARE_EXTENTS = 16;

  private final LeaderTermContext term;
  private final ClusterState state;
  private final String node;
  private final Runnable onLost;

  /// The merged reports that wait, by pid.
  private final Map<Long, ReplicaReport> deferred = new TreeMap<>();

  /// The status of the last report that waits; null if none does.
  private @Nullable DatanodeStatus deferredStatus;

  private long deferredCommandIndex;
  private CompletableFuture<Ack> deferredCommit = ClusterFutures.done();

  /// @param onLost called if deferred reports could not be committed, and must be listed again
  ReplicaUsageCommitter(LeaderTermContext term, String node, Runnable onLost) {
    this.term = term;
    this.state = term.state();
    this.node = node;
    this.onLost = onLost;
  }

  /// Commits a page of reports after the deferred ones, unless it changes nothing.
  ///
  /// @param commandIndex see [ReportDatanode#seenCommandIndex]
  CompletableFuture<Ack> commit(ReplicaReportPage page, long commandIndex) {
    var earlier = commitDeferred();
    var usages = usages(page.replicas());
    boolean changed =
        !usages.isEmpty()
            || state
                .node(node)
                .map(known -> known.awaitsReport() || !known.status().equals(page.status()))
                .orElse(true);
    return changed ? term.commit(new ReportDatanode(page.status(), commandIndex, usages)) : earlier;
  }

  /// Keeps a complete listing of changes for [#commitDeferred]. Returns false if it cannot wait.
  boolean tryDefer(ReplicaReportPage page, long commandIndex) {
    if (deferred.size() + page.replicas().size() > ClusterMetadataCommandCodec.MAX_LIST_SIZE
        || page.status().performance() != null // its usage throttles writes
        || !differsOnlyInUsage(page.status())
        || !hasAmpleSpace(page.status())
        || !state.extentsToProvision(node, 0, 1).isEmpty()) {
      return false;
    }
    page.replicas().forEach(report -> deferred.put(report.pid(), report));
    deferredStatus = page.status();
    deferredCommandIndex = commandIndex;
    return true;
  }

  /// Proposes the deferred reports at once. Completes when their commit has ended, and never fails.
  CompletableFuture<Ack> commitDeferred() {
    var status = deferredStatus;
    if (status == null) {
      return deferredCommit;
    }
    var command =
        new ReportDatanode(status, deferredCommandIndex, usages(List.copyOf(deferred.values())));
    deferredStatus = null;
    deferred.clear();
    // An old report must not bring back a removed datanode, or an address that another has taken.
    deferredCommit =
        differsOnlyInUsage(status)
            ? ClusterFutures.recover(term.commit(command), _ -> giveUp())
            : giveUp();
    return deferredCommit;
  }

  private CompletableFuture<Ack> giveUp() {
    onLost.run();
    return ClusterFutures.done();
  }

  private List<ReplicaUsage> usages(List<ReplicaReport> reports) {
    return reports.stream()
        .filter(report -> report.state() != ReplicaState.ABSENT)
        .filter(report -> state.shouldKeepReplica(report.pid(), node))
        .map(ReplicaUsage::of)
        .toList();
  }

  private boolean differsOnlyInUsage(DatanodeStatus status) {
    return state
        .node(node)
        .filter(known -> withoutUsage(known.status()).equals(withoutUsage(status)))
        .isPresent();
  }

  private static DatanodeStatus withoutUsage(DatanodeStatus status) {
    return status
        .withVersion(0)
        .withThinUsedBytes(0)
        .withDisks(
            status.disks().stream()
                .map(it ->
                    new DiskStatus(
                        it.name(), it.performance(), it.capacityBytes(), 0, it.failure()))
                .toList());
  }

  /// The first decision that depends on the usage, the compaction of files, changes at 60 %.
  private boolean hasAmpleSpace(DatanodeStatus status) {
    var space = state.space(node).orElseThrow();
    long usedBytes = status.disks().stream().mapToLong(DiskStatus::usedBytes).sum();
    long neededBytes =
        space.allocatedBytes() + space.promisedBytes() + Math.max(0, usedBytes - space.usedBytes());
    return neededBytes <= space.validBytes() / 2
        && space.validBytes() - space.reserveBytes() - neededBytes
            >= SPARE_EXTENTS * state.geometry().extentBytes();
  }
}
