package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.replica.ReplicaHealthCheck;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.ClusterFutures;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.files.FileSegment;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Recovers the extents that a gateway left open: fences their replicas in a new generation,
/// reconciles them, and commits the result.
///
/// A replica that misses a recovery becomes stale. Below a writer's minimum that would allow no
/// write, and leave flushed data on too few current replicas. Such a recovery is therefore
/// postponed until the replicas respond, the minimum is lowered, or repair or a snapshot needs the
/// extent closed.
public final class ExtentRecoveryManager {
  private static final Logger LOG = System.getLogger(ExtentRecoveryManager.class.getName());
  private static final int MAX_RUNNING = 128;

  private final LeaderTermContext term;
  private final ClusterState state;
  private final ReplicaFencer fencer;
  private final ResyncCoordinator resyncCoordinator;
  private final Set<Long> running = new HashSet<>();
  private final Set<Long> stuck = new HashSet<>();
  private final ExtentOpenBarrier openBarrier;
  private final BlockedWriteTracker blockedWrites;

  /// The time at which each extent's recovery was first postponed.
  private final Map<Long, Long> postponedNanos = new HashMap<>();

  private long cursor;

  public ExtentRecoveryManager(
      LeaderTermContext term,
      ReplicaFencer fencer,
      ResyncCoordinator resyncCoordinator,
      ExtentOpenBarrier openBarrier,
      BlockedWriteTracker blockedWrites) {
    this.openBarrier = openBarrier;
    this.blockedWrites = blockedWrites;
    this.term = term;
    this.state = term.state();
    this.fencer = fencer;
    this.resyncCoordinator = resyncCoordinator;
    term.schedulePeriodic(term.timings().heartbeat().dividedBy(4), this::startMore);
  }

  /// Returns the extents that block a lease on their volume because no replica has responded.
  public List<ExtentMetadata> stuckExtents() {
    stuck.removeIf(pid -> recovering(pid).isEmpty());
    return stuck.stream()
        .flatMap(pid -> recovering(pid).stream())
        .filter(extent -> extent.phase() != ExtentMetadata.Phase.LOST)
        .toList();
  }

  private void startMore() {
    postponedNanos.keySet().removeIf(pid -> recovering(pid).isEmpty());
    int freeSlots = MAX_RUNNING - running.size();
    var page = state.recoveringExtents(cursor, freeSlots);
    if (freeSlots > 0) {
      cursor = page.size() < freeSlots ? 0 : page.getLast().pid();
    }
    for (var extent : page) {
      long pid = extent.pid();
      if (fencer.allDown(extent.current())) {
        stuck.add(pid);
      } else if (!postpone(extent, Map.of()) && running.add(pid)) {
        term.onComplete(
            attempt(pid, Map.of(), false),
            _ -> {
              running.remove(pid);
              stuck.remove(pid);
            },
            failure -> {
              LOG.log(Level.DEBUG, "extent recovery failed; will retry", failure);
              term.schedule(term.timings().heartbeat(), () -> running.remove(pid));
            });
      }
    }
  }

  /// If a replica fails, starts over without it, as when opening an extent.
  ///
  /// @param resyncFailed whether an earlier reconciliation failed
  private CompletableFuture<Ack> attempt(long pid, Map<String, Code> failed, boolean resyncFailed) {
    return term.propose(new ClusterMetadataCommand.BeginRecovery(List.of(pid)))
        .thenCompose(begun -> {
          var extent =
              recovering(pid)
                  .filter(it -> it.pendingGeneration() == begun.commandIndex())
                  .orElse(null);
          if (extent == null) {
            return ClusterFutures.done();
          }
          var candidates = candidates(extent, failed);
          if (candidates.isEmpty()) {
            stuck.add(pid);
            return markIfLost(extent)
                .thenCompose(_ ->
                    ClusterException.failure(
                        Code.BUSY, "no replica of extent " + pid + " is responding"));
          }
          if (postpone(extent, failed)) {
            return ClusterException.failure(
                Code.BUSY, "too few replicas of extent " + pid + " are responding");
          }
          return fencer
              .prepare(
                  extent,
                  fencer.chooseReplicas(candidates, List.of(), 1),
                  DatanodeRequest.SessionMode.NONE)
              .thenCompose(result ->
                  result.failed().isEmpty()
                      ? reconcile(extent, result.prepared(), failed, resyncFailed)
                      : attempt(pid, union(failed, result.failed()), resyncFailed));
        });
  }

  /// Decides whether to wait for silent replicas. One that has reported an error is not waited for.
  private boolean postpone(ExtentMetadata extent, Map<String, Code> failed) {
    var writer = Objects.requireNonNull(extent.writer());
    int responsive = fencer.chooseReplicas(candidates(extent, failed), List.of(), 1).size();
    long refusing = failed.values().stream().filter(code -> code != Code.UNREACHABLE).count();
    // A volume without a lease cannot be read until it is recovered, but a segment can.
    if (responsive >= state.minReplicas(writer)
        || responsive + refusing >= extent.current().size()
        || extent.phase() == ExtentMetadata.Phase.LOST
        || (state.lease(writer).isEmpty() && !FileSegment.isSegment(writer))) {
      return false;
    }
    stuck.remove(extent.pid());
    blockedWrites.onRecoveryPostponed(extent, responsive);
    long sinceNanos = postponedNanos.computeIfAbsent(extent.pid(), _ -> term.nanos());
    return !openBarrier.isBlocked(writer, extent.pid())
        || !term.hasElapsed(term.timings().down(), sinceNanos);
  }

  private static List<String> candidates(ExtentMetadata extent, Map<String, Code> failed) {
    return extent.current().stream().filter(node -> !failed.containsKey(node)).toList();
  }

  /// An unreachable datanode may still accept the last gateway's writes and uphold its lease. A
  /// datanode that reports the replica missing does neither.
  private CompletableFuture<Ack> markIfLost(ExtentMetadata extent) {
    if (extent.phase() == ExtentMetadata.Phase.LOST) {
      return ClusterFutures.done();
    }
    return ReplicaHealthCheck.run(term, extent, extent.current())
        .thenCompose(found ->
            found.nodes(ReplicaHealthCheck.ReplicaHealth.LOST).containsAll(extent.current())
                ? term.commit(new ClusterMetadataCommand.MarkLost(extent.pid(), extent.version()))
                : ClusterFutures.done());
  }

  /// Every replica has all flushed writes, so any could be the source. The one with the highest
  /// session position also has every acknowledged write.
  private CompletableFuture<Ack> reconcile(
      ExtentMetadata extent,
      Map<String, DatanodeRequest.PrepareResult> prepared,
      Map<String, Code> failed,
      boolean resyncFailed) {
    var positions = new HashMap<String, DatanodeRequest.@Nullable SessionPosition>();
    prepared.forEach((node, result) -> positions.put(node, result.position()));
    var nodes = new ArrayList<>(prepared.keySet());
    nodes.sort(
        Comparator.comparing(
            positions::get,
            Comparator.nullsLast(
                Comparator.comparingLong(DatanodeRequest.SessionPosition::generation)
                    .thenComparingLong(DatanodeRequest.SessionPosition::sequence)
                    .reversed())));
    var reference = positions.get(nodes.getFirst());
    var differing =
        nodes.stream()
            .filter(node ->
                nodes.size() > 1 && (reference == null || !reference.equals(positions.get(node))))
            .toList();
    return resync(extent, differing, nodes)
        .thenCompose(failures ->
            mustKeepFullReplicas(extent, nodes, failures)
                ? resync(
                    extent,
                    nodes,
                    nodes.stream()
                        .sorted(Comparator.comparing(node -> !failures.containsKey(node)))
                        .toList())
                : CompletableFuture.completedFuture(failures))
        .thenCompose(failures -> {
          if (failures.isEmpty()) {
            return commit(extent, nodes);
          }
          // The first failure may be caused by a source, which the next prepare will detect.
          var evicted = new TreeMap<String, Code>();
          if (resyncFailed) {
            failures.forEach((node, failure) -> evicted.put(node, failure.code()));
          }
          if (evicted.keySet().containsAll(nodes)) {
            evicted.remove(nodes.getFirst());
          }
          return attempt(extent.pid(), union(failed, evicted), true);
        });
  }

  private CompletableFuture<Map<String, ClusterException>> resync(
      ExtentMetadata extent, List<String> targets, List<String> sources) {
    long generation = extent.pendingGeneration();
    return ClusterFutures.collectFailures(
        targets,
        node -> resyncCoordinator.reconcile(extent, node, generation, generation, sources));
  }

  /// Whether replicas that lack the space for the last writes are needed for the minimum, and
  /// cannot be replaced. They then become the source, and the gateway resends those writes.
  private boolean mustKeepFullReplicas(
      ExtentMetadata extent, List<String> nodes, Map<String, ClusterException> failures) {
    var writer = Objects.requireNonNull(extent.writer());
    return !failures.isEmpty()
        && failures.values().stream().allMatch(it -> it.code() == Code.NO_SPACE)
        && nodes.size() - failures.size() < state.minReplicas(writer)
        && state.lease(writer).isPresent()
        && state.placeReplica(extent.pid(), Set.of()) instanceof PlacementResult.None;
  }

  private CompletableFuture<Ack> commit(ExtentMetadata extent, List<String> nodes) {
    var current = extent.current().stream().filter(nodes::contains).toList();
    LOG.log(Level.DEBUG, () -> "recovered extent %d on %s".formatted(extent.pid(), current));
    return term.commit(
        new ClusterMetadataCommand.CommitRecovery(
            extent.pendingGeneration(),
            List.of(new ClusterMetadataCommand.RecoveredExtent(extent.pid(), current))));
  }

  private Optional<ExtentMetadata> recovering(long pid) {
    return state.extent(pid).filter(extent -> extent.phase().needsRecovery());
  }

  private static Map<String, Code> union(Map<String, Code> some, Map<String, Code> others) {
    var all = new TreeMap<>(some);
    all.putAll(others);
    return all;
  }
}
