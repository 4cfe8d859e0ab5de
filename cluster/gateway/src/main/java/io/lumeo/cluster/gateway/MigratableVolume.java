package io.lumeo.cluster.gateway;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.IoLimits;
import io.lumeo.block.aio.Payload;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.gateway.LeaseLocation.Local;
import io.lumeo.cluster.gateway.LeaseLocation.Remote;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.GatewayRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A volume as the clients of one gateway see it, whether or not the gateway holds its lease. Both
/// sides of a live migration can therefore have it open.
///
/// Without the lease it is a *standby*, which caches nothing and acts only on requests. The holder
/// serves its reads, and its first change asks the holder to hand the lease over. Any request
/// acquires a free lease. If the lease is lost before the first change, it becomes a standby again.
/// After a change it fails like an [AttachedVolume], so the writes of two gateways never alternate.
///
/// A standby fails permanently with `REFUSED` if the holder's clients keep writing, with `BUSY` if
/// they do not flush within four lease times, and with `LEASE_LOST` after a rollback. It waits
/// indefinitely while masters, replicas or the holder are unavailable.
///
/// Thread-safe.
public final class MigratableVolume {
  private enum RequestKind {
    READ,
    CHANGE,
    /// Its refusal does not affect the other clients.
    LEASE
  }

  /// The two ways to serve a request.
  private record Request<T>(
      RequestKind kind,
      Function<AttachedVolume, CompletableFuture<T>> local,
      Function<Remote, CompletableFuture<T>> remote) {}

  private final GatewayContext context;
  private final Supplier<CompletableFuture<LeaseLocation>> locator;

  /// Null if it must never stand by.
  private final @Nullable Long branch;

  private final CompletableFuture<Ack> closed = new CompletableFuture<>();

  /// Where the lease was last seen.
  private volatile LeaseLocation location;

  private CompletableFuture<Ack> lookup = ClusterFutures.done();
  private CompletableFuture<Ack> handover = ClusterFutures.done();
  private volatile @Nullable ClusterException failure;
  private int users = 1;

  /// @param mayStandBy false to fail when the lease ends
  /// @param locator acquires the lease if it is free, and otherwise finds its holder
  MigratableVolume(
      GatewayContext context,
      LeaseLocation location,
      boolean mayStandBy,
      Supplier<CompletableFuture<LeaseLocation>> locator) {
    this.context = context;
    this.location = location;
    this.locator = locator;
    this.branch = mayStandBy ? location.branch() : null;
  }

  /// The UUID of the volume.
  String uuid() {
    return location.lease().volume();
  }

  public String name() {
    return location.name();
  }

  public long sizeBytes() {
    return location.sizeBytes();
  }

  IoLimits ioLimits() {
    return location.ioLimits();
  }

  public boolean isReadOnly() {
    return location instanceof Local(var volume) && volume.isReadOnly();
  }

  /// Reads a range like [AttachedVolume#read], through the gateway that holds the lease.
  public CompletableFuture<MemorySegment> read(long offset, int lengthBytes) {
    return readParts(offset, lengthBytes).thenApply(ReadResult::moveToHeap);
  }

  CompletableFuture<ReadResult> readParts(long offset, int lengthBytes) {
    return run(
        new Request<>(
            RequestKind.READ,
            volume -> volume.readParts(offset, lengthBytes),
            holder -> readFrom(holder, offset, lengthBytes)));
  }

  /// Applies a change once this gateway holds the lease.
  public CompletableFuture<Ack> change(Function<AttachedVolume, CompletableFuture<Ack>> change) {
    return run(new Request<>(RequestKind.CHANGE, change, this::requestHandover));
  }

  /// Applies a flush. A standby needs none: it has written nothing and read only durable data.
  public CompletableFuture<Ack> flush(Function<AttachedVolume, CompletableFuture<Ack>> flush) {
    return run(flush, ClusterFutures::done);
  }

  /// Ends one client's use. The last one detaches the volume.
  public CompletableFuture<Ack> close() {
    return context.onLoop(() -> {
      if (--users > 0) {
        return ClusterFutures.done();
      }
      failure =
          new ClusterException(Code.LEASE_LOST, "volume %s is closed; reconnect".formatted(name()));
      closed.complete(Ack.OK);
      return detach(location);
    });
  }

  /// As [AttachedVolume#mappedBlocks]. A standby reports all blocks, which is always safe.
  CompletableFuture<BitSet> mappedBlocks(int slot) {
    return run(
        volume -> volume.mappedBlocks(slot),
        () -> {
          var all = new BitSet();
          all.set(0, context.geometry().extentBlocks());
          return completedFuture(all);
        });
  }

  /// As [AttachedVolume#changedBlocks].
  CompletableFuture<BitSet> changedBlocks(int slot, MigratableVolume base) {
    return location instanceof Local(var volume) && base.location instanceof Local(var other)
        ? volume.changedBlocks(slot, other)
        : ClusterException.failure(
            Code.INVALID,
            "cannot compare %s and %s: both must be snapshots; take a snapshot first"
                .formatted(name(), base.name()));
  }

  /// The holders, as last seen.
  VolumeHolders holders() {
    return location.holders();
  }

  /// As [GatewayLease#confirm]. A standby has nothing to confirm.
  CompletableFuture<Ack> confirmLease() {
    return run(
        volume ->
            volume.heldLease().isValid()
                ? ClusterFutures.done()
                : context.onLoop(volume.heldLease()::confirm),
        ClusterFutures::done);
  }

  /// Runs `action` once this gateway holds the lease. A gateway whose clients only read gives it up
  /// at once.
  <T> CompletableFuture<T> withLease(Function<AttachedVolume, CompletableFuture<T>> action) {
    return run(
        new Request<>(
            RequestKind.LEASE,
            action,
            holder -> context.then(requestYield(context, holder), _ -> requestHandover(holder))));
  }

  /// Makes a standby acquire the lease.
  CompletableFuture<Ack> acquireLease() {
    return withLease(volume ->
        context.onLoop(() ->
            volume.isDetaching()
                ? ClusterException.failure(
                    Code.LEASE_LOST,
                    "the lease of volume %s has ended; reconnect".formatted(name()))
                : ClusterFutures.done()));
  }

  /// Whether its clients use `held`, and could continue without the lease.
  boolean canStandBy(AttachedVolume held) {
    return branch != null && location.equals(new Local(held));
  }

  /// Asks the holder for a lease that it may have only because of readers. Completes normally even
  /// if it refuses, because the caller's next attempt reports that.
  static CompletableFuture<Ack> requestYield(GatewayContext context, LeaseLocation found) {
    return found instanceof Remote holder
        ? context
            .network()
            .call(
                holder.address(),
                new GatewayRequest.YieldLease(holder.lease()),
                context.timings().replica())
            .exceptionally(_ -> Ack.OK)
        : ClusterFutures.done();
  }

  boolean hasLostLease() {
    return !(location instanceof Local(var volume)) || volume.hasEnded();
  }

  CompletableFuture<Ack> closed() {
    return closed;
  }

  /// Whether a new client, which found the lease at `found`, can use this object.
  boolean canShare(LeaseLocation found) {
    return failure == null
        && (isStandby()
            ? Objects.equals(branch, found.branch())
            : location instanceof Local(var volume) && !volume.isDetaching());
  }

  /// Adds a client for which [#canShare] holds.
  void retain(LeaseLocation found) {
    users++;
    moveTo(found);
  }

  private <T> CompletableFuture<T> run(Request<T> request) {
    return run(
        request.local(),
        () -> {
          var result = new CompletableFuture<T>();
          // After a handover, the successor must get the lease first.
          var pause = location instanceof Local ? context.timings().heartbeat() : Duration.ZERO;
          context
              .loop()
              .schedule(pause, () -> attempt(request, 0, context.attachDeadline(), result));
          return result;
        });
  }

  /// Runs `local` directly while the lease is held, and otherwise `standby` on the loop.
  private <T> CompletableFuture<T> run(
      Function<AttachedVolume, CompletableFuture<T>> local,
      Supplier<CompletableFuture<T>> standby) {
    var seen = location;
    var failed = failure;
    if (failed != null) {
      return failedFuture(failed);
    }
    if (!(seen instanceof Local(var volume))) {
      return context.onLoop(() -> location.equals(seen) ? standby.get() : run(local, standby));
    }
    return local
        .apply(volume)
        .exceptionallyCompose(cause ->
            context.onLoop(() -> {
              if (!location.equals(seen)) {
                return run(local, standby);
              }
              return isStandby() ? standby.get() : failedFuture(cause);
            }));
  }

  private boolean isStandby() {
    return !(location instanceof Local(var volume))
        || (branch != null && volume.isDetaching() && !volume.isChanged());
  }

  /// Asks the masters first, because only they know whether this gateway may use the volume.
  ///
  /// @param deadline until when the holder may refuse a handover because of unflushed writes; every
  ///   other failure restarts it
  private <T> void attempt(
      Request<T> request, int attempts, long deadline, CompletableFuture<T> result) {
    if (failure == null && isStandby() && lookup.isDone()) {
      lookup = locator.get().thenApply(this::moveTo);
    }
    context
        .loop()
        .onComplete(
            lookup,
            _ -> {
              if (failure == null && location instanceof Remote holder) {
                askHolder(holder, request, attempts, deadline, result);
              } else {
                context.forward(run(request), result);
              }
            },
            cause -> retry(request, attempts, context.attachDeadline(), cause, result));
  }

  private <T> void askHolder(
      Remote holder, Request<T> request, int attempts, long deadline, CompletableFuture<T> result) {
    context
        .loop()
        .onComplete(
            request.remote().apply(holder),
            result::complete,
            cause -> {
              boolean unflushed = request.kind() != RequestKind.READ && cause.code() == Code.BUSY;
              long next = unflushed ? deadline : context.attachDeadline();
              switch (cause.code()) {
                case BUSY, UNREACHABLE, LEASE_LOST, REFUSED ->
                    retry(request, attempts, next, cause, result);
                // The holder learns of a resize with its next renewal.
                case INVALID ->
                    retry(
                        request,
                        attempts,
                        next,
                        new ClusterException(Code.BUSY, String.valueOf(cause.getMessage())),
                        result);
                default -> result.completeExceptionally(cause);
              }
            });
  }

  private <T> void retry(
      Request<T> request,
      int attempts,
      long deadline,
      ClusterException cause,
      CompletableFuture<T> result) {
    if (failure == null && isStandby()) {
      boolean isTemporary = GatewayContext.isTemporary(cause);
      if (isTemporary && context.loop().nanos() - deadline <= 0) {
        context.retryLater(
            Math.min(attempts, 4), () -> attempt(request, attempts + 1, deadline, result));
        return;
      }
      var refusal =
          isTemporary
              ? new ClusterException(
                  Code.BUSY, "cannot take over volume %s: %s".formatted(name(), cause.getMessage()))
              : cause;
      if (request.kind() == RequestKind.LEASE) {
        result.completeExceptionally(refusal);
        return;
      }
      failure = refusal;
    }
    context.forward(run(request), result);
  }

  private Ack moveTo(LeaseLocation found) {
    if (failure == null && isStandby() && !Objects.equals(branch, found.branch())) {
      failure =
          new ClusterException(
              Code.LEASE_LOST, "volume %s has been rolled back; reconnect".formatted(name()));
    }
    var unused = found;
    if (failure == null && isStandby()) {
      unused = location;
      location = found;
    }
    var _ = detach(unused);
    return Ack.OK;
  }

  private CompletableFuture<ReadResult> readFrom(Remote holder, long offset, int lengthBytes) {
    var parts = new ArrayList<Payload>();
    var timeout = context.timings().replica().multipliedBy(3);
    var done = ClusterFutures.done();
    for (var piece :
        ExtentRange.split(
            context.geometry(), offset, lengthBytes, GatewayContext.MAX_MESSAGE_BLOCKS)) {
      var request =
          new GatewayRequest.ReadVolume(
              holder.lease(), offset + piece.skippedBytes(), (int) piece.lengthBytes());
      done =
          done.thenCompose(_ -> context.network().call(holder.address(), request, timeout))
              .thenCompose(reply -> {
                if (reply.bytes().byteSize() != piece.lengthBytes()) {
                  return ClusterException.failure(
                      Code.FAILED, "a gateway sent a reply of the wrong length");
                }
                parts.add(reply.bytes());
                return ClusterFutures.done();
              });
    }
    return done.thenApply(_ -> new ReadResult(parts));
  }

  /// Fails even if the holder agrees, so that the next attempt acquires the lease.
  private <T> CompletableFuture<T> requestHandover(Remote holder) {
    if (handover.isDone()) {
      var request = new GatewayRequest.HandOverLease(holder.lease(), false);
      handover = context.network().call(holder.address(), request, context.timings().replica());
    }
    return handover.thenCompose(
        _ -> ClusterException.failure(Code.LEASE_LOST, "the lease has been released"));
  }

  private static CompletableFuture<Ack> detach(LeaseLocation location) {
    return location instanceof Local(var volume) ? volume.detach() : ClusterFutures.done();
  }
}
