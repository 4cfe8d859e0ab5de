package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.repair.Syncs;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Recovers the extents that a gateway left open: fences their replicas in a new generation,
/// reconciles them, and commits the result.
public final class Recovery {
  private static final Logger LOG = System.getLogger(Recovery.class.getName());
  private static final int MAX_RUNNING = 128;

  private final Term term;
  private final ClusterState state;
  private final Fencing fencing;
  private final Syncs syncs;
  private final Set<Long> running = new HashSet<>();
  private final Set<Long> stuck = new HashSet<>();
  private long cursor;

  public Recovery(Term term, Fencing fencing, Syncs syncs) {
    this.term = term;
    this.state = term.state();
    this.fencing = fencing;
    this.syncs = syncs;
    term.every(term.timings().heartbeat().dividedBy(4), this::startMore);
  }

  /// Returns the extents that block a lease on their volume because no replica has responded.
  public List<Extent> stuckExtents() {
    stuck.removeIf(pid -> recovering(pid).isEmpty());
    return stuck.stream()
        .flatMap(pid -> recovering(pid).stream())
        .filter(extent -> extent.phase() != Extent.Phase.LOST)
        .toList();
  }

  private void startMore() {
    int room = MAX_RUNNING - running.size();
    var page = state.recoveringExtents(cursor, room);
    if (room > 0) {
      cursor = page.size() < room ? 0 : page.getLast().pid();
    }
    for (var extent : page) {
      long pid = extent.pid();
      if (fencing.allDown(extent.current())) {
        stuck.add(pid);
      } else if (running.add(pid)) {
        term.when(
            attempt(pid, Set.of(), false),
            _ -> {
              running.remove(pid);
              stuck.remove(pid);
            },
            failure -> {
              LOG.log(Level.DEBUG, "extent recovery failed; will retry", failure);
              term.after(term.timings().heartbeat(), () -> running.remove(pid));
            });
      }
    }
  }

  /// If a replica fails, starts over without it, as when opening an extent.
  ///
  /// @param syncFailed whether an earlier reconciliation failed
  private CompletableFuture<Done> attempt(long pid, Set<String> failed, boolean syncFailed) {
    return term.propose(new Command.BeginRecovery(List.of(pid)))
        .thenCompose(begun -> {
          var extent = recovering(pid).filter(it -> it.pending() == begun.decision()).orElse(null);
          if (extent == null) {
            return Futures.done();
          }
          var candidates =
              extent.current().stream().filter(node -> !failed.contains(node)).toList();
          if (candidates.isEmpty()) {
            stuck.add(pid);
            return markIfLost(extent)
                .thenCompose(_ ->
                    ClusterException.failure(
                        Code.BUSY, "no replica of extent " + pid + " is responding"));
          }
          return fencing
              .prepare(
                  extent, fencing.choose(candidates, List.of(), 1), DatanodeRequest.Session.NONE)
              .thenCompose(result ->
                  result.failed().isEmpty()
                      ? reconcile(extent, result.prepared(), failed, syncFailed)
                      : attempt(pid, union(failed, result.failed().keySet()), syncFailed));
        });
  }

  /// An unreachable datanode may still accept the last gateway's writes and uphold its lease. A
  /// datanode that reports the replica missing does neither.
  private CompletableFuture<Done> markIfLost(Extent extent) {
    if (extent.phase() == Extent.Phase.LOST) {
      return Futures.done();
    }
    return Inspection.of(term, extent, extent.current())
        .thenCompose(found ->
            found.nodes(Inspection.Verdict.LOST).containsAll(extent.current())
                ? term.commit(new Command.MarkLost(extent.pid(), extent.version()))
                : Futures.done());
  }

  /// Every replica has all flushed writes, so any could be the source. The one with the highest
  /// session position also has every acknowledged write.
  private CompletableFuture<Done> reconcile(
      Extent extent,
      Map<String, DatanodeRequest.PrepareResult> prepared,
      Set<String> failed,
      boolean syncFailed) {
    var positions = new HashMap<String, DatanodeRequest.@Nullable Position>();
    prepared.forEach((node, result) -> positions.put(node, result.position()));
    var nodes = new ArrayList<>(prepared.keySet());
    nodes.sort(
        Comparator.comparing(
            positions::get,
            Comparator.nullsLast(
                Comparator.comparingLong(DatanodeRequest.Position::generation)
                    .thenComparingLong(DatanodeRequest.Position::sequence)
                    .reversed())));
    var model = positions.get(nodes.getFirst());
    var differing =
        nodes.stream()
            .filter(
                node -> nodes.size() > 1 && (model == null || !model.equals(positions.get(node))))
            .toList();
    return Futures.failures(
            differing,
            node -> syncs.reconcile(extent, node, extent.pending(), extent.pending(), nodes))
        .thenCompose(failures -> {
          if (failures.isEmpty()) {
            return commit(extent, nodes);
          }
          // The first failure may be caused by a source, which the next prepare will detect.
          var struck = new TreeSet<>(syncFailed ? failures.keySet() : Set.of());
          if (struck.containsAll(nodes)) {
            struck.remove(nodes.getFirst());
          }
          return attempt(extent.pid(), union(failed, struck), true);
        });
  }

  private CompletableFuture<Done> commit(Extent extent, List<String> nodes) {
    var current = extent.current().stream().filter(nodes::contains).toList();
    LOG.log(Level.DEBUG, () -> "recovered extent %d on %s".formatted(extent.pid(), current));
    return term.commit(
        new Command.CommitRecovery(
            extent.pending(), List.of(new Command.Recovered(extent.pid(), current))));
  }

  private Optional<Extent> recovering(long pid) {
    return state.extent(pid).filter(extent -> extent.phase().needsRecovery());
  }

  private static Set<String> union(Set<String> some, Set<String> others) {
    var all = new TreeSet<>(some);
    all.addAll(others);
    return all;
  }
}
