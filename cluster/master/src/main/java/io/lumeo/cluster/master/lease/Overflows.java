package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.repair.Relocations;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Target;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.MasterRequest;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Relocates an extent whose datanodes are all full, while its writer waits. A child is created on
/// its parent's datanodes, so a write could otherwise run out of space in a cluster with plenty
/// free.
///
/// This is best effort: if it fails, the retried write reports the error.
public final class Overflows {
  private static final Logger LOG = System.getLogger(Overflows.class.getName());

  private final Term term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final Drains drains;
  private final Relocations relocations;
  private final Set<Long> moving = new HashSet<>();

  public Overflows(Term term, FailureDetector detector, Drains drains, Relocations relocations) {
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.drains = drains;
    this.relocations = relocations;
  }

  public CompletableFuture<Done> makeRoom(MasterRequest.MakeRoom request) {
    var extent =
        state
            .slot(request.lease().volume(), request.slot())
            .flatMap(slot -> state.extent(slot.pid()))
            .orElse(null);
    if (extent == null) {
      return Futures.done();
    }
    long pid = extent.pid();
    if (!moving.contains(pid) && isStuck(extent, request) && hasWayOut(extent, request)) {
      moving.add(pid);
      term.background(
          Futures.andFinally(
              move(extent, request.full()),
              () -> {
                moving.remove(pid);
                term.wake();
              }));
    }
    return term.until(() -> !moving.contains(pid), term.timings().heartbeat())
        .thenCompose(ended ->
            ended
                ? Futures.done()
                : ClusterException.failure(
                    Code.BUSY, "the extent is being moved to datanodes with free space"));
  }

  /// False if the request is a delayed duplicate and the gateway is writing in a later generation.
  private static boolean isStuck(Extent extent, MasterRequest.MakeRoom request) {
    return extent.generation() != 0
        && request.full().containsAll(extent.current())
        && (extent.phase() != Extent.Phase.OPEN || extent.generation() == request.seenGeneration());
  }

  /// Replicas that stay behind will be evicted, so at least the volume's minimum must move.
  private boolean hasWayOut(Extent extent, MasterRequest.MakeRoom request) {
    var unfit = unfit(request.full());
    int needed = state.volume(request.lease().volume()).orElseThrow().options().minReplicas();
    for (int found = 0; found < needed; found++) {
      if (!(state.placeReplica(extent.pid(), unfit) instanceof Target.Found(var node))) {
        return false;
      }
      unfit.add(node);
    }
    return true;
  }

  /// The gateway cannot flush and therefore cannot close the extent, so it is closed forcibly.
  private CompletableFuture<Done> move(Extent extent, List<String> full) {
    long pid = extent.pid();
    LOG.log(
        Level.WARNING,
        () -> "datanodes %s are full; relocating extent %d".formatted(full, pid));
    var taken =
        extent.phase() == Extent.Phase.OPEN
            ? term.commit(new Command.AbandonOpen(pid, extent.version()))
            : Futures.done();
    return taken.thenCompose(_ ->
        drains.withExtentClosed(
            pid,
            _ ->
                term.until(() -> !relocations.isClaimed(pid), term.timings().down())
                    .thenCompose(free ->
                        free
                            ? relocations.claim(List.of(pid), () -> replace(pid, full))
                            : Futures.done())));
  }

  /// Replaces the replicas on full datanodes one by one, as long as a target exists.
  private CompletableFuture<Done> replace(long pid, List<String> full) {
    var steps = Futures.done();
    for (var from : full) {
      steps =
          steps.thenCompose(_ ->
              state.placeReplica(pid, unfit(full)) instanceof Target.Found(var to)
                      && !hasLeft(pid, full)
                  ? relocations
                      .copyAtOnce(pid, to, "overflow")
                      .thenCompose(_ -> dropIfSurplus(pid, from))
                  : Futures.done());
    }
    return steps;
  }

  /// Repair may have added some of the replicas meanwhile.
  private boolean hasLeft(long pid, List<String> full) {
    return state
        .extent(pid)
        .filter(it ->
            it.current().stream().filter(node -> !full.contains(node)).count() < it.replicas())
        .isEmpty();
  }

  private CompletableFuture<Done> dropIfSurplus(long pid, String node) {
    return state.extent(pid).filter(it -> it.current().size() > it.replicas()).isPresent()
        ? relocations.drop(pid, node)
        : Futures.done();
  }

  /// A target needs space for a full extent, or the extent would soon have to move again.
  private Set<String> unfit(List<String> full) {
    var unfit = new TreeSet<>(full);
    for (var node : state.nodes()) {
      var space = state.space(node.id()).orElseThrow();
      if (!detector.answers(node.id())
          || space.validBytes() - space.usedBytes() < state.geometry().extentBytes()) {
        unfit.add(node.id());
      }
    }
    return unfit;
  }
}
