package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.lease.Drains;
import io.lumeo.cluster.master.lease.Leases;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Holder;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.VolumeChange;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Commits volume changes, first recalling leases and draining extents as necessary.
public final class Submissions {
  private final Term term;
  private final ClusterState state;
  private final Drains drains;
  private final Leases leases;

  Submissions(Term term, Drains drains, Leases leases) {
    this.term = term;
    this.state = term.state();
    this.drains = drains;
    this.leases = leases;
  }

  /// Tries the change directly first, so that writers are not disturbed if it is invalid, a retry,
  /// or independent of gateways.
  CompletableFuture<Done> submit(AdminRequest.Submit request) {
    long start = term.nanos();
    return persist(
        () ->
            ifBusy(
                commit(request),
                _ ->
                    recall(replaced(request.change()), start)
                        .thenCompose(_ -> commitDrained(request))),
        start);
  }

  /// Commits a command that is rejected with `BUSY` while the volume is leased, recalling the lease
  /// if necessary.
  public CompletableFuture<Done> whenUnused(
      String volume, Supplier<CompletableFuture<Done>> commit) {
    long start = term.nanos();
    return persist(
        () ->
            ifBusy(
                commit.get(), _ -> recall(Stream.of(volume), start).thenCompose(_ -> commit.get())),
        start);
  }

  private CompletableFuture<Done> persist(
      Supplier<CompletableFuture<Done>> attempt, long startNanos) {
    return ifBusy(
        attempt.get(),
        busy ->
            term.hasPassed(term.timings().down().multipliedBy(2), startNanos)
                ? failedFuture(busy)
                : term.sleep(term.timings().heartbeat().dividedBy(4))
                    .thenCompose(_ -> persist(attempt, startNanos)));
  }

  private static CompletableFuture<Done> ifBusy(
      CompletableFuture<Done> future, Function<ClusterException, CompletableFuture<Done>> then) {
    return Futures.recover(
        future,
        failure -> failure.code() == Code.BUSY ? then.apply(failure) : failedFuture(failure));
  }

  private CompletableFuture<Done> commitDrained(AdminRequest.Submit request) {
    var replaced =
        replaced(request.change()).map(state::volume).flatMap(Optional::stream).map(Volume::uuid);
    var volumes = new TreeSet<>(state.volumesToDrain(request.change()));
    // Replaced volumes are no longer leased, but may still be recovering.
    replaced.filter(uuid -> state.lease(uuid).isEmpty()).forEach(volumes::add);
    return drains.withVolumesClosed(volumes, () -> commit(request));
  }

  private CompletableFuture<Done> commit(AdminRequest.Submit request) {
    return term.commit(
        new Command.ChangeVolumes(request.id(), request.change(), term.loop().now()));
  }

  private CompletableFuture<Done> recall(Stream<String> volumes, long startNanos) {
    return Futures.all(
        volumes
            .flatMap(name -> state.volume(name).stream())
            .flatMap(volume ->
                state
                    .lease(volume.uuid())
                    .map(holder -> recall(volume, holder, startNanos))
                    .stream())
            .toList());
  }

  private CompletableFuture<Boolean> recall(Volume volume, Holder holder, long startNanos) {
    return leases
        .recall(holder)
        .thenCompose(inUse -> {
          // A client that has just disconnected may not have been noticed yet.
          if (inUse && term.hasPassed(term.timings().heartbeat(), startNanos)) {
            return ClusterException.failure(
                Code.REFUSED,
                "volume %s is in use at gateway %s; disconnect its clients first"
                    .formatted(volume.name(), holder.gateway()));
          }
          return term.until(
              () -> state.lease(volume.uuid()).filter(holder::equals).isEmpty(),
              term.timings().heartbeat().dividedBy(2));
        });
  }

  /// The volumes that must have no lease.
  private static Stream<String> replaced(VolumeChange change) {
    return switch (change) {
      case VolumeChange.Rollback rollback -> Stream.of(rollback.volume());
      case VolumeChange.Delete delete -> Stream.of(delete.volume());
      case VolumeChange.Update update ->
          Boolean.TRUE.equals(update.trashed()) || Boolean.TRUE.equals(update.frozen())
              ? Stream.of(update.volume())
              : Stream.of();
      case VolumeChange.Batch batch -> batch.changes().stream().flatMap(Submissions::replaced);
      case VolumeChange.Create _,
          VolumeChange.Grow _,
          VolumeChange.Snapshot _,
          VolumeChange.Clone _,
          VolumeChange.RequireTags _ ->
          Stream.of();
    };
  }
}
