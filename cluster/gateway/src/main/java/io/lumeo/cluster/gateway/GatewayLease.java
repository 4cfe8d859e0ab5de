package io.lumeo.cluster.gateway;

import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gateway's side of a volume lease. It decides whether reads may be served, and sends master
/// requests under the lease. A snapshot's lease is always valid.
///
/// An expired lease is resumed under a new epoch if no other gateway has held the volume. By then
/// the masters have recovered its extents; each writer detects that and replays.
final class GatewayLease {
  private static final System.Logger LOG = System.getLogger(GatewayLease.class.getName());
  private static final int MAX_CLOSE_BATCH = 1000;

  private record PendingClose(
      MasterRequest.ExtentGeneration extent, CompletableFuture<Ack> closed) {}

  private final GatewayContext context;
  private final VolumeLease first;
  private volatile VolumeHolders holders;
  private final Function<VolumeLease, MasterRequest.AcquireLease> resumption;
  private final CompletableFuture<ClusterException> ended = new CompletableFuture<>();
  private final CompletableFuture<Ack> released = new CompletableFuture<>();
  private final ArrayDeque<PendingClose> closing = new ArrayDeque<>();
  private List<CompletableFuture<Ack>> unconfirmed = new ArrayList<>();
  private Supplier<@Nullable GatewayWriteSession> witness = () -> null;
  private volatile VolumeLease id;
  private boolean resuming;
  private String name;
  private volatile long validUntil;
  private boolean witnessCheckRunning;

  GatewayLease(
      GatewayContext context,
      MasterRequest.VolumeAttachment granted,
      Function<VolumeLease, MasterRequest.AcquireLease> resumption) {
    this.context = context;
    this.resumption = resumption;
    this.first = granted.lease();
    this.id = granted.lease();
    this.name = granted.name();
    this.holders = holdersOf(granted);
    this.validUntil = context.loop().nanos();
  }

  VolumeLease first() {
    return first;
  }

  /// Thread-safe.
  VolumeHolders holders() {
    return holders;
  }

  static VolumeHolders holdersOf(MasterRequest.VolumeAttachment attachment) {
    return Objects.requireNonNullElse(attachment.holders(), VolumeHolders.NONE);
  }

  VolumeLease id() {
    return id;
  }

  /// Whether `lease` is the current lease and is not known to have expired.
  boolean isCurrent(VolumeLease lease) {
    return id.equals(lease) && !resuming && !hasEnded();
  }

  String name() {
    return name;
  }

  /// Sets the source of a witness: a session whose replicas can confirm the lease without the
  /// masters.
  void setWitness(Supplier<@Nullable GatewayWriteSession> witness) {
    this.witness = witness;
  }

  /// Thread-safe.
  boolean isValid() {
    return !hasEnded() && (id.epoch() == 0 || validUntil - context.loop().nanos() > 0);
  }

  boolean isResuming() {
    return resuming;
  }

  boolean hasEnded() {
    return ended.isDone();
  }

  /// Completes when the lease ends, with the exception for all later requests.
  CompletableFuture<ClusterException> ended() {
    return ended;
  }

  /// Completes when the lease has ended and the masters were notified, if necessary.
  CompletableFuture<Ack> released() {
    return released;
  }

  /// Applies a renewal that was sent at `sentNanos`.
  void onRenewed(long sentNanos, MasterRequest.VolumeAttachment attachment) {
    if (!isCurrent(attachment.lease())) {
      return;
    }
    name = attachment.name();
    holders = holders.orNewer(holdersOf(attachment));
    long until = sentNanos + context.timings().lease().toNanos();
    validUntil = until - validUntil > 0 ? until : validUntil;
    if (isValid()) {
      takeUnconfirmed().forEach(read -> read.complete(Ack.OK));
    }
  }

  /// Completes when it is certain that no successor had the volume at the time of this call.
  CompletableFuture<Ack> confirm() {
    if (hasEnded()) {
      return CompletableFuture.failedFuture(ended.resultNow());
    }
    if (isValid()) {
      return ClusterFutures.done();
    }
    var confirmed = new CompletableFuture<Ack>();
    unconfirmed.add(confirmed);
    checkWitness();
    return confirmed;
  }

  /// A successor is granted its lease only after every open extent has been fenced. So if all
  /// replicas of one still have its session, there is none.
  void checkWitness() {
    var session = witnessCheckRunning || unconfirmed.isEmpty() ? null : witness.get();
    if (session == null) {
      return;
    }
    witnessCheckRunning = true;
    var reads = List.copyOf(unconfirmed);
    context
        .loop()
        .onComplete(
            session.confirm(),
            _ -> {
              witnessCheckRunning = false;
              reads.forEach(read -> read.complete(Ack.OK));
              unconfirmed.removeIf(CompletableFuture::isDone);
              checkWitness();
            },
            _ -> witnessCheckRunning = false); // retried on the next heartbeat
  }

  /// Sends a request to the masters, and handles a reply that the lease has expired.
  <R extends Record> CompletableFuture<R> callMaster(
      Function<VolumeLease, MasterRequest<R>> request) {
    var sentLease = id;
    var result = new CompletableFuture<R>();
    context
        .loop()
        .onComplete(
            context.callMaster(request.apply(sentLease)),
            result::complete,
            failure -> {
              if (failure.code() == Code.LEASE_LOST) {
                onExpired(sentLease);
              }
              result.completeExceptionally(failure);
            });
    return result;
  }

  /// Closes an extent, in one request with others that wait. Fails only if the lease ends.
  CompletableFuture<Ack> close(ExtentMapEntry slot, long flushed) {
    var closed = new CompletableFuture<Ack>();
    closing.add(
        new PendingClose(
            new MasterRequest.ExtentGeneration(slot.pid(), slot.generation(), flushed), closed));
    if (closing.size() == 1) {
      context.loop().execute(() -> sendClose(0));
    }
    return closed;
  }

  /// Called when the masters report that the lease has ended.
  void onExpired(VolumeLease lease) {
    if (lease.epoch() == 0) {
      release(new ClusterException(Code.NOT_FOUND, "snapshot %s has been deleted".formatted(name)));
    } else if (isCurrent(lease)) {
      resuming = true;
      validUntil = context.loop().nanos();
      resume(resumption.apply(first), 0);
    }
  }

  /// Ends the lease because another writer may have changed the volume.
  void onLost() {
    var cause =
        new ClusterException(
            Code.LEASE_LOST,
            ("this gateway has lost the lease of volume %s, and unflushed writes may be"
                    + " lost; reconnect")
                .formatted(name));
    if (end(cause)) {
      LOG.log(Level.WARNING, cause.getMessage());
      released.complete(Ack.OK);
    }
  }

  /// Ends the lease and notifies the masters. If that fails, the lease expires.
  void release(ClusterException cause) {
    if (!end(cause)) {
      return;
    }
    if (id.epoch() == 0) {
      released.complete(Ack.OK);
    } else {
      context
          .loop()
          .onComplete(
              context.callMaster(new MasterRequest.ReleaseLease(id)),
              released::complete,
              _ -> released.complete(Ack.OK));
    }
  }

  @Override
  public String toString() {
    return "volume " + name;
  }

  private void resume(MasterRequest.AcquireLease request, int attempts) {
    if (hasEnded()) {
      return;
    }
    context
        .loop()
        .onComplete(
            context.callMaster(request),
            granted -> {
              LOG.log(Level.WARNING, "resumed the expired lease of volume {0}", name);
              holders = holdersOf(granted);
              id = granted.lease();
              resuming = false;
            },
            failure -> {
              switch (failure.code()) {
                case BUSY, UNREACHABLE, NOT_LEADER ->
                    context.retryLater(attempts + 1, () -> resume(request, attempts + 1));
                default -> onLost();
              }
            });
  }

  private boolean end(ClusterException cause) {
    if (!ended.complete(cause)) {
      return false;
    }
    takeUnconfirmed().forEach(read -> read.completeExceptionally(cause));
    closing.forEach(each -> each.closed().completeExceptionally(cause));
    return true;
  }

  private void sendClose(int attempts) {
    if (hasEnded()) {
      return;
    }
    var extents = closing.stream().limit(MAX_CLOSE_BATCH).map(PendingClose::extent).toList();
    context
        .loop()
        .onComplete(
            callMaster(lease -> new MasterRequest.CloseExtents(lease, extents)),
            _ -> {
              var closed = extents.stream().map(_ -> closing.remove()).toList();
              if (!closing.isEmpty()) {
                sendClose(0);
              }
              closed.forEach(each -> each.closed().complete(Ack.OK));
            },
            _ -> context.retryLater(attempts + 1, () -> sendClose(attempts + 1)));
  }

  private List<CompletableFuture<Ack>> takeUnconfirmed() {
    var taken = unconfirmed;
    unconfirmed = new ArrayList<>();
    return taken;
  }
}
