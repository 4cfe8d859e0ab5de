package io.lumeo.cluster.master.lease;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.membership.GatewayRegistry;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyTags;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Grants, renews and expires gateway leases.
///
/// A gateway measures its lease from when it sent the renewal. The leader measures from its
/// arrival, and waits 20% longer to allow for clock drift. A lease that this leader has not renewed
/// is measured from when it was first seen, which is after all renewals by earlier leaders.
///
/// If a volume's tag names one gateway, the leader neither grants nor renews the lease of another.
public final class LeaseManager {
  private static final Logger LOG = System.getLogger(LeaseManager.class.getName());
  private static final int MAX_SLOTS = 4096;

  /// The leader's in-memory state of a lease.
  private static final class TrackedLease {
    long renewedNanos;

    /// Whether renewals are rejected. Permanent, because a proposal to end the lease may be applied
    /// at any time.
    boolean revoked;

    boolean ending;
    @Nullable Long unreachableSinceNanos;
    @Nullable CompletableFuture<Boolean> recall;
  }

  private final LeaderTermContext term;
  private final ClusterState state;
  private final GatewayRegistry gatewayRegistry;
  private final Duration expiry;
  private final Map<VolumeLease, TrackedLease> tracked = new HashMap<>();

  public LeaseManager(LeaderTermContext term, GatewayRegistry gatewayRegistry) {
    this.term = term;
    this.state = term.state();
    this.gatewayRegistry = gatewayRegistry;
    this.expiry = term.timings().lease().multipliedBy(6).dividedBy(5);
    term.schedulePeriodic(term.timings().heartbeat().dividedBy(2), this::expire);
  }

  public CompletableFuture<MasterRequest.VolumeAttachment> acquire(
      MasterRequest.AcquireLease request) {
    gatewayRegistry.onHeartbeat(request.gateway());
    return term.confirmLeadership().thenCompose(_ -> acquireConfirmed(request));
  }

  private CompletableFuture<MasterRequest.VolumeAttachment> acquireConfirmed(
      MasterRequest.AcquireLease request) {
    // A CLI command may read a snapshot in the trash, which may be the base of the next copy.
    boolean embedded = request.gateway().uri().isEmpty();
    var volume =
        state
            .volume(request.volume())
            .filter(found -> !found.trashed() || (embedded && found.snapshot()))
            .orElse(null);
    if (volume == null) {
      return ClusterException.failure(
          Code.NOT_FOUND, "volume " + request.volume() + " does not exist");
    }
    if (!embedded && VolumeInfo.isIncompleteCopy(volume.tags())) {
      return ClusterException.failure(
          Code.NOT_FOUND,
          "'%s' is an incomplete copy; run the copy again to resume it, or delete it"
              .formatted(volume.name()));
    }
    if (request.resumeEpoch() != 0
        && (volume.snapshot() || request.resumeEpoch() != state.resumableEpoch(volume.uuid()))) {
      return leaseLost();
    }
    if (volume.snapshot()) {
      return completedFuture(attachment(new VolumeLease(volume.uuid(), 0)));
    }
    var holder = state.lease(volume.uuid()).orElse(null);
    var gateway = request.gateway();
    if (holder == null) {
      return grant(volume, request);
    }
    if (!holder.gateway().equals(gateway.node()) || holder.incarnation() != gateway.incarnation()) {
      term.runInBackground(recall(holder));
      return mayStandBy(request, holder)
          ? completedFuture(attachment(holder.lease(), holder.address()))
          : grant(volume, request);
    }
    if (request.attachment() > holder.attachment()) {
      // A newer attachment shows that the holder has finished with the old lease.
      return release(holder.lease()).thenCompose(_ -> grant(volume, request));
    }
    return request.attachment() == holder.attachment()
        ? attach(volume, holder.lease())
        : ClusterException.failure(
            Code.STALE,
            "this request is out of date: gateway %s has since reattached volume %s"
                .formatted(gateway.node(), volume.name()));
  }

  /// An embedded gateway has no address, so it cannot serve a standby.
  private boolean mayStandBy(MasterRequest.AcquireLease request, LeaseHolder holder) {
    var node = request.gateway().node();
    return Boolean.TRUE.equals(request.standby())
        && !holder.gateway().equals(node)
        && !holder.address().isEmpty()
        && !isExcluded(holder.lease().volume(), node);
  }

  private CompletableFuture<MasterRequest.VolumeAttachment> grant(
      VolumeMetadata volume, MasterRequest.AcquireLease request) {
    var uuid = volume.uuid();
    var gateway = request.gateway();
    if (isExcluded(uuid, gateway.node())) {
      return ClusterException.failure(
          Code.REFUSED,
          "volume %s is attached to %s, so gateway %s cannot serve it; attach it to this node first"
              .formatted(
                  volume.name(),
                  VolumeTags.attachedToIn(volume.tags()).orElse("another node"),
                  gateway.node()));
    }
    var command =
        new ClusterMetadataCommand.GrantLease(
            uuid,
            gateway.node(),
            gateway.address(),
            gateway.incarnation(),
            request.attachment(),
            request.resumeEpoch());
    return term.awaitCondition(
            () -> state.lease(uuid).isEmpty() && unfencedExtents(uuid).findAny().isEmpty(),
            term.timings().heartbeat())
        .thenCompose(free -> free ? term.propose(command) : failedFuture(busyError(volume)))
        .thenCompose(granted -> {
          LOG.log(
              Level.INFO,
              () -> "gateway " + gateway.node() + " acquired the lease on " + volume.name());
          return attach(volume, new VolumeLease(uuid, granted.commandIndex()));
        });
  }

  /// Granting a lease counts as a renewal.
  private CompletableFuture<MasterRequest.VolumeAttachment> attach(
      VolumeMetadata volume, VolumeLease lease) {
    return extend(lease) ? completedFuture(attachment(lease)) : failedFuture(busyError(volume));
  }

  private ClusterException busyError(VolumeMetadata volume) {
    return new ClusterException(
        Code.BUSY,
        state
            .lease(volume.uuid())
            .map(holder ->
                "volume %s is in use at gateway %s".formatted(volume.name(), holder.gateway()))
            .orElseGet(() -> recoveryPendingMessage(volume)));
  }

  private String recoveryPendingMessage(VolumeMetadata volume) {
    return unfencedExtents(volume.uuid())
        .map(extent ->
            extent.current().stream()
                .filter(id -> state.node(id).filter(DatanodeMetadata::up).isEmpty())
                .toList())
        .filter(down -> !down.isEmpty())
        .findFirst()
        .map(down ->
            "volume %s was being written on %s, which is down; start that datanode, or see: %s"
                .formatted(
                    volume.name(),
                    String.join(" and ", down),
                    RemedyAction.EXPLAIN_SALVAGE.of().command()))
        .orElse(
            "volume %s is being recovered after its previous lease ended".formatted(volume.name()));
  }

  private Stream<ExtentMetadata> unfencedExtents(String uuid) {
    return state.activeExtents(uuid).stream()
        .filter(extent -> extent.phase() != ExtentMetadata.Phase.LOST);
  }

  /// Returns the renewed leases. The heartbeat of an idle gateway skips the leadership check, which
  /// costs a round trip to other masters.
  public CompletableFuture<List<MasterRequest.VolumeAttachment>> renew(List<VolumeLease> leases) {
    if (leases.isEmpty()) {
      return completedFuture(List.of());
    }
    leases.forEach(this::extend);
    return term.confirmLeadership()
        .thenApply(_ -> leases.stream().filter(this::extend).map(this::attachment).toList());
  }

  private boolean extend(VolumeLease lease) {
    if (lease.epoch() == 0) {
      return isHeld(lease);
    }
    if (!isHeld(lease) || track(lease).revoked || hasExcludedHolder(lease.volume())) {
      return false;
    }
    track(lease).renewedNanos = term.nanos();
    return true;
  }

  /// Completes when no gateway that the volume's tag excludes can read or write it.
  public CompletableFuture<Ack> awaitExcludedFenced(String uuid) {
    return awaitFenced(uuid, holder -> isExcluded(uuid, holder.gateway()));
  }

  /// Stops renewing a volume's lease, and completes when it has ended. Its gateway can resume it,
  /// and then gets the current holders.
  public CompletableFuture<Ack> revoke(String uuid) {
    var current = state.lease(uuid);
    current.ifPresent(holder -> track(holder.lease()).revoked = true);
    return awaitFenced(uuid, holder -> current.equals(Optional.of(holder)));
  }

  /// Fails with `BUSY` if it takes longer than a takeover should.
  private CompletableFuture<Ack> awaitFenced(String uuid, Predicate<LeaseHolder> isOutdated) {
    return term.awaitCondition(
            () ->
                state
                    .lease(uuid)
                    .map(holder -> !isOutdated.test(holder))
                    .orElseGet(() -> unfencedExtents(uuid).findAny().isEmpty()),
            expiry.plus(term.timings().down()))
        .thenCompose(fenced ->
            fenced
                ? ClusterFutures.done()
                : ClusterException.failure(
                    Code.BUSY,
                    "the change is recorded, but the previous gateway is not fenced yet: "
                        + busyError(state.volume(uuid).orElseThrow()).getMessage()));
  }

  private boolean hasExcludedHolder(String uuid) {
    return state.lease(uuid).filter(holder -> isExcluded(uuid, holder.gateway())).isPresent();
  }

  private boolean isExcluded(String uuid, String gateway) {
    return state
        .volume(uuid)
        .flatMap(volume -> VolumeTags.attachedToIn(volume.tags()))
        .filter(node -> !node.equals(gateway))
        .isPresent();
  }

  public CompletableFuture<Ack> release(VolumeLease lease) {
    if (lease.epoch() == 0) {
      return ClusterFutures.done();
    }
    if (isHeld(lease)) {
      track(lease).revoked = true;
    }
    return ClusterFutures.recover(
        term.commit(new ClusterMetadataCommand.EndLease(lease.volume(), lease.epoch())),
        failure ->
            failure.code() == Code.NOT_LEADER ? failedFuture(failure) : ClusterFutures.done());
  }

  public CompletableFuture<MasterRequest.SlotPage> readTable(MasterRequest.ListSlots request) {
    var lease = request.lease();
    int limit = Math.clamp(request.limit(), 0, MAX_SLOTS);
    return term.confirmLeadership()
        .thenCompose(_ -> isHeld(lease) ? ClusterFutures.done() : leaseLost())
        .thenApply(
            _ -> new MasterRequest.SlotPage(state.slots(lease.volume(), request.first(), limit)));
  }

  /// Fails with `LEASE_LOST` if the lease has ended. Confirms leadership before failing, because a
  /// deposed leader cannot know.
  public CompletableFuture<Ack> require(VolumeLease lease) {
    return isHeld(lease)
        ? ClusterFutures.done()
        : term.confirmLeadership()
            .thenCompose(_ -> isHeld(lease) ? ClusterFutures.done() : leaseLost());
  }

  /// Asks a gateway to release a lease, and returns whether a client is using the volume. A gateway
  /// that keeps renewing but never responds loses the lease.
  public CompletableFuture<Boolean> recall(LeaseHolder holder) {
    var lease = track(holder.lease());
    if (lease.revoked) {
      return completedFuture(false);
    }
    if (lease.recall == null || lease.recall.isDone()) {
      long sent = term.nanos();
      var request = new GatewayRequest.RecallLease(holder.lease());
      lease.recall =
          ClusterFutures.recover(
              term.call(holder.address(), request, term.timings().replica())
                  .thenApply(_ -> {
                    lease.unreachableSinceNanos = null;
                    return false;
                  }),
              failure -> completedFuture(onRecallFailure(holder, lease, failure, sent)));
    }
    return lease.recall;
  }

  private boolean onRecallFailure(
      LeaseHolder holder, TrackedLease lease, ClusterException failure, long sent) {
    if (failure.code() != Code.UNREACHABLE) {
      lease.unreachableSinceNanos = null;
      return failure.code() == Code.BUSY;
    }
    if (lease.unreachableSinceNanos == null
        || term.hasElapsed(expiry.multipliedBy(3), lease.unreachableSinceNanos)) {
      lease.unreachableSinceNanos = sent;
    } else if (term.hasElapsed(expiry, lease.unreachableSinceNanos)
        && gatewayRegistry.isListening(holder.gateway())) {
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
      if (!lease.ending && term.hasElapsed(expiry, lease.renewedNanos)) {
        LOG.log(
            Level.WARNING,
            () ->
                "the lease of gateway %s on %s has expired: no heartbeat received"
                    .formatted(holder.gateway(), attachment(holder.lease()).name()));
        lease.ending = true;
        term.runInBackground(
            ClusterFutures.andFinally(release(holder.lease()), () -> lease.ending = false));
      }
    }
  }

  private TrackedLease track(VolumeLease lease) {
    return tracked.computeIfAbsent(
        lease,
        _ -> {
          var seen = new TrackedLease();
          seen.renewedNanos = term.nanos();
          return seen;
        });
  }

  private boolean isHeld(VolumeLease lease) {
    return lease.epoch() == 0
        ? state.volume(lease.volume()).filter(VolumeMetadata::snapshot).isPresent()
        : state.lease(lease.volume()).filter(holder -> holder.lease().equals(lease)).isPresent();
  }

  private MasterRequest.VolumeAttachment attachment(VolumeLease lease) {
    return attachment(lease, null);
  }

  private MasterRequest.VolumeAttachment attachment(
      VolumeLease lease, @Nullable String holderAddress) {
    var volume = state.volume(lease.volume()).orElseThrow();
    var limits = PropertyTags.decode(volume.tags()).ioLimits();
    return new MasterRequest.VolumeAttachment(
        lease,
        volume.name(),
        volume.sizeBytes(),
        volume.snapshot(),
        volume.options().pinned(),
        state.branch(volume.uuid()),
        holderAddress,
        limits.isLimited() && !volume.snapshot() ? limits : null,
        List.of(),
        state.holders(volume.uuid()));
  }

  private static <T> CompletableFuture<T> leaseLost() {
    return ClusterException.failure(
        Code.LEASE_LOST, "the lease has ended; attach the volume again");
  }
}
