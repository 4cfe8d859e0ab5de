package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Inspection;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.ReplicaState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Reconciles a datanode's replicas with the metadata: deletes garbage, updates provisioning, and
/// passes missing, stale or damaged replicas to [Mending]. It processes one bounded batch per
/// heartbeat, and is idle while nothing changes.
final class Audit {
  private static final int STEP = 2000;

  private final Term term;
  private final ClusterState state;
  private final Mending mending;
  private final String node;
  private Pids present = new Pids();

  /// Extents whose first open was abandoned after it had created an empty replica. That replica is
  /// not current, so the state does not track its provisioning, but it may reserve space.
  private final Set<Long> abandoned = new TreeSet<>();

  private long garbageCursor;
  private long missingCursor;

  /// The command index of the last clean pass of each scan. A scan is repeated when the index
  /// changes.
  private long garbageDecision = -1;

  private long missingDecision = -1;
  private CompletableFuture<Done> commands = Futures.done();

  Audit(Term term, Mending mending, String node) {
    this.term = term;
    this.state = term.state();
    this.mending = mending;
    this.node = node;
  }

  /// Clears the known replicas before a full listing.
  void forgetAll() {
    present = new Pids();
    missingDecision = -1;
  }

  void take(DatanodeRequest.ReplicaReport report) {
    if (report.state() == ReplicaState.ABSENT) {
      present.remove(report.pid());
    } else {
      present.add(report.pid());
      if (!state.isWanted(report.pid(), node)) {
        garbageDecision = -1;
      }
    }
    state
        .extent(report.pid())
        .filter(extent -> extent.current().contains(node))
        .filter(extent -> Inspection.judge(extent, report) != Inspection.Verdict.SOUND)
        .ifPresent(extent -> mending.suspect(extent.pid(), node));
  }

  /// Processes the next batch.
  ///
  /// @param listedDecision the reports reflect all commands up to this index
  void step(long listedDecision) {
    findMissing(listedDecision);
    if (commands.isDone()) {
      commands = Futures.all(List.of(deleteGarbage(), provision()));
      term.background(commands);
    }
  }

  private void findMissing(long listedDecision) {
    if (missingCursor == 0) {
      if (missingDecision == listedDecision) {
        return;
      }
      missingDecision = listedDecision;
    }
    var extents = state.extentsOn(node, missingCursor, STEP);
    missingCursor = extents.size() < STEP ? 0 : extents.getLast().pid();
    for (var extent : extents) {
      if (extent.version() <= listedDecision
          && extent.current().contains(node)
          && !present.contains(extent.pid())) {
        mending.suspect(extent.pid(), node);
      }
      if (extent.generation() == 0
          && extent.phase() == Extent.Phase.CLOSED
          && extent.provisioned() > 0
          && present.contains(extent.pid())) {
        abandoned.add(extent.pid());
      }
    }
  }

  /// Safe even on a deposed leader, because the datanode keeps any replica that has applied a later
  /// command.
  private CompletableFuture<Done> deleteGarbage() {
    if (garbageCursor == 0) {
      if (garbageDecision == state.lastDecision()) {
        return Futures.done();
      }
      garbageDecision = state.lastDecision();
    }
    var pids = present.after(garbageCursor, STEP);
    garbageCursor = pids.size() < STEP ? 0 : pids.getLast();
    var garbage = pids.stream().filter(pid -> !state.isWanted(pid, node)).toList();
    if (garbage.isEmpty()) {
      return Futures.done();
    }
    garbageDecision = -1;
    return term.ask(
        node, new DatanodeRequest.Delete(state.lastDecision(), garbage), term.timings().down());
  }

  private CompletableFuture<Done> provision() {
    record Kind(long decision, boolean thin, boolean pinned) {}
    var byKind = new LinkedHashMap<Kind, List<Long>>();
    var extents = new ArrayList<>(state.extentsToProvision(node, 0, STEP));
    var empty = List.copyOf(abandoned);
    empty.forEach(pid -> state.extent(pid).ifPresent(extents::add));
    for (var extent : extents) {
      var kind = new Kind(extent.provisioned(), extent.thin(), extent.pinned());
      byKind.computeIfAbsent(kind, _ -> new ArrayList<>()).add(extent.pid());
    }
    var calls = new ArrayList<CompletableFuture<Done>>();
    byKind.forEach((kind, pids) -> {
      var request =
          new DatanodeRequest.Provision(kind.decision(), pids, kind.thin(), kind.pinned());
      calls.add(term.ask(node, request, term.timings().down()));
    });
    return Futures.all(calls)
        .thenApply(done -> {
          empty.forEach(abandoned::remove);
          return done;
        });
  }
}
