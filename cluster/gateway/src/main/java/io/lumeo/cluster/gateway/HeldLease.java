package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Slot;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gateway's side of a volume lease. It decides whether reads may be served, and sends master
/// requests under the lease. A snapshot's lease is always valid.
///
/// An expired lease is resumed under a new epoch if no other gateway has held the volume. By then
/// the masters have recovered its extents; each writer detects that and replays.
final class HeldLease {
  private static final System.Logger LOG = System.getLogger(HeldLease.class.getName());
  private static final int MOST_CLOSED_AT_ONCE = 1000;

  private record Closing(MasterRequest.OpenExtent extent, CompletableFuture<Done> closed) {}

  private final Surroundings around;
  private final Lease first;
  private final Function<Lease, MasterRequest.Acquire> resumption;
  private final CompletableFuture<ClusterException> ended = new CompletableFuture<>();
  private final CompletableFuture<Done> released = new CompletableFuture<>();
  private final ArrayDeque<Closing> closing = new ArrayDeque<>();
  private List<CompletableFuture<Done>> unconfirmed = new ArrayList<>();
  private Supplier<@Nullable WriteSession> witness = () -> null;
  private Lease id;
  private boolean resuming;
  private String name;
  private long validUntil;
  private boolean asksWitness;

  HeldLease(
      Surroundings around,
      MasterRequest.Attachment granted,
      Function<Lease, MasterRequest.Acquire> resumption) {
    this.around = around;
    this.resumption = resumption;
    this.first = granted.lease();
    this.id = granted.lease();
    this.name = granted.name();
    this.validUntil = around.loop().nanos();
  }

  Lease first() {
    return first;
  }

  Lease id() {
    return id;
  }

  /// Whether `lease` is the current lease and is not known to have expired.
  boolean is(Lease lease) {
    return id.equals(lease) && !resuming && !hasEnded();
  }

  String name() {
    return name;
  }

  /// Sets the source of a witness: a session whose replicas can confirm the lease without the
  /// masters.
  void setWitness(Supplier<@Nullable WriteSession> witness) {
    this.witness = witness;
  }

  boolean isValid() {
    return !hasEnded() && (id.epoch() == 0 || validUntil - around.loop().nanos() > 0);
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
  CompletableFuture<Done> released() {
    return released;
  }

  /// Applies a renewal that was sent at `sentNanos`.
  void renewed(long sentNanos, MasterRequest.Attachment news) {
    if (!is(news.lease())) {
      return;
    }
    name = news.name();
    long until = sentNanos + around.timings().lease().toNanos();
    validUntil = until - validUntil > 0 ? until : validUntil;
    if (isValid()) {
      takeUnconfirmed().forEach(read -> read.complete(Done.DONE));
    }
  }

  /// Completes when it is certain that no successor had the volume at the time of this call.
  CompletableFuture<Done> confirm() {
    if (hasEnded()) {
      return CompletableFuture.failedFuture(ended.resultNow());
    }
    if (isValid()) {
      return Surroundings.done();
    }
    var confirmed = new CompletableFuture<Done>();
    unconfirmed.add(confirmed);
    askWitness();
    return confirmed;
  }

  /// A successor is granted its lease only after every open extent has been fenced. So if all
  /// replicas of one still have its session, there is none.
  void askWitness() {
    var session = asksWitness || unconfirmed.isEmpty() ? null : witness.get();
    if (session == null) {
      return;
    }
    asksWitness = true;
    var reads = List.copyOf(unconfirmed);
    around
        .loop()
        .when(
            session.confirm(),
            _ -> {
              asksWitness = false;
              reads.forEach(read -> read.complete(Done.DONE));
              unconfirmed.removeIf(CompletableFuture::isDone);
              askWitness();
            },
            _ -> asksWitness = false); // retried on the next heartbeat
  }

  /// Sends a request to the masters, and handles a reply that the lease has expired.
  <R extends Record> CompletableFuture<R> ask(Function<Lease, MasterRequest<R>> request) {
    var asked = id;
    var result = new CompletableFuture<R>();
    around
        .loop()
        .when(
            around.askMaster(request.apply(asked)),
            result::complete,
            failure -> {
              if (failure.code() == Code.LEASE_LOST) {
                ranOut(asked);
              }
              result.completeExceptionally(failure);
            });
    return result;
  }

  /// Closes an extent, in one request with others that wait. Fails only if the lease ends.
  CompletableFuture<Done> close(Slot slot) {
    var closed = new CompletableFuture<Done>();
    closing.add(new Closing(new MasterRequest.OpenExtent(slot.pid(), slot.generation()), closed));
    if (closing.size() == 1) {
      around.loop().execute(() -> sendClose(0));
    }
    return closed;
  }

  /// Called when the masters report that the lease has ended.
  void ranOut(Lease lease) {
    if (lease.epoch() == 0) {
      giveUp(new ClusterException(Code.NOT_FOUND, "snapshot %s has been deleted".formatted(name)));
    } else if (is(lease)) {
      resuming = true;
      validUntil = around.loop().nanos();
      resume(resumption.apply(first), 0);
    }
  }

  /// Ends the lease because another writer may have changed the volume.
  void lost() {
    var why =
        new ClusterException(
            Code.LEASE_LOST,
            ("this gateway has lost the lease of volume %s, and unflushed writes may be"
                + " lost; reconnect")
                .formatted(name));
    if (end(why)) {
      LOG.log(Level.WARNING, why.getMessage());
      released.complete(Done.DONE);
    }
  }

  /// Ends the lease and notifies the masters. If that fails, the lease expires.
  void giveUp(ClusterException why) {
    if (!end(why)) {
      return;
    }
    if (id.epoch() == 0) {
      released.complete(Done.DONE);
    } else {
      around
          .loop()
          .when(
              around.askMaster(new MasterRequest.Release(id)),
              released::complete,
              _ -> released.complete(Done.DONE));
    }
  }

  @Override
  public String toString() {
    return "volume " + name;
  }

  private void resume(MasterRequest.Acquire request, int attempts) {
    if (hasEnded()) {
      return;
    }
    around
        .loop()
        .when(
            around.askMaster(request),
            granted -> {
              LOG.log(Level.WARNING, "resumed the expired lease of volume {0}", name);
              id = granted.lease();
              resuming = false;
            },
            failure -> {
              switch (failure.code()) {
                case BUSY, UNREACHABLE, NOT_LEADER ->
                    around.later(attempts + 1, () -> resume(request, attempts + 1));
                default -> lost();
              }
            });
  }

  private boolean end(ClusterException why) {
    if (!ended.complete(why)) {
      return false;
    }
    takeUnconfirmed().forEach(read -> read.completeExceptionally(why));
    closing.forEach(each -> each.closed().completeExceptionally(why));
    return true;
  }

  private void sendClose(int attempts) {
    if (hasEnded()) {
      return;
    }
    var extents = closing.stream().limit(MOST_CLOSED_AT_ONCE).map(Closing::extent).toList();
    around
        .loop()
        .when(
            ask(lease -> new MasterRequest.Close(lease, extents)),
            _ -> {
              var closed = extents.stream().map(_ -> closing.remove()).toList();
              if (!closing.isEmpty()) {
                sendClose(0);
              }
              closed.forEach(each -> each.closed().complete(Done.DONE));
            },
            _ -> around.later(attempts + 1, () -> sendClose(attempts + 1)));
  }

  private List<CompletableFuture<Done>> takeUnconfirmed() {
    var taken = unconfirmed;
    unconfirmed = new ArrayList<>();
    return taken;
  }
}
