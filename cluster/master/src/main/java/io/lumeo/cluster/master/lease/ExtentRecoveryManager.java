package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.replica.ReplicaHealthCheck;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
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
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Closes extents, at a gateway's request or after it has left them open: fences their replicas in
/// a new generation, reconciles them, and commits the result. No replica changes in the committed
/// generation, so an earlier image of a replica has an older one.
///
/// A replica that misses a recovery becomes stale. Below a writer's minimum that would allow no
/// write, and leave flushed data on too few current replicas. Such a recovery is therefore
/// postponed until the replicas respond, the minimum is lowered, or repair or a snapshot needs the
/// extent closed.
public final class ExtentRecoveryManager {
  private static final Logger LOG = System.getLogger(ExtentRecoveryManager.class.getName());
  private static final int MAX_RUNNING = 128;

  /// The last write of a replica that does not know it, as after a resync.
  private static final long UNKNOWN = Long.MAX_VALUE;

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

  /// Starts to close a gateway's extents, and waits for that for up to a heartbeat.
  public CompletableFuture<Ack> close(MasterRequest.CloseExtents request) {
    var pids = request.extents().stream().map(MasterRequest.ExtentGeneration::pid).toList();
    return ClusterFutures.all(
            request.extents().stream().map(it -> endSession(request.lease(), it)).toList())
        .thenCompose(_ -> {
          startMore();
          return term.awaitCondition(
              () -> pids.stream().allMatch(pid -> recovering(pid).isEmpty()),
              term.timings().heartbeat());
        })
        .thenApply(_ -> Ack.OK);
  }

  /// Returns the extents that block a lease on their volume because no replica has responded.
  public List<ExtentMetadata> stuckExtents() {
    stuck.removeIf(pid -> recovering(pid).isEmpty());
    return stuck.stream()
        .flatMap(pid -> recovering(pid).stream())
        .filter(extent -> extent.phase() != ExtentMetadata.Phase.LOST)
        .toList();
  }

  private CompletableFuture<Ack> endSession(
      VolumeLease lease, MasterRequest.ExtentGeneration closing) {
    var extent =
        state
            .extent(closing.pid())
            .filter(it -> it.generation() == closing.generation())
            .filter(it -> lease.volume().equals(it.writer()))
            .orElse(null);
    if (extent == null) {
      return ClusterFutures.done();
    }
    if (closing.flushed() != null) {
      fencer.onReport(
          extent.pid(),
          new ReplicaFencer.SessionReport(lease, extent.generation(), closing.flushed(), true));
    }
    return extent.phase() == ExtentMetadata.Phase.OPEN && extent.pendingGeneration() == 0
        ? term.commit(new ClusterMetadataCommand.AbortOpen(extent.pid(), extent.version()))
        : ClusterFutures.done();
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
            attempt(pid, Map.of(), false, Map.of()),
            _ -> {
              running.remove(pid);
              stuck.remove(pid);
              if (running.isEmpty()) {
                startMore();
              }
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
  /// @param reconciled the last writes that the replicas have if they are still as the previous
  ///   attempt has reconciled them; otherwise empty
  private CompletableFuture<Ack> attempt(
      long pid, Map<String, Code> failed, boolean resyncFailed, Map<String, Long> reconciled) {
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
              .thenCompose(result -> {
                if (!result.failed().isEmpty()) {
                  return attempt(pid, union(failed, result.failed()), resyncFailed, reconciled);
                }
                var prepared = result.prepared();
                return fencer.wasClosedByGateway(pid)
                        || reconciled.entrySet().containsAll(lastWrites(prepared).entrySet())
                    ? commit(extent, List.copyOf(prepared.keySet()))
                    : reconcile(extent, prepared, failed, resyncFailed);
              });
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

  /// The source is a replica with the latest write, which a reverted one lacks. Among those, the
  /// one with the highest session position has every acknowledged write.
  private CompletableFuture<Ack> reconcile(
      ExtentMetadata extent,
      Map<String, DatanodeRequest.PrepareResult> prepared,
      Map<String, Code> failed,
      boolean resyncFailed) {
    var positions = new HashMap<String, DatanodeRequest.@Nullable SessionPosition>();
    prepared.forEach((node, result) -> positions.put(node, result.position()));
    var lastWrites = lastWrites(prepared);
    long latest =
        lastWrites.values().stream().filter(it -> it != UNKNOWN).max(Long::compare).orElse(0L);
    ToLongFunction<String> lastWrite = node -> Objects.requireNonNull(lastWrites.get(node));
    var nodes = new ArrayList<>(prepared.keySet());
    nodes.sort(
        Comparator.<String>comparingLong(node -> -Math.min(lastWrite.applyAsLong(node), latest))
            .thenComparing(
                positions::get,
                Comparator.nullsLast(
                    Comparator.comparingLong(DatanodeRequest.SessionPosition::generation)
                        .thenComparingLong(DatanodeRequest.SessionPosition::sequence)
                        .reversed()))
            .thenComparing(node -> lastWrite.applyAsLong(node) != UNKNOWN));
    var reference = positions.get(nodes.getFirst());
    var differing =
        nodes.stream()
            .filter(node ->
                nodes.size() > 1 && (reference == null || !reference.equals(positions.get(node))))
            .toList();
    if (differing.isEmpty()) {
      return commit(extent, nodes);
    }
    return resync(extent, differing, nodes, lastWrites)
        .thenCompose(failures ->
            mustKeepFullReplicas(extent, nodes, failures)
                ? resync(
                    extent,
                    nodes,
                    nodes.stream()
                        .sorted(Comparator.comparing(node -> !failures.containsKey(node)))
                        .toList(),
                    lastWrites)
                : CompletableFuture.completedFuture(failures))
        .thenCompose(failures -> {
          if (failures.isEmpty()) {
            // They have changed in this generation, so it takes another to close the extent.
            return attempt(extent.pid(), failed, resyncFailed, lastWrites);
          }
          // The first failure may be caused by a source, which the next prepare will detect.
          var evicted = new TreeMap<String, Code>();
          if (resyncFailed) {
            failures.forEach((node, failure) -> evicted.put(node, failure.code()));
          }
          if (evicted.keySet().containsAll(nodes)) {
            evicted.remove(nodes.getFirst());
          }
          return attempt(extent.pid(), union(failed, evicted), true, Map.of());
        });
  }

  private static Map<String, Long> lastWrites(Map<String, DatanodeRequest.PrepareResult> prepared) {
    var lastWrites = new HashMap<String, Long>();
    prepared.forEach((node, result) ->
        lastWrites.put(node, Objects.requireNonNullElse(result.lastWrite(), UNKNOWN)));
    return lastWrites;
  }

  /// Reconciles the targets, and updates `lastWrites` to what they will then report.
  private CompletableFuture<Map<String, ClusterException>> resync(
      ExtentMetadata extent,
      List<String> targets,
      List<String> sources,
      Map<String, Long> lastWrites) {
    targets.forEach(node -> lastWrites.put(node, UNKNOWN));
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
