package io.lumeo.cluster.master.lease;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Commits volume changes, first recalling leases and draining extents as necessary.
public final class VolumeChangeCoordinator {
  private final LeaderTermContext term;
  private final ClusterClock clock;
  private final ClusterState state;
  private final ExtentQuiesceCoordinator drainCoordinator;
  private final LeaseManager leaseManager;

  public VolumeChangeCoordinator(
      LeaderTermContext term,
      ClusterClock clock,
      ExtentQuiesceCoordinator drainCoordinator,
      LeaseManager leaseManager) {
    this.term = term;
    this.clock = clock;
    this.state = term.state();
    this.drainCoordinator = drainCoordinator;
    this.leaseManager = leaseManager;
    // The previous leader may have failed right after a minimum was raised.
    term.runInBackground(drainCoordinator.closeExtentsBelowMinimum());
  }

  /// Tries the change directly first, so that writers are not disturbed if it is invalid, a retry,
  /// or independent of gateways. A change that restricts a volume to one gateway succeeds only when
  /// the others are fenced.
  public CompletableFuture<Ack> submit(ClusterAdminRequest.Submit request) {
    long start = term.nanos();
    return retryWhileBusy(
            () ->
                ifBusy(
                    commit(request),
                    _ ->
                        recall(volumesToDetach(request.change()), start)
                            .thenCompose(_ -> commitDrained(request))),
            start)
        .thenCompose(
            _ -> request.change().setsReplicas() ? enforceMinimum() : ClusterFutures.done())
        .thenCompose(_ ->
            request.change() instanceof ClusterVolumeChange.SetHolders set && set.forced()
                ? leaseManager.revoke(set.volume())
                : ClusterFutures.done())
        .thenCompose(_ ->
            ClusterFutures.all(
                request
                    .change()
                    .restrictedVolumes()
                    .map(leaseManager::awaitExcludedFenced)
                    .toList()));
  }

  /// Commits a command that is rejected with `BUSY` while the volume is leased, recalling the lease
  /// if necessary.
  public CompletableFuture<Ack> commitWhenDetached(
      String volume, Supplier<CompletableFuture<Ack>> commit) {
    long start = term.nanos();
    return retryWhileBusy(
        () ->
            ifBusy(
                commit.get(), _ -> recall(Stream.of(volume), start).thenCompose(_ -> commit.get())),
        start);
  }

  /// Waits only briefly: the change is committed, and closing continues in the background.
  private CompletableFuture<Ack> enforceMinimum() {
    return drainCoordinator
        .closeExtentsBelowMinimum()
        .applyToEither(term.sleep(term.timings().replica()), done -> done);
  }

  private CompletableFuture<Ack> retryWhileBusy(
      Supplier<CompletableFuture<Ack>> attempt, long startNanos) {
    return ifBusy(
        attempt.get(),
        busy ->
            term.hasElapsed(term.timings().down().multipliedBy(2), startNanos)
                ? failedFuture(busy)
                : term.sleep(term.timings().heartbeat().dividedBy(4))
                    .thenCompose(_ -> retryWhileBusy(attempt, startNanos)));
  }

  private static CompletableFuture<Ack> ifBusy(
      CompletableFuture<Ack> future, Function<ClusterException, CompletableFuture<Ack>> then) {
    return ClusterFutures.recover(
        future,
        failure -> failure.code() == Code.BUSY ? then.apply(failure) : failedFuture(failure));
  }

  private CompletableFuture<Ack> commitDrained(ClusterAdminRequest.Submit request) {
    var replaced =
        volumesToDetach(request.change())
            .map(state::volume)
            .flatMap(Optional::stream)
            .map(VolumeMetadata::uuid);
    var volumes = new TreeSet<>(state.volumesToDrain(request.change()));
    // Replaced volumes are no longer leased, but may still be recovering.
    replaced.filter(uuid -> state.lease(uuid).isEmpty()).forEach(volumes::add);
    return drainCoordinator.withVolumesClosed(volumes, () -> commit(request));
  }

  private CompletableFuture<Ack> commit(ClusterAdminRequest.Submit request) {
    return term.commit(
        new ClusterMetadataCommand.ChangeVolumes(
            request.id(), request.change(), clock.now().latest()));
  }

  private CompletableFuture<Ack> recall(Stream<String> volumes, long startNanos) {
    return ClusterFutures.all(
        volumes
            .flatMap(name -> state.volume(name).stream())
            .flatMap(volume ->
                state
                    .lease(volume.uuid())
                    .map(holder -> recall(volume, holder, startNanos))
                    .stream())
            .toList());
  }

  private CompletableFuture<Boolean> recall(
      VolumeMetadata volume, LeaseHolder holder, long startNanos) {
    return leaseManager
        .recall(holder)
        .thenCompose(inUse -> {
          // A client that has just disconnected may not have been noticed yet.
          if (inUse && term.hasElapsed(term.timings().heartbeat(), startNanos)) {
            return ClusterException.failure(
                Code.REFUSED,
                "volume %s is in use at gateway %s; disconnect its clients first"
                    .formatted(volume.name(), holder.gateway()));
          }
          return term.awaitCondition(
              () -> state.lease(volume.uuid()).filter(holder::equals).isEmpty(),
              term.timings().heartbeat().dividedBy(2));
        });
  }

  /// The volumes that must have no lease.
  private static Stream<String> volumesToDetach(ClusterVolumeChange change) {
    return switch (change) {
      case ClusterVolumeChange.Rollback rollback -> Stream.of(rollback.volume());
      case ClusterVolumeChange.Delete delete -> Stream.of(delete.volume());
      case ClusterVolumeChange.Update update ->
          Boolean.TRUE.equals(update.trashed()) || Boolean.TRUE.equals(update.frozen())
              ? Stream.of(update.volume())
              : Stream.of();
      case ClusterVolumeChange.Batch batch ->
          batch.changes().stream().flatMap(VolumeChangeCoordinator::volumesToDetach);
      case ClusterVolumeChange.Create _,
          ClusterVolumeChange.Grow _,
          ClusterVolumeChange.Snapshot _,
          ClusterVolumeChange.Clone _,
          ClusterVolumeChange.SetReplicas _,
          ClusterVolumeChange.SetHolders _,
          ClusterVolumeChange.RequireTags _ ->
          Stream.of();
    };
  }
}
