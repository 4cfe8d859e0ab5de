package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.replica.ExtentCloser;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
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
public final class ExtentQuiesceCoordinator implements ExtentCloser {
  private final LeaderTermContext term;
  private final ClusterState state;
  private final ExtentOpenBarrier openBarrier;
  private final LeaseManager leaseManager;
  private final ExtentOpener extentOpener;

  public ExtentQuiesceCoordinator(
      LeaderTermContext term,
      ExtentOpenBarrier openBarrier,
      LeaseManager leaseManager,
      ExtentOpener extentOpener) {
    this.term = term;
    this.state = term.state();
    this.openBarrier = openBarrier;
    this.leaseManager = leaseManager;
    this.extentOpener = extentOpener;
  }

  /// Runs `action` once all extents of these volumes are closed. Fails with `BUSY` if they cannot
  /// be closed.
  public <T> CompletableFuture<T> withVolumesClosed(
      Set<String> uuids, Supplier<CompletableFuture<T>> action) {
    Supplier<List<ExtentMetadata>> active =
        () -> uuids.stream().flatMap(uuid -> state.activeExtents(uuid).stream()).toList();
    return openBarrier.withVolumesBlocked(
        uuids, () -> drain(active, term.nanos()).thenCompose(_ -> action.get()));
  }

  /// Closes the extents that are open with fewer replicas than their volume's minimum, which has
  /// been raised. Their next write then waits for repair.
  public CompletableFuture<Ack> closeExtentsBelowMinimum() {
    var closing =
        state.openExtents(0, Integer.MAX_VALUE).stream()
            .filter(
                it -> it.current().size() < state.minReplicas(Objects.requireNonNull(it.writer())))
            .map(it -> withExtentClosed(it.pid(), _ -> ClusterFutures.done()))
            .toList();
    return ClusterFutures.recover(
        ClusterFutures.all(closing),
        _ -> term.sleep(term.timings().heartbeat()).thenCompose(_ -> closeExtentsBelowMinimum()));
  }

  @Override
  public <T> CompletableFuture<T> withExtentClosed(
      long pid, Function<ExtentMetadata, CompletableFuture<T>> action) {
    Supplier<List<ExtentMetadata>> active =
        () ->
            state.extent(pid).stream().filter(extent -> !ExtentCloser.isQuiescent(extent)).toList();
    return openBarrier.withExtentBlocked(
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

  private CompletableFuture<Ack> drain(Supplier<List<ExtentMetadata>> active, long startNanos) {
    var extents = active.get();
    if (extents.isEmpty()) {
      return ClusterFutures.done();
    }
    for (var extent : extents) {
      if (extent.phase() == ExtentMetadata.Phase.LOST) {
        return ClusterException.failure(
            Code.BUSY,
            "an extent that was being written has lost all its replicas",
            RemedyAction.EXPLAIN_SALVAGE
                .of()
                .withInstruction("bring a replica back online, or see: {command}"));
      }
      if (extent.phase() != ExtentMetadata.Phase.CLOSED
          && extent.current().stream()
              .flatMap(node -> state.node(node).stream())
              .noneMatch(DatanodeMetadata::up)) {
        return ClusterException.failure(
            Code.BUSY,
            "all datanodes of an extent that was being written are down; start %s"
                .formatted(String.join(" or ", extent.current())));
      }
    }
    // Long enough for an unresponsive gateway to lose its lease, and for its extents to be
    // recovered.
    if (term.hasElapsed(
        term.timings().lease().multipliedBy(2).plus(term.timings().down()), startNanos)) {
      return ClusterException.failure(Code.BUSY, drainTimeoutMessage(extents.getFirst()));
    }
    var open = new TreeMap<String, List<ExtentMetadata>>();
    for (var extent : extents) {
      if (extent.phase() == ExtentMetadata.Phase.OPEN) {
        open.computeIfAbsent(Objects.requireNonNull(extent.writer()), _ -> new ArrayList<>())
            .add(extent);
      } else if (extent.phase() == ExtentMetadata.Phase.CLOSED) {
        abortIfAbandoned(extent);
      }
    }
    open.forEach((volume, volumeExtents) ->
        state.lease(volume).ifPresent(holder -> requestDrain(holder, volumeExtents)));
    // An extent that is being opened must be drained as soon as it is open.
    var seen = new HashSet<>(extents);
    return term.awaitCondition(
            () -> {
              var now = active.get();
              return now.isEmpty()
                  || now.stream()
                      .anyMatch(
                          it -> it.phase() == ExtentMetadata.Phase.OPEN && !seen.contains(it));
            },
            term.timings().heartbeat().dividedBy(2))
        .thenCompose(_ -> drain(active, startNanos));
  }

  private void requestDrain(LeaseHolder holder, List<ExtentMetadata> open) {
    var request =
        new GatewayRequest.DrainExtents(
            holder.lease(), open.stream().map(ExtentMetadata::pid).toList());
    term.onComplete(
        term.call(holder.address(), request, term.timings().replica()),
        _ -> term.schedule(term.timings().replica(), () -> open.forEach(this::abortIfAbandoned)),
        failure -> {
          if (failure.code() == Code.UNREACHABLE) {
            term.runInBackground(leaseManager.recall(holder));
          }
        });
  }

  /// A delayed duplicate open request or a leader change can leave an extent open or half open
  /// without its gateway knowing. Nothing else would ever close it.
  private void abortIfAbandoned(ExtentMetadata extent) {
    if (!extentOpener.isOpening(extent.pid())
        && state
            .extent(extent.pid())
            .filter(now -> now.version() == extent.version())
            .isPresent()) {
      term.runInBackground(
          term.propose(new ClusterMetadataCommand.AbortOpen(extent.pid(), extent.version())));
    }
  }

  private String drainTimeoutMessage(ExtentMetadata extent) {
    var volume = Optional.ofNullable(extent.writer()).flatMap(state::volume);
    var name = volume.map(found -> "volume " + found.name()).orElse("a volume");
    return volume
        .flatMap(found -> state.lease(found.uuid()))
        .filter(_ -> extent.phase() == ExtentMetadata.Phase.OPEN)
        .map(holder ->
            "gateway %s has not flushed %s; check that it can reach the datanodes"
                .formatted(holder.gateway(), name))
        .orElse(
            "%s is waiting for datanodes %s; start one of them"
                .formatted(name, String.join(", ", extent.located())));
  }
}
