package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Drains;
import io.lumeo.cluster.master.lease.Inspection;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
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
public final class Relocations {
  private static final Logger LOG = System.getLogger(Relocations.class.getName());

  private final Term term;
  private final FailureDetector detector;
  private final Drains drains;
  private final Syncs syncs;
  private final Mending mending;
  private final Set<Long> claimed = new HashSet<>();
  private final Map<Long, ReplicaCopy> copies = new TreeMap<>();

  public Relocations(
      Term term, FailureDetector detector, Drains drains, Syncs syncs, Mending mending) {
    this.term = term;
    this.detector = detector;
    this.drains = drains;
    this.syncs = syncs;
    this.mending = mending;
  }

  public boolean isClaimed(long pid) {
    return claimed.contains(pid);
  }

  int claimedExtents() {
    return claimed.size();
  }

  public List<ClusterStatus.Copy> copies() {
    return copies.values().stream().map(ReplicaCopy::progress).toList();
  }

  long copiesTo(String node) {
    return copies.values().stream().filter(copy -> copy.target().equals(node)).count();
  }

  /// Claims these extents while `work` runs.
  public CompletableFuture<Done> claim(List<Long> pids, Supplier<CompletableFuture<Done>> work) {
    claimed.addAll(pids);
    return Futures.andFinally(
        work.get(),
        () -> {
          pids.forEach(claimed::remove);
          term.wake();
        });
  }

  /// See [ReplicaCopy].
  CompletableFuture<Done> copy(long pid, String target, String purpose, BooleanSupplier wanted) {
    return copy(pid, target, purpose, wanted, true);
  }

  /// Copies a replica without the rate limit, because a writer is waiting.
  public CompletableFuture<Done> copyAtOnce(long pid, String target, String purpose) {
    return copy(pid, target, purpose, () -> true, false);
  }

  private CompletableFuture<Done> copy(
      long pid, String target, String purpose, BooleanSupplier wanted, boolean limited) {
    LOG.log(
        Level.DEBUG, () -> "%s: copying extent %d to datanode %s".formatted(purpose, pid, target));
    var what =
        new ClusterStatus.Copy(pid, target, purpose, 0, term.state().geometry().extentBytes());
    var copy = new ReplicaCopy(term, detector, drains, syncs, what, wanted);
    copies.put(pid, copy);
    return Futures.recover(
        Futures.andFinally(copy.run(limited), () -> copies.remove(pid)),
        failure -> withdraw(pid, target, failure).thenCompose(_ -> failedFuture(failure)));
  }

  /// A partial replica on a full datanode would only take space from writers.
  private CompletableFuture<Done> withdraw(long pid, String target, ClusterException failure) {
    boolean half =
        term.state()
            .extent(pid)
            .filter(it -> it.located().contains(target) && !it.current().contains(target))
            .isPresent();
    return half && failure.code() == Code.NO_SPACE ? drop(pid, target) : Futures.done();
  }

  /// Drops a replica. A current replica is dropped only if enough others have just been confirmed
  /// healthy.
  public CompletableFuture<Done> drop(long pid, String node) {
    var extent = term.state().extent(pid).orElse(null);
    if (extent == null) {
      return Futures.done();
    }
    if (!extent.current().contains(node)) {
      return term.commit(new Command.DropReplica(pid, extent.version(), node, false));
    }
    return drains.withExtentClosed(
        pid,
        closed -> {
          var others = closed.current().stream().filter(other -> !other.equals(node)).toList();
          return Inspection.of(term, closed, others.stream().filter(detector::answers).toList())
              .thenCompose(found -> dropIfSafe(found, node, others));
        });
  }

  private CompletableFuture<Done> dropIfSafe(Inspection found, String node, List<String> others) {
    var extent = found.extent();
    var sound = found.nodes(Inspection.Verdict.SOUND);
    var unsure = others.stream().filter(other -> !sound.contains(other)).toList();
    unsure.stream()
        .filter(found.verdicts()::containsKey)
        .forEach(other -> mending.suspect(extent.pid(), other));
    if (sound.size() >= extent.replicas()) {
      return term.commit(new Command.DropReplica(extent.pid(), extent.version(), node, false));
    }
    return ClusterException.failure(
        unsure.isEmpty() ? Code.STALE : Code.BUSY,
        "the replica on %s is kept until the one on %s is up and healthy"
            .formatted(node, String.join(", ", unsure)));
  }
}
