package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ExtentCloser;
import io.lumeo.cluster.master.replica.ReplicaHealthCheck;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Copies and drops replicas for repair, decommission and rebalance. It tracks claimed extents, so
/// that only one procedure works on each at a time.
public final class ReplicaMover {
  private static final Logger LOG = System.getLogger(ReplicaMover.class.getName());

  private final LeaderTermContext term;
  private final FailureDetector detector;
  private final ExtentCloser closer;
  private final ResyncCoordinator resyncCoordinator;
  private final ReplicaRepairer repairer;
  private final Set<Long> claimed = new HashSet<>();
  private final Map<Long, ReplicaCopyTask> copies = new TreeMap<>();

  public ReplicaMover(
      LeaderTermContext term,
      FailureDetector detector,
      ExtentCloser closer,
      ResyncCoordinator resyncCoordinator,
      ReplicaRepairer repairer) {
    this.term = term;
    this.detector = detector;
    this.closer = closer;
    this.resyncCoordinator = resyncCoordinator;
    this.repairer = repairer;
  }

  public boolean isClaimed(long pid) {
    return claimed.contains(pid);
  }

  int claimedExtents() {
    return claimed.size();
  }

  public List<ClusterStatus.CopyProgress> copies() {
    return copies.values().stream().map(ReplicaCopyTask::progress).toList();
  }

  long copiesTo(String node) {
    return copies.values().stream().filter(copy -> copy.target().equals(node)).count();
  }

  /// Claims these extents while `work` runs.
  public CompletableFuture<Ack> claim(List<Long> pids, Supplier<CompletableFuture<Ack>> work) {
    claimed.addAll(pids);
    return ClusterFutures.andFinally(
        work.get(),
        () -> {
          pids.forEach(claimed::remove);
          term.signalWaiters();
        });
  }

  /// See [ReplicaCopyTask].
  CompletableFuture<Ack> copy(
      long pid, String target, String purpose, BooleanSupplier stillNeeded) {
    return copy(pid, target, purpose, stillNeeded, true);
  }

  /// Copies a replica without the rate limit, because a writer is waiting.
  public CompletableFuture<Ack> copyUnthrottled(long pid, String target, String purpose) {
    return copy(pid, target, purpose, () -> true, false);
  }

  private CompletableFuture<Ack> copy(
      long pid, String target, String purpose, BooleanSupplier stillNeeded, boolean throttled) {
    LOG.log(
        Level.DEBUG, () -> "%s: copying extent %d to datanode %s".formatted(purpose, pid, target));
    var progress =
        new ClusterStatus.CopyProgress(
            pid, target, purpose, 0, term.state().geometry().extentBytes());
    var copy =
        new ReplicaCopyTask(term, detector, closer, resyncCoordinator, progress, stillNeeded);
    copies.put(pid, copy);
    return ClusterFutures.recover(
        ClusterFutures.andFinally(copy.run(throttled), () -> copies.remove(pid)),
        failure -> dropPartialCopy(pid, target, failure).thenCompose(_ -> failedFuture(failure)));
  }

  /// A partial replica on a full datanode would only take space from writers.
  private CompletableFuture<Ack> dropPartialCopy(
      long pid, String target, ClusterException failure) {
    boolean partial =
        term.state()
            .extent(pid)
            .filter(it -> it.located().contains(target) && !it.current().contains(target))
            .isPresent();
    return partial && failure.code() == Code.NO_SPACE ? drop(pid, target) : ClusterFutures.done();
  }

  /// Drops a replica. A current replica is dropped only if enough others have just been confirmed
  /// healthy.
  public CompletableFuture<Ack> drop(long pid, String node) {
    var extent = term.state().extent(pid).orElse(null);
    if (extent == null) {
      return ClusterFutures.done();
    }
    if (!extent.current().contains(node)) {
      return term.commit(
          new ClusterMetadataCommand.DropReplica(pid, extent.version(), node, false));
    }
    return closer.withExtentClosed(
        pid,
        closed -> {
          var others = closed.current().stream().filter(other -> !other.equals(node)).toList();
          return ReplicaHealthCheck.run(
                  term, closed, others.stream().filter(detector::isResponsive).toList())
              .thenCompose(check -> dropIfSafe(check, node, others));
        });
  }

  private CompletableFuture<Ack> dropIfSafe(
      ReplicaHealthCheck check, String node, List<String> others) {
    var extent = check.extent();
    var healthy = check.nodes(ReplicaHealthCheck.ReplicaHealth.HEALTHY);
    var unconfirmed = others.stream().filter(other -> !healthy.contains(other)).toList();
    unconfirmed.stream()
        .filter(check.healthByNode()::containsKey)
        .forEach(other -> repairer.markSuspect(extent.pid(), other));
    if (healthy.size() >= extent.replicas()) {
      return term.commit(
          new ClusterMetadataCommand.DropReplica(extent.pid(), extent.version(), node, false));
    }
    return ClusterException.failure(
        unconfirmed.isEmpty() ? Code.STALE : Code.BUSY,
        "the replica on %s is kept until the replica on %s is up and healthy"
            .formatted(node, String.join(", ", unconfirmed)));
  }
}
