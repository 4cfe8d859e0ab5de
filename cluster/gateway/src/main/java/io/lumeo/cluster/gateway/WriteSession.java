package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Slot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Replicates the changes to one extent in one generation. It assigns sequence numbers, sends the
/// changes to all current replicas, and stops when a replica fails or lags.
final class WriteSession {
  /// How often lost messages are sent again without progress before a replica counts as failed.
  private static final int RESENDS = 2;

  /// Receives session events.
  interface Listener {
    /// More has been applied or flushed by all replicas.
    void progressed();

    /// The session has stopped; the next one should exclude these datanodes.
    void broke(List<String> failed);

    /// The session has stopped, because no replica can apply this change.
    void refused(Change change, ClusterException why);
  }

  /// The progress of one replica.
  private static final class Link {
    final Replica replica;
    final Channel channel;
    long applied;
    long flushed;

    /// It has applied nothing from this sequence on, and never will.
    long refusedFrom = Long.MAX_VALUE;

    @Nullable ClusterException refusal;
    @Nullable ClusterException failure;
    int round;
    int resends;
    int lateBeats;

    Link(Replica replica, Channel channel) {
      this.replica = replica;
      this.channel = channel;
    }
  }

  private final Surroundings around;
  private final Slot slot;
  private final Listener listener;
  private final List<Link> links;

  /// The changes from `durable + 1` to `applied`, and those after them.
  private final ArrayDeque<Change> unflushed = new ArrayDeque<>();

  private final ArrayDeque<Change> inFlight = new ArrayDeque<>();

  /// The last sequence that repeats a change of an earlier session.
  private final long replayed;

  private long applied;
  private long durable;

  /// The last sequence that is being made durable, by a `Flush` or by its own write.
  private long flushAsked;

  private long flushSent;
  private boolean flushDue;
  private boolean stopped;
  private long appliedAtLastBeat = -1;
  private long durableAtLastBeat = -1;

  /// Begins a session by sending the changes that an earlier one has left unflushed.
  WriteSession(Surroundings around, Slot slot, List<Change> replay, Listener listener) {
    this.around = around;
    this.slot = slot;
    this.listener = listener;
    this.links =
        slot.current().stream()
            .map(replica -> new Link(replica, new Channel(around, replica)))
            .toList();
    this.replayed = replay.size();
    this.flushDue = !replay.isEmpty();
    replay.forEach(this::send);
  }

  Slot slot() {
    return slot;
  }

  /// The last sequence that every replica has applied.
  long applied() {
    return applied;
  }

  /// Whether the replicas may still lack acknowledged writes.
  boolean isReplaying() {
    return applied < replayed;
  }

  boolean isClean() {
    return unflushed.isEmpty() && inFlight.isEmpty();
  }

  void send(Change change) {
    inFlight.add(change);
    long sequence = sent();
    if (change.isThrough() && sequence > replayed) {
      flushAsked = sequence;
    }
    links.forEach(link -> send(link, change, sequence));
  }

  /// Makes all that has been applied durable, now or in the next session.
  CompletableFuture<Done> flush() {
    var last = lastSettled();
    if (last == null) {
      return Surroundings.done();
    }
    flushDue = true;
    flushIfDue();
    return last.durable;
  }

  /// The last change in flight that overlaps `piece`.
  @Nullable Change overlapping(Piece piece) {
    for (var change : inFlight.reversed()) {
      if (change.piece.overlaps(piece) && !change.hasFailed()) {
        return change;
      }
    }
    return null;
  }

  /// Called once a heartbeat. Beats are counted, and not time, so that a gateway that was paused
  /// does not blame the replicas whose answers it has not read yet.
  void beat() {
    if (stopped) {
      return;
    }
    boolean writeWaits = applied < sent() && applied == appliedAtLastBeat;
    boolean flushWaits = durable < flushAsked && durable == durableAtLastBeat;
    appliedAtLastBeat = applied < sent() ? applied : -1;
    durableAtLastBeat = durable < flushAsked ? durable : -1;
    for (var link : links) {
      boolean late =
          (writeWaits && isOvertaken(link, each -> each.applied, applied))
              || (flushWaits && isOvertaken(link, each -> each.flushed, durable));
      link.lateBeats = late ? link.lateBeats + 2 : Math.max(0, link.lateBeats - 1);
    }
    long bound = 2 * (around.timings().replica().dividedBy(around.timings().heartbeat()) - 1);
    var straggling = stragglers();
    var slow = nodes(link -> link.lateBeats >= Math.max(2, bound) || straggling.contains(link));
    // If most are slow, load is the likely cause, and evicting them would leave one replica.
    if (!slow.isEmpty() && slow.size() <= links.size() / 2) {
      stop(slow);
    } else if (links.stream().anyMatch(link -> link.lateBeats >= 3 * Math.max(2, bound))) {
      stop(slow);
    }
  }

  /// Stops the session and returns the changes to resend to the surviving replicas.
  List<Change> handOver(List<Replica> survivors) {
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
    changes.removeIf(Change::hasFailed);
    return changes;
  }

  /// Confirms that all replicas still have this session.
  CompletableFuture<Done> confirm() {
    var nothing = new DatanodeRequest.Read(slot.pid(), slot.generation(), 0, 0, 0);
    return around.all(links.stream().map(link -> around.ask(link.replica, nothing)).toList());
  }

  /// For survivors that are all new, and so copies of any of these replicas.
  private long refusedByAllFrom() {
    return links.stream().mapToLong(link -> link.refusedFrom).max().orElseThrow();
  }

  private long sent() {
    return applied + inFlight.size();
  }

  /// During a replay, acknowledged changes are in flight again.
  private @Nullable Change lastSettled() {
    if (isReplaying()) {
      for (var change : inFlight.reversed()) {
        if (change.settled.isDone() && !change.hasFailed()) {
          return change;
        }
      }
    }
    return unflushed.peekLast();
  }

  private void flushIfDue() {
    if (flushDue && !stopped && !isReplaying()) {
      flushDue = false;
      if (applied > Math.max(durable, flushSent) && applied != flushAsked) {
        flushSent = applied;
        flushAsked = Math.max(flushAsked, applied);
        links.forEach(link -> sendFlush(link, applied));
      }
    }
  }

  private void send(Link link, Change change, long sequence) {
    if (!stopped && link.failure == null) {
      boolean flush = change.isThrough() && sequence > replayed;
      var request = change.toRequest(slot, sequence, flush);
      link.channel.send(call(link, request, change.writtenBytes(), sequence, flush));
    }
  }

  private void sendFlush(Link link, long sequence) {
    if (stopped || link.failure != null) {
      return;
    }
    var request = new DatanodeRequest.Flush(slot.pid(), slot.generation(), sequence);
    var call = call(link, request, 0, sequence, true);
    if (sequence <= link.applied) {
      link.channel.sendAtOnce(call);
    } else {
      link.channel.send(call);
    }
  }

  private Channel.Call call(
      Link link, Request<Done> request, long bytes, long sequence, boolean flushes) {
    int round = link.round;
    return new Channel.Call(
        request,
        bytes,
        () -> confirmed(link, sequence, flushes),
        failure -> failed(link, round, sequence, failure));
  }

  private void confirmed(Link link, long sequence, boolean flushed) {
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
    advance();
    flushIfDue();
    judge();
    if (!stopped) {
      listener.progressed();
    }
  }

  private void advance() {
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
      change.applied();
    }
    while (durable < flushedByAll) {
      durable++;
      unflushed.remove().durable.complete(Done.DONE);
    }
  }

  private void failed(Link link, int round, long sequence, ClusterException failure) {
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
      resend(link, failure);
    }
    judge();
  }

  private void resend(Link link, ClusterException failure) {
    link.round++;
    link.channel.dropUnsent();
    if (link.resends++ >= RESENDS) {
      link.failure = link.failure == null ? failure : link.failure;
      around.datanodes().avoid(link.replica);
      return;
    }
    long sequence = applied;
    for (var change : inFlight) {
      if (++sequence > link.applied) {
        send(link, change, sequence);
      }
    }
    if (link.flushed < flushAsked) {
      sendFlush(link, flushAsked);
    }
  }

  /// Stops a failed session once every replica has an outcome for the oldest pending request.
  /// Stopping earlier would let an isolated gateway evict them one by one.
  private void judge() {
    if (stopped || links.stream().allMatch(link -> link.failure == null && link.refusal == null)) {
      return;
    }
    Predicate<Link> cannotApply = link -> link.failure != null || link.refusedFrom <= applied + 1;
    if (applied < sent() && all(link -> link.applied > applied || cannotApply.test(link))) {
      judgeWrite();
    } else if (durable < flushAsked
        && all(link -> link.flushed > durable || link.failure != null)) {
      stop(List.of());
    }
  }

  private void judgeWrite() {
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

  private void refuse(ClusterException why) {
    halt();
    listener.refused(inFlight.element(), why);
  }

  private void stop(List<String> behind) {
    halt();
    listener.broke(nodes(link -> link.failure != null || behind.contains(link.replica.node())));
  }

  private void halt() {
    stopped = true;
    links.forEach(link -> link.channel.dropUnsent());
  }

  private static boolean isDamaged(Link link) {
    return link.failure != null && link.failure.code() == Code.DAMAGED;
  }

  /// Never evicts one of the last two replicas for being slow.
  private List<Link> stragglers() {
    var waits = links.stream().map(link -> link.channel.takeWaits()).toList();
    if (nodes(link -> link.failure == null).size() < 3) {
      return List.of();
    }
    var found = new ArrayList<Link>();
    for (int i = 0; i < links.size(); i++) {
      var others = new ArrayList<>(waits);
      var own = others.remove(i);
      long othersNanos = others.stream().mapToLong(Waits::nanos).max().orElseThrow();
      if (around.stragglers().straggles(links.get(i).replica.node(), own, othersNanos)) {
        found.add(links.get(i));
      }
    }
    return found;
  }

  private boolean isOvertaken(Link link, ToLongFunction<Link> progress, long ofAll) {
    return progress.applyAsLong(link) == ofAll && !all(each -> progress.applyAsLong(each) == ofAll);
  }

  private boolean all(Predicate<Link> condition) {
    return links.stream().allMatch(condition);
  }

  private List<String> nodes(Predicate<Link> condition) {
    return links.stream().filter(condition).map(link -> link.replica.node()).toList();
  }
}
