package io.lumeo.cluster.gateway;

import io.lumeo.block.Invariant;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Replicates the changes to one extent in one generation. It assigns sequence numbers, sends the
/// changes to all current replicas, and stops when a replica fails or lags.
final class GatewayWriteSession {
  /// How often lost messages are sent again without progress before a replica counts as failed.
  private static final int MAX_RESENDS = 2;

  /// A replica that answers probes may take this many times as long as another has taken.
  private static final int PEER_LATENCY_FACTOR = 8;

  /// Receives session events.
  interface Listener {
    /// More has been applied or flushed by all replicas.
    void onProgress();

    /// The session has stopped; the next one should exclude these datanodes.
    void onBroken(List<String> failed);

    /// The session has stopped, because no replica can apply this change.
    void onRejected(PendingWrite change, ClusterException cause);
  }

  /// The progress of one replica.
  private static final class ReplicaProgress {
    final ReplicaLocation replica;
    final ReplicaChannel channel;
    final ReplicaLagMonitor lag;
    long applied;
    long flushed;

    /// It has applied nothing from this sequence on, and never will.
    long refusedFrom = Long.MAX_VALUE;

    @Nullable ClusterException refusal;
    @Nullable ClusterException failure;
    int round;
    int resends;

    ReplicaProgress(ReplicaLocation replica, ReplicaChannel channel, ReplicaLagMonitor lag) {
      this.replica = replica;
      this.channel = channel;
      this.lag = lag;
    }
  }

  private final GatewayContext context;
  private final ExtentMapEntry slot;
  private final Listener listener;
  private final List<ReplicaProgress> links;

  /// The changes from `durable + 1` to `applied`, and those after them.
  private final ArrayDeque<PendingWrite> unflushed = new ArrayDeque<>();

  private final ArrayDeque<PendingWrite> inFlight = new ArrayDeque<>();

  /// The last sequence that repeats a change of an earlier session.
  private final long replayed;

  private long applied;
  private long durable;

  /// The last sequence that is being made durable, by a `Flush` or by its own write.
  private long flushRequested;

  private long flushSent;
  private boolean flushDue;
  private boolean stopped;
  private long appliedAtLastBeat = -1;
  private long durableAtLastBeat = -1;

  /// Begins a session by sending the changes that an earlier one has left unflushed.
  GatewayWriteSession(
      GatewayContext context,
      String volume,
      ExtentMapEntry slot,
      List<PendingWrite> replay,
      Listener listener) {
    this.context = context;
    this.slot = slot;
    this.listener = listener;
    this.links =
        slot.current().stream()
            .map(replica ->
                new ReplicaProgress(
                    replica,
                    new ReplicaChannel(context, volume, replica),
                    new ReplicaLagMonitor(context, replica, slot.pid())))
            .toList();
    this.replayed = replay.size();
    this.flushDue = !replay.isEmpty();
    replay.forEach(this::send);
  }

  ExtentMapEntry slot() {
    return slot;
  }

  /// The last sequence that every replica has applied.
  long applied() {
    return applied;
  }

  /// The last sequence that every replica has flushed.
  long durable() {
    return durable;
  }

  /// Whether the replicas may still lack acknowledged writes.
  boolean isReplaying() {
    return applied < replayed;
  }

  boolean isClean() {
    return unflushed.isEmpty() && inFlight.isEmpty();
  }

  /// Whether flow control is holding changes back.
  boolean isBackedUp() {
    for (var link : links) {
      if (link.channel.isBackedUp()) {
        return true;
      }
    }
    return false;
  }

  void send(PendingWrite change) {
    Invariant.check(
        !slot.shared() && slot.generation() != 0 && change.piece.slot() == slot.index(),
        "a change goes to the open, unshared extent of its slot",
        slot,
        change.piece);
    inFlight.add(change);
    long sequence = sent();
    if (change.isWriteThrough() && sequence > replayed) {
      flushRequested = sequence;
    }
    links.forEach(link -> send(link, change, sequence));
  }

  /// Makes all that has been applied durable, now or in the next session.
  CompletableFuture<Ack> flush() {
    var last = lastResolved();
    if (last == null) {
      return ClusterFutures.done();
    }
    flushDue = true;
    flushIfDue();
    return last.durable;
  }

  /// The unflushed changes that a read of `piece` must see.
  UnflushedWriteOverlay overlay(ExtentRange piece) {
    return UnflushedWriteOverlay.retaining(
        Stream.concat(unflushed.stream(), inFlight.stream())
            .filter(it -> it.resolved.isDone() && !it.hasFailed() && it.piece.overlaps(piece))
            .toList());
  }

  /// The last change in flight that overlaps `piece`.
  @Nullable PendingWrite overlapping(ExtentRange piece) {
    for (var change : inFlight.reversed()) {
      if (change.piece.overlaps(piece) && !change.hasFailed()) {
        return change;
      }
    }
    return null;
  }

  /// Stops the session if a replica has stalled or is too slow.
  void onHeartbeat() {
    if (stopped) {
      return;
    }
    boolean writeWaits = applied < sent() && applied == appliedAtLastBeat;
    boolean flushWaits = durable < flushRequested && durable == durableAtLastBeat;
    appliedAtLastBeat = applied < sent() ? applied : -1;
    durableAtLastBeat = durable < flushRequested ? durable : -1;
    var behind =
        links.stream()
            .filter(link ->
                (writeWaits && isLagging(link, each -> each.applied, applied))
                    || (flushWaits && isLagging(link, each -> each.flushed, durable)))
            .toList();
    for (var link : links) {
      link.lag.onHeartbeat(
          writeWaits || flushWaits, behind.contains(link), link.channel.awaitsReply());
    }
    behind.forEach(link -> context.slowDatanodes().recordStall(link.replica.node()));
    if (behind.size() == 1) {
      behind.getFirst().channel.bypassStalledWindow();
    }
    var timedOut = timedOutReplicas(behind);
    if (timedOut.isEmpty()) {
      slowReplicas().forEach(this::evictUnlessBusy);
    } else {
      stop(timedOut);
    }
  }

  /// Stops the session and returns the changes to resend to the surviving replicas.
  List<PendingWrite> handOver(List<ReplicaLocation> survivors) {
    halt();
    var changes = new ArrayList<>(unflushed);
    changes.addAll(inFlight);
    long refusedFrom =
        links.stream()
            .filter(link -> survivors.stream().anyMatch(r -> r.node().equals(link.replica.node())))
            .mapToLong(link -> link.refusedFrom)
            .max()
            .orElseGet(this::refusedByAllFrom);
    long sequence = durable;
    for (var change : changes) {
      change.mayBeApplied |= ++sequence < refusedFrom;
    }
    changes.removeIf(PendingWrite::hasFailed);
    return changes;
  }

  /// Confirms that all replicas still have this session.
  CompletableFuture<Ack> confirm() {
    var emptyRead = new DatanodeRequest.Read(slot.pid(), slot.generation(), 0, 0, 0);
    return ClusterFutures.all(
        links.stream().map(link -> context.callReplica(link.replica, emptyRead)).toList());
  }

  /// For survivors that are all new, and so copies of any of these replicas.
  private long refusedByAllFrom() {
    return links.stream().mapToLong(link -> link.refusedFrom).max().orElseThrow();
  }

  private long sent() {
    return applied + inFlight.size();
  }

  /// During a replay, acknowledged changes are in flight again.
  private @Nullable PendingWrite lastResolved() {
    if (isReplaying()) {
      for (var change : inFlight.reversed()) {
        if (change.resolved.isDone() && !change.hasFailed()) {
          return change;
        }
      }
    }
    return unflushed.peekLast();
  }

  private void flushIfDue() {
    if (flushDue && !stopped && !isReplaying()) {
      flushDue = false;
      if (applied > Math.max(durable, flushSent) && applied != flushRequested) {
        flushSent = applied;
        flushRequested = Math.max(flushRequested, applied);
        links.forEach(link -> sendFlush(link, applied));
      }
    }
  }

  private void send(ReplicaProgress link, PendingWrite change, long sequence) {
    if (!stopped && link.failure == null) {
      boolean flush = change.isWriteThrough() && sequence > replayed;
      var request = change.toRequest(slot, sequence, flush);
      link.channel.send(call(link, request, change, sequence, flush));
    }
  }

  private void sendFlush(ReplicaProgress link, long sequence) {
    if (stopped || link.failure != null) {
      return;
    }
    var request = new DatanodeRequest.Flush(slot.pid(), slot.generation(), sequence);
    var call = call(link, request, null, sequence, true);
    if (sequence <= link.applied) {
      link.channel.sendImmediately(call);
    } else {
      link.channel.send(call);
    }
  }

  private ReplicaChannel.Call call(
      ReplicaProgress link,
      ClusterRequest<Ack> request,
      @Nullable PendingWrite change,
      long sequence,
      boolean flushes) {
    int round = link.round;
    long createdNanos = context.loop().nanos();
    return new ReplicaChannel.Call(
        request,
        change == null ? 0 : change.writtenBytes(),
        change == null ? createdNanos : change.submittedNanos,
        () -> {
          recordLatency(link, createdNanos);
          onConfirmed(link, sequence, flushes);
        },
        failure -> onFailed(link, round, sequence, createdNanos, failure));
  }

  private void recordLatency(ReplicaProgress link, long sinceNanos) {
    context.saturation().record(link.replica.node(), context.loop().nanos() - sinceNanos);
  }

  private void onConfirmed(ReplicaProgress link, long sequence, boolean flushed) {
    if (stopped) {
      return;
    }
    if (sequence > (flushed ? link.flushed : link.applied)) {
      link.resends = 0;
    }
    link.applied = Math.max(link.applied, sequence);
    if (flushed) {
      link.flushed = Math.max(link.flushed, sequence);
    }
    advance(link);
    flushIfDue();
    stopIfFailed();
    if (!stopped) {
      listener.onProgress();
    }
  }

  private void advance(ReplicaProgress last) {
    long appliedByAll = Long.MAX_VALUE;
    long flushedByAll = Long.MAX_VALUE;
    for (var link : links) {
      appliedByAll = Math.min(appliedByAll, link.applied);
      flushedByAll = Math.min(flushedByAll, link.flushed);
    }
    // Acknowledging a change can submit more, so the state must be consistent at each
    // acknowledgment.
    while (applied < appliedByAll) {
      var change = inFlight.remove();
      unflushed.add(change);
      applied++;
      recordLatency(last, change.submittedNanos);
      change.onApplied();
    }
    while (durable < flushedByAll) {
      Invariant.check(
          durable < applied && durable + unflushed.size() == applied,
          "only a change that every replica has flushed is forgotten",
          durable,
          applied,
          flushedByAll);
      durable++;
      unflushed.remove().onDurable();
    }
  }

  private void onFailed(
      ReplicaProgress link, int round, long sequence, long createdNanos, ClusterException failure) {
    var code = failure.code();
    if (code == Code.NO_SPACE && sequence > link.applied) {
      link.refusedFrom = Math.min(link.refusedFrom, sequence);
      link.refusal = failure;
    } else if (stopped) {
      return;
    } else if (code == Code.NO_SESSION || code == Code.STALE) {
      stop(List.of()); // it has restarted or is fenced; what it lacks is sent again
    } else if (code != Code.UNREACHABLE && code != Code.OUT_OF_ORDER) {
      link.failure = link.failure == null ? failure : link.failure;
      link.channel.dropUnsent();
    } else if (round == link.round) {
      boolean timedOut =
          context.loop().nanos() - createdNanos >= context.replicaCallTimeout().toNanos();
      if (timedOut && link.lag.isResponsive()) {
        link.resends = 0; // it is slow, which the heartbeat judges by comparison with the others
      }
      resend(link, failure);
    }
    stopIfFailed();
  }

  private void resend(ReplicaProgress link, ClusterException failure) {
    link.round++;
    link.channel.dropUnsent();
    if (link.resends++ >= MAX_RESENDS) {
      link.failure = link.failure == null ? failure : link.failure;
      context.datanodes().avoid(link.replica);
      return;
    }
    long sequence = applied;
    for (var change : inFlight) {
      if (++sequence > link.applied) {
        send(link, change, sequence);
      }
    }
    if (link.flushed < flushRequested) {
      sendFlush(link, flushRequested);
    }
  }

  /// Stops a failed session once every replica has an outcome for the oldest pending request.
  /// Stopping earlier would let an isolated gateway evict them one by one.
  private void stopIfFailed() {
    if (stopped || links.stream().allMatch(link -> link.failure == null && link.refusal == null)) {
      return;
    }
    Predicate<ReplicaProgress> cannotApply =
        link -> link.failure != null || link.refusedFrom <= applied + 1;
    if (applied < sent() && all(link -> link.applied > applied || cannotApply.test(link))) {
      resolveFailedWrite();
    } else if (durable < flushRequested
        && all(link -> link.flushed > durable || link.failure != null)) {
      stop(List.of());
    }
  }

  private void resolveFailedWrite() {
    var first = links.getFirst();
    if (all(link -> link.refusedFrom <= applied + 1)) {
      refuse(Objects.requireNonNull(first.refusal));
    } else if (all(link -> link.applied == applied && isDamaged(link))) {
      inFlight.element().mayBeApplied = true;
      refuse(Objects.requireNonNull(first.failure));
    } else if (all(link -> link.applied == applied)) {
      stop(List.of());
    } else {
      stop(nodes(link -> link.applied == applied));
    }
  }

  private void refuse(ClusterException cause) {
    halt();
    listener.onRejected(inFlight.element(), cause);
  }

  private void stop(List<String> behind) {
    halt();
    listener.onBroken(nodes(link -> link.failure != null || behind.contains(link.replica.node())));
  }

  /// Ends the session; its listener is not called again.
  void halt() {
    stopped = true;
    links.forEach(link -> link.channel.dropUnsent());
  }

  private static boolean isDamaged(ReplicaProgress link) {
    return link.failure != null && link.failure.code() == Code.DAMAGED;
  }

  private List<String> timedOutReplicas(List<ReplicaProgress> behind) {
    // If most replicas stall, the cause is probably near the gateway. Load delays probes too.
    int factor = behind.size() > links.size() / 2 ? 3 : context.saturation().isLoaded() ? 2 : 1;
    var minWait = context.timings().replica().multipliedBy(factor);
    var liveWait =
        Collections.max(List.of(minWait, peerLatency(behind).multipliedBy(PEER_LATENCY_FACTOR)));
    boolean lastCopy = links.size() - behind.size() < 2;
    return nodes(
        link -> link.lag.hasTimedOut(lastCopy, link.lag.isResponsive() ? liveWait : minWait));
  }

  /// The highest current latency of the other replicas' datanodes.
  private Duration peerLatency(List<ReplicaProgress> suspects) {
    return links.stream()
        .filter(link -> !suspects.contains(link))
        .map(link -> link.channel.pathLatency())
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  private void evictUnlessBusy(ReplicaProgress link) {
    context
        .loop()
        .onComplete(
            link.lag.isBusy(),
            busy -> {
              if (busy) {
                context.slowDatanodes().reset(link.replica.node());
              } else if (!stopped) {
                stop(List.of(link.replica.node()));
              }
            },
            context.loop()::fatal);
  }

  /// Never evicts one of the last two replicas for being slow.
  private List<ReplicaProgress> slowReplicas() {
    var waits = links.stream().map(link -> link.channel.takeLatency()).toList();
    if (nodes(link -> link.failure == null).size() < 3) {
      return List.of();
    }
    var found = new ArrayList<ReplicaProgress>();
    for (int i = 0; i < links.size(); i++) {
      var others = new ArrayList<>(waits);
      var own = others.remove(i);
      long othersNanos = others.stream().mapToLong(ReplicaLatency::nanos).max().orElseThrow();
      var link = links.get(i);
      // The totals count only replies, so they miss a replica that is too slow to have sent any.
      if (context.slowDatanodes().recordAndCheck(link.replica.node(), own, othersNanos)
          && own.slowNanos() > PEER_LATENCY_FACTOR / 2 * peerLatency(List.of(link)).toNanos()) {
        found.add(link);
      }
    }
    return found;
  }

  private boolean isLagging(
      ReplicaProgress link, ToLongFunction<ReplicaProgress> progress, long commonProgress) {
    return progress.applyAsLong(link) == commonProgress
        && !all(each -> progress.applyAsLong(each) == commonProgress);
  }

  private boolean all(Predicate<ReplicaProgress> condition) {
    return links.stream().allMatch(condition);
  }

  private List<String> nodes(Predicate<ReplicaProgress> condition) {
    return links.stream().filter(condition).map(link -> link.replica.node()).toList();
  }
}
