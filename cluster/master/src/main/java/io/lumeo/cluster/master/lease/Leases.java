package io.lumeo.cluster.master.lease;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Holder;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.RemedyAction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Grants, renews and expires gateway leases.
///
/// A gateway measures its lease from when it sent the renewal. The leader measures from its
/// arrival, and waits 20% longer to allow for clock drift. A lease that this leader has not renewed
/// is measured from when it was first seen, which is after all renewals by earlier leaders.
public final class Leases {
  private static final Logger LOG = System.getLogger(Leases.class.getName());
  private static final int MAX_SLOTS = 4096;

  /// The leader's in-memory state of a lease.
  private static final class Tracked {
    long renewedNanos;

    /// Whether renewals are rejected. Permanent, because a proposal to end the lease may be applied
    /// at any time.
    boolean revoked;

    boolean ending;
    @Nullable Long silentSinceNanos;
    @Nullable CompletableFuture<Boolean> recall;
  }

  private final Term term;
  private final ClusterState state;
  private final Gateways gateways;
  private final Duration expiry;
  private final Map<Lease, Tracked> tracked = new HashMap<>();

  public Leases(Term term, Gateways gateways) {
    this.term = term;
    this.state = term.state();
    this.gateways = gateways;
    this.expiry = term.timings().lease().multipliedBy(6).dividedBy(5);
    term.every(term.timings().heartbeat().dividedBy(2), this::expire);
  }

  public CompletableFuture<MasterRequest.Attachment> acquire(MasterRequest.Acquire request) {
    gateways.heartbeat(request.gateway());
    return term.confirm().thenCompose(_ -> acquireConfirmed(request));
  }

  private CompletableFuture<MasterRequest.Attachment> acquireConfirmed(
      MasterRequest.Acquire request) {
    // A CLI command may read a snapshot in the trash, which may be the base of the next copy.
    boolean ofACommand = request.gateway().uri().isEmpty();
    var volume =
        state
            .volume(request.volume())
            .filter(found -> !found.trashed() || (ofACommand && found.snapshot()))
            .orElse(null);
    if (volume == null) {
      return ClusterException.failure(Code.NOT_FOUND, "volume " + request.volume() + " does not exist");
    }
    if (!ofACommand && VolumeInfo.isIncompleteCopy(volume.tags())) {
      return ClusterException.failure(
          Code.NOT_FOUND,
          "'%s' is an incomplete copy; run the copy again to resume it, or delete it"
              .formatted(volume.name()));
    }
    if (request.resumes() != 0
        && (volume.snapshot() || request.resumes() != state.resumableEpoch(volume.uuid()))) {
      return lost();
    }
    if (volume.snapshot()) {
      return completedFuture(attachment(new Lease(volume.uuid(), 0)));
    }
    var holder = state.lease(volume.uuid()).orElse(null);
    var gateway = request.gateway();
    if (holder == null) {
      return grant(volume, request);
    }
    if (!holder.gateway().equals(gateway.node()) || holder.incarnation() != gateway.incarnation()) {
      term.background(recall(holder));
      return grant(volume, request);
    }
    if (request.attachment() > holder.attachment()) {
      // A newer attachment shows that the holder has finished with the old lease.
      return release(holder.lease()).thenCompose(_ -> grant(volume, request));
    }
    return request.attachment() == holder.attachment()
        ? attach(volume, holder.lease())
        : ClusterException.failure(
            Code.STALE,
            "gateway %s has since reattached %s".formatted(gateway.node(), volume.name()));
  }

  private CompletableFuture<MasterRequest.Attachment> grant(
      Volume volume, MasterRequest.Acquire request) {
    var uuid = volume.uuid();
    var gateway = request.gateway();
    var command =
        new Command.GrantLease(
            uuid,
            gateway.node(),
            gateway.address(),
            gateway.incarnation(),
            request.attachment(),
            request.resumes());
    return term.until(
            () -> state.lease(uuid).isEmpty() && unfenced(uuid).findAny().isEmpty(),
            term.timings().heartbeat())
        .thenCompose(free -> free ? term.propose(command) : failedFuture(busy(volume)))
        .thenCompose(granted -> {
          LOG.log(
              Level.INFO, () -> "gateway " + gateway.node() + " acquired the lease on " + volume.name());
          return attach(volume, new Lease(uuid, granted.decision()));
        });
  }

  /// Granting a lease counts as a renewal.
  private CompletableFuture<MasterRequest.Attachment> attach(Volume volume, Lease lease) {
    return extend(lease) ? completedFuture(attachment(lease)) : failedFuture(busy(volume));
  }

  private ClusterException busy(Volume volume) {
    return new ClusterException(
        Code.BUSY,
        state
            .lease(volume.uuid())
            .map(holder ->
                "volume %s is in use at gateway %s".formatted(volume.name(), holder.gateway()))
            .orElseGet(() -> whyNotRecovered(volume)));
  }

  private String whyNotRecovered(Volume volume) {
    return unfenced(volume.uuid())
        .map(extent ->
            extent.current().stream()
                .filter(id -> state.node(id).filter(Node::up).isEmpty())
                .toList())
        .filter(down -> !down.isEmpty())
        .findFirst()
        .map(down ->
            "volume %s was being written on %s, which is down; start it, or see: %s"
                .formatted(
                    volume.name(),
                    String.join(" and ", down),
                    RemedyAction.EXPLAIN_SALVAGE.of().command()))
        .orElse("volume %s is being recovered after its previous lease ended".formatted(volume.name()));
  }

  private Stream<Extent> unfenced(String uuid) {
    return state.activeExtents(uuid).stream().filter(extent -> extent.phase() != Extent.Phase.LOST);
  }

  /// Returns the renewed leases. The heartbeat of an idle gateway skips the leadership check, which
  /// costs a round trip to other masters.
  public CompletableFuture<List<MasterRequest.Attachment>> renew(List<Lease> leases) {
    if (leases.isEmpty()) {
      return completedFuture(List.of());
    }
    leases.forEach(this::extend);
    return term.confirm()
        .thenApply(_ -> leases.stream().filter(this::extend).map(this::attachment).toList());
  }

  private boolean extend(Lease lease) {
    if (lease.epoch() == 0) {
      return isHeld(lease);
    }
    if (!isHeld(lease) || track(lease).revoked) {
      return false;
    }
    track(lease).renewedNanos = term.nanos();
    return true;
  }

  public CompletableFuture<Done> release(Lease lease) {
    if (lease.epoch() == 0) {
      return Futures.done();
    }
    if (isHeld(lease)) {
      track(lease).revoked = true;
    }
    return Futures.recover(
        term.commit(new Command.EndLease(lease.volume(), lease.epoch())),
        failure -> failure.code() == Code.NOT_LEADER ? failedFuture(failure) : Futures.done());
  }

  public CompletableFuture<MasterRequest.Table> readTable(MasterRequest.ReadTable request) {
    var lease = request.lease();
    int limit = Math.clamp(request.limit(), 0, MAX_SLOTS);
    return term.confirm()
        .thenCompose(_ -> isHeld(lease) ? Futures.done() : lost())
        .thenApply(
            _ -> new MasterRequest.Table(state.slots(lease.volume(), request.first(), limit)));
  }

  /// Fails with `LEASE_LOST` if the lease has ended. Confirms leadership before failing, because a
  /// deposed leader cannot know.
  public CompletableFuture<Done> require(Lease lease) {
    return isHeld(lease)
        ? Futures.done()
        : term.confirm().thenCompose(_ -> isHeld(lease) ? Futures.done() : lost());
  }

  /// Asks a gateway to release a lease, and returns whether a client is using the volume. A gateway
  /// that keeps renewing but never responds loses the lease.
  public CompletableFuture<Boolean> recall(Holder holder) {
    var lease = track(holder.lease());
    if (lease.revoked) {
      return completedFuture(false);
    }
    if (lease.recall == null || lease.recall.isDone()) {
      long sent = term.nanos();
      var request = new GatewayRequest.Recall(holder.lease());
      lease.recall =
          Futures.recover(
              term.call(holder.address(), request, term.timings().replica())
                  .thenApply(_ -> {
                    lease.silentSinceNanos = null;
                    return false;
                  }),
              failure -> completedFuture(recallFailed(holder, lease, failure, sent)));
    }
    return lease.recall;
  }

  private boolean recallFailed(Holder holder, Tracked lease, ClusterException failure, long sent) {
    if (failure.code() != Code.UNREACHABLE) {
      lease.silentSinceNanos = null;
      return failure.code() == Code.BUSY;
    }
    if (lease.silentSinceNanos == null
        || term.hasPassed(expiry.multipliedBy(3), lease.silentSinceNanos)) {
      lease.silentSinceNanos = sent;
    } else if (term.hasPassed(expiry, lease.silentSinceNanos)
        && gateways.listens(holder.gateway())) {
      LOG.log(
          Level.WARNING,
          () -> "gateway " + holder.gateway() + " is not responding at " + holder.address());
      lease.revoked = true;
    }
    return false;
  }

  private void expire() {
    tracked.keySet().removeIf(lease -> !isHeld(lease));
    for (var holder : state.leases()) {
      var lease = track(holder.lease());
      if (!lease.ending && term.hasPassed(expiry, lease.renewedNanos)) {
        LOG.log(
            Level.WARNING,
            () ->
                "the lease of gateway %s on %s has expired: no heartbeat received"
                    .formatted(holder.gateway(), attachment(holder.lease()).name()));
        lease.ending = true;
        term.background(Futures.andFinally(release(holder.lease()), () -> lease.ending = false));
      }
    }
  }

  private Tracked track(Lease lease) {
    return tracked.computeIfAbsent(
        lease,
        _ -> {
          var seen = new Tracked();
          seen.renewedNanos = term.nanos();
          return seen;
        });
  }

  private boolean isHeld(Lease lease) {
    return lease.epoch() == 0
        ? state.volume(lease.volume()).filter(Volume::snapshot).isPresent()
        : state.lease(lease.volume()).filter(holder -> holder.lease().equals(lease)).isPresent();
  }

  private MasterRequest.Attachment attachment(Lease lease) {
    var volume = state.volume(lease.volume()).orElseThrow();
    return new MasterRequest.Attachment(
        lease, volume.name(), volume.sizeBytes(), volume.snapshot(), volume.options().pinned());
  }

  private static <T> CompletableFuture<T> lost() {
    return ClusterException.failure(
        Code.LEASE_LOST, "the lease has ended; attach the volume again");
  }
}
