package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ExtentCloser;
import io.lumeo.cluster.master.replica.ReplicaHealthCheck;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.problem.RemedyAction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Repairs current replicas that are damaged or lost. A damaged replica is repaired in place from
/// the others. A lost replica is evicted so that it is copied again, but only if another replica
/// has just responded, because its disk may yet return with the only copy.
public final class ReplicaRepairer {
  private static final Logger LOG = System.getLogger(ReplicaRepairer.class.getName());
  private static final int MAX_RUNNING = 16;

  /// Each attempt briefly closes the extent, so retries back off, up to this factor.
  private static final int MAX_BACKOFF_FACTOR = 15;

  /// The repair state of an extent with suspect replicas.
  private static final class RepairTask {
    final Set<String> suspects = new TreeSet<>();
    @Nullable ReplicaHealthCheck healthCheck;
    @Nullable String waitReason;
    int failures;
    long failedNanos;
    boolean running;
  }

  private final LeaderTermContext term;
  private final FailureDetector detector;
  private final ExtentCloser closer;
  private final ResyncCoordinator resyncCoordinator;
  private final Map<Long, RepairTask> tasks = new LinkedHashMap<>();
  private final Map<String, Long> lossLoggedNanos = new HashMap<>();
  private int running;
  private long repairedReplicas;

  public ReplicaRepairer(
      LeaderTermContext term,
      FailureDetector detector,
      ExtentCloser closer,
      ResyncCoordinator resyncCoordinator) {
    this.term = term;
    this.detector = detector;
    this.closer = closer;
    this.resyncCoordinator = resyncCoordinator;
    term.schedulePeriodic(term.timings().heartbeat(), this::startMore);
  }

  /// Marks a replica as suspect. Reports may be stale, so it is checked again before any action.
  public void markSuspect(long pid, String node) {
    tasks.computeIfAbsent(pid, _ -> new RepairTask()).suspects.add(node);
  }

  /// Handles a [ClusterFileRequest.RepairFragment]. Fragments are never open, so no drain is
  /// needed.
  public CompletableFuture<ClusterFileRequest.RepairFragmentReply> repairFragment(long pid) {
    var extent = term.state().extent(pid).orElse(null);
    if (extent == null) {
      return ClusterException.failure(Code.NOT_FOUND, "extent " + pid + " does not exist");
    }
    if (term.state().stripes().ofFragment(pid).isEmpty()) {
      return ClusterException.failure(
          Code.INVALID,
          "extent %d is replicated and has no fragments; repair it from a replica".formatted(pid));
    }
    var node = extent.current().stream().filter(detector::isResponsive).findFirst().orElse(null);
    if (node == null) {
      return ClusterException.failure(
          Code.BUSY,
          "fragment %d has no available replica and will be rebuilt automatically".formatted(pid),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}"));
    }
    markSuspect(pid, node);
    return resyncCoordinator
        .reconcile(
            extent, node, term.state().lastCommandIndex(), extent.generation(), List.of(node))
        .thenCompose(last ->
            ReplicaHealthCheck.run(term, extent, List.of(node))
                .thenCompose(after ->
                    after.nodes(ReplicaHealthCheck.ReplicaHealth.HEALTHY).isEmpty()
                        ? ClusterException.failure(
                            Code.DAMAGED,
                            ("fragment %d is damaged, and too few other fragments are"
                                    + " available to rebuild it; bring datanodes back, or upload its"
                                    + " files again")
                                .formatted(pid))
                        : CompletableFuture.completedFuture(
                            new ClusterFileRequest.RepairFragmentReply(node, last.copiedBytes()))));
  }

  public long repairedReplicas() {
    return repairedReplicas;
  }

  public int damagedExtents() {
    return (int)
        healthChecks()
            .filter(check -> !check.nodes(ReplicaHealthCheck.ReplicaHealth.DAMAGED).isEmpty())
            .count();
  }

  /// Returns the extents whose datanodes are up but have all lost their replica.
  public Set<Long> lostExtents() {
    return healthChecks()
        .filter(ReplicaHealthCheck::isLost)
        .map(check -> check.extent().pid())
        .collect(Collectors.toSet());
  }

  /// Whether it is one of the [#lostExtents].
  public boolean isLost(long pid) {
    return Optional.ofNullable(tasks.get(pid))
        .map(task -> task.healthCheck)
        .filter(ReplicaHealthCheck::isLost)
        .isPresent();
  }

  public Stream<String> waitReasons() {
    return tasks.values().stream().flatMap(task -> Stream.ofNullable(task.waitReason));
  }

  private Stream<ReplicaHealthCheck> healthChecks() {
    return tasks.values().stream().flatMap(task -> Stream.ofNullable(task.healthCheck));
  }

  private void startMore() {
    var due = new ArrayList<Long>();
    for (var entry : tasks.entrySet()) {
      var task = entry.getValue();
      if (running + due.size() >= MAX_RUNNING) {
        break;
      }
      var backoff =
          term.timings().replica().multipliedBy(Math.min(task.failures, MAX_BACKOFF_FACTOR));
      if (!task.running && (task.failures == 0 || term.hasElapsed(backoff, task.failedNanos))) {
        due.add(entry.getKey());
      }
    }
    due.forEach(this::start);
  }

  private void start(long pid) {
    // Requeue at the end, so that tasks that cannot finish do not starve others.
    var task = Objects.requireNonNull(tasks.remove(pid));
    var extent = term.state().extent(pid).orElse(null);
    if (extent == null) {
      return;
    }
    tasks.put(pid, task);
    task.running = true;
    running++;
    var work =
        inspect(extent, task)
            .thenCompose(check ->
                nextAction(check).isEmpty()
                    ? failIfUnresolved(check, task)
                    : closer.withExtentClosed(
                        pid,
                        closed ->
                            inspect(closed, task)
                                .thenCompose(again ->
                                    nextAction(again)
                                        .map(Supplier::get)
                                        .orElseGet(ClusterFutures::done))));
    term.onComplete(
        work, _ -> finish(pid, task, null), failure -> finish(pid, task, failure.getMessage()));
  }

  private void finish(long pid, RepairTask task, @Nullable String failure) {
    running--;
    task.running = false;
    task.waitReason = failure;
    task.failures = failure == null ? 0 : task.failures + 1;
    task.failedNanos = term.nanos();
    if (task.suspects.isEmpty()) {
      tasks.remove(pid);
    }
    term.schedule(
        failure == null ? Duration.ofMillis(10) : term.timings().heartbeat(), this::startMore);
  }

  private CompletableFuture<ReplicaHealthCheck> inspect(ExtentMetadata extent, RepairTask task) {
    var suspected = List.copyOf(task.suspects);
    task.suspects.clear();
    return ReplicaHealthCheck.run(
            term, extent, extent.current().stream().filter(detector::isResponsive).toList())
        .thenApply(check -> {
          for (var node : extent.current()) {
            var health = check.healthByNode().get(node);
            if (health == null
                ? suspected.contains(node)
                : health != ReplicaHealthCheck.ReplicaHealth.HEALTHY) {
              task.suspects.add(node);
            }
          }
          task.healthCheck = check;
          return check;
        });
  }

  /// Returns the next repair action, if any is possible.
  private Optional<Supplier<CompletableFuture<Ack>>> nextAction(ReplicaHealthCheck check) {
    var lost = check.nodes(ReplicaHealthCheck.ReplicaHealth.LOST);
    var damaged = check.nodes(ReplicaHealthCheck.ReplicaHealth.DAMAGED);
    if (!lost.isEmpty() && check.hasSource()) {
      return Optional.of(() -> evict(check.extent(), lost.getFirst()));
    }
    // Even without another source: the damaged blocks may have been overwritten since.
    if (!damaged.isEmpty()) {
      return Optional.of(() -> repair(check.extent(), damaged.getFirst(), check.sources()));
    }
    return Optional.empty();
  }

  private static CompletableFuture<Ack> failIfUnresolved(
      ReplicaHealthCheck check, RepairTask task) {
    if (task.suspects.isEmpty()) {
      return ClusterFutures.done();
    }
    var nodes = String.join(", ", task.suspects);
    var reason =
        !check.nodes(ReplicaHealthCheck.ReplicaHealth.LOST).isEmpty()
            ? "the replica on %s is missing and no other replica is responding; bring"
                + " that datanode's disk or another replica back online"
            : "datanode %s has not reported the health of its replica";
    return ClusterException.failure(Code.BUSY, reason.formatted(nodes));
  }

  private CompletableFuture<Ack> evict(ExtentMetadata extent, String node) {
    var loggedNanos = lossLoggedNanos.get(node);
    if (loggedNanos == null || term.hasElapsed(Duration.ofMinutes(1), loggedNanos)) {
      lossLoggedNanos.put(node, term.nanos());
      LOG.log(
          Level.WARNING,
          () ->
              "datanode %s has lost replicas, starting with extent %d; they will be copied again"
                  .formatted(node, extent.pid()));
    }
    return term.commit(
        new ClusterMetadataCommand.DropReplica(extent.pid(), extent.version(), node, true));
  }

  /// The command index precedes all future generations, so a delayed duplicate has no effect.
  private CompletableFuture<Ack> repair(ExtentMetadata extent, String node, List<String> sources) {
    if (term.state()
        .extent(extent.pid())
        .filter(now -> now.version() == extent.version())
        .isEmpty()) {
      return ClusterFutures.done();
    }
    var others = sources.stream().filter(source -> !source.equals(node)).toList();
    var selfFirst = Stream.concat(Stream.of(node), others.stream()).toList();
    return resyncCoordinator
        .reconcile(extent, node, term.state().lastCommandIndex(), extent.generation(), selfFirst)
        .thenCompose(_ -> ReplicaHealthCheck.run(term, extent, List.of(node)))
        .thenCompose(after -> {
          if (after.nodes(ReplicaHealthCheck.ReplicaHealth.HEALTHY).isEmpty()) {
            return ClusterException.failure(
                Code.DAMAGED,
                ("the replica on %s is damaged, and no reachable replica has the affected"
                        + " blocks; bring a replica back online, or restore from a backup")
                    .formatted(node));
          }
          boolean fragment = term.state().stripes().ofFragment(extent.pid()).isPresent();
          if (others.isEmpty() && !fragment) {
            return ClusterFutures.done();
          }
          repairedReplicas++;
          LOG.log(
              Level.WARNING,
              () ->
                  "checksum error in extent %d on datanode %s: repaired from %s"
                      .formatted(
                          extent.pid(), node, fragment ? "its stripe" : String.join(", ", others)));
          return ClusterFutures.done();
        });
  }
}
