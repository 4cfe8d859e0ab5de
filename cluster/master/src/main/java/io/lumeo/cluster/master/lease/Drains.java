package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Holder;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Closes extents and keeps them closed during an operation that needs stable content.
public final class Drains {
  private final Term term;
  private final ClusterState state;
  private final Holds holds;
  private final Leases leases;
  private final Openings openings;

  public Drains(Term term, Holds holds, Leases leases, Openings openings) {
    this.term = term;
    this.state = term.state();
    this.holds = holds;
    this.leases = leases;
    this.openings = openings;
  }

  public static boolean isQuiet(Extent extent) {
    return extent.phase() == Extent.Phase.CLOSED && extent.pending() == 0;
  }

  /// Runs `action` once all extents of these volumes are closed. Fails with `BUSY` if they cannot
  /// be closed.
  public <T> CompletableFuture<T> withVolumesClosed(
      Set<String> uuids, Supplier<CompletableFuture<T>> action) {
    Supplier<List<Extent>> active =
        () -> uuids.stream().flatMap(uuid -> state.activeExtents(uuid).stream()).toList();
    return holds.ofVolumes(uuids, () -> drain(active, term.nanos()).thenCompose(_ -> action.get()));
  }

  /// Like [#withVolumesClosed], for one extent. Fails with `NOT_FOUND` if it has been deleted.
  public <T> CompletableFuture<T> withExtentClosed(
      long pid, Function<Extent, CompletableFuture<T>> action) {
    Supplier<List<Extent>> active =
        () -> state.extent(pid).stream().filter(extent -> !isQuiet(extent)).toList();
    return holds.ofExtent(
        pid,
        () ->
            drain(active, term.nanos())
                .thenCompose(_ ->
                    state
                        .extent(pid)
                        .map(action)
                        .orElseGet(() ->
                            ClusterException.failure(
                                Code.NOT_FOUND, "the extent has been deleted"))));
  }

  private CompletableFuture<Done> drain(Supplier<List<Extent>> active, long startNanos) {
    var extents = active.get();
    if (extents.isEmpty()) {
      return Futures.done();
    }
    for (var extent : extents) {
      if (extent.phase() == Extent.Phase.LOST) {
        return ClusterException.failure(
            Code.BUSY,
            "an extent that was being written has lost all its replicas",
            RemedyAction.EXPLAIN_SALVAGE.of().withInstruction("bring one back, or see: {command}"));
      }
      if (extent.phase() != Extent.Phase.CLOSED
          && extent.current().stream()
              .flatMap(node -> state.node(node).stream())
              .noneMatch(Node::up)) {
        return ClusterException.failure(
            Code.BUSY,
            "all datanodes of an extent that was being written are down; start %s"
                .formatted(String.join(" or ", extent.current())));
      }
    }
    // Long enough for an unresponsive gateway to lose its lease, and for its extents to be
    // recovered.
    if (term.hasPassed(
        term.timings().lease().multipliedBy(2).plus(term.timings().down()), startNanos)) {
      return ClusterException.failure(Code.BUSY, whyNotClosed(extents.getFirst()));
    }
    var open = new TreeMap<String, List<Extent>>();
    for (var extent : extents) {
      if (extent.phase() == Extent.Phase.OPEN) {
        open.computeIfAbsent(Objects.requireNonNull(extent.writer()), _ -> new ArrayList<>())
            .add(extent);
      } else if (extent.phase() == Extent.Phase.CLOSED) {
        abandonIfOrphaned(extent);
      }
    }
    open.forEach(
        (volume, ofVolume) -> state.lease(volume).ifPresent(holder -> ask(holder, ofVolume)));
    // An extent that is being opened must be drained as soon as it is open.
    var seen = new HashSet<>(extents);
    return term.until(
            () -> {
              var now = active.get();
              return now.isEmpty()
                  || now.stream()
                      .anyMatch(it -> it.phase() == Extent.Phase.OPEN && !seen.contains(it));
            },
            term.timings().heartbeat().dividedBy(2))
        .thenCompose(_ -> drain(active, startNanos));
  }

  private void ask(Holder holder, List<Extent> open) {
    var request = new GatewayRequest.Drain(holder.lease(), open.stream().map(Extent::pid).toList());
    term.when(
        term.call(holder.address(), request, term.timings().replica()),
        _ -> term.after(term.timings().replica(), () -> open.forEach(this::abandonIfOrphaned)),
        failure -> {
          if (failure.code() == Code.UNREACHABLE) {
            term.background(leases.recall(holder));
          }
        });
  }

  /// A delayed duplicate open request or a leader change can leave an extent open or half open
  /// without its gateway knowing. Nothing else would ever close it.
  private void abandonIfOrphaned(Extent extent) {
    if (!openings.isAtWork(extent.pid())
        && state
            .extent(extent.pid())
            .filter(now -> now.version() == extent.version())
            .isPresent()) {
      term.background(term.propose(new Command.AbandonOpen(extent.pid(), extent.version())));
    }
  }

  private String whyNotClosed(Extent extent) {
    var volume = Optional.ofNullable(extent.writer()).flatMap(state::volume);
    var name = volume.map(found -> "volume " + found.name()).orElse("a volume");
    return volume
        .flatMap(found -> state.lease(found.uuid()))
        .filter(_ -> extent.phase() == Extent.Phase.OPEN)
        .map(holder ->
            "gateway %s has not flushed %s; check that it can reach the datanodes"
                .formatted(holder.gateway(), name))
        .orElse(
            "%s is waiting for datanodes %s; start one of them"
                .formatted(name, String.join(", ", extent.located())));
  }
}
