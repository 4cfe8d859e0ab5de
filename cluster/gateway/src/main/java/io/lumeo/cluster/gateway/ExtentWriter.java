package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Slot;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Writes one slot of a volume: has its extent opened, opened again when a session stops, and
/// closed.
///
/// ```text
/// CLOSED ─write─► OPENING ─► OPEN ─drained─► CLOSING ─► CLOSED
///                    ▲─────────┘ a replica failed, restarted or lags
/// ```
final class ExtentWriter implements WriteSession.Listener {
  private static final System.Logger LOG = System.getLogger(ExtentWriter.class.getName());

  /// The numbers of heartbeats before a background flush and before the extent counts as idle.
  private static final int FLUSH_BEATS = 4;

  private static final int IDLE_BEATS = 10;

  /// The maximum number of consecutive sessions that may reject a change that cannot be undone.
  private static final int REFUSALS = 30;

  private enum Phase {
    CLOSED,
    OPENING,
    OPEN,
    CLOSING
  }

  private final Surroundings around;
  private final HeldLease lease;
  private final VolumeTable table;
  private final int index;

  /// Changes that no replica has been sent yet.
  private final ArrayDeque<Change> held = new ArrayDeque<>();

  private Phase phase = Phase.CLOSED;
  private @Nullable WriteSession session;
  private @Nullable CompletableFuture<Done> drained;
  private CompletableFuture<Done> readable = Surroundings.done();
  private int fruitlessSessions;
  private int refusals;
  private int dirtyBeats;
  private int idleBeats;

  /// The number of heartbeats until another relocation may be requested.
  private int roomBeats;

  ExtentWriter(Surroundings around, HeldLease lease, VolumeTable table, int index) {
    this.around = around;
    this.lease = lease;
    this.table = table;
    this.index = index;
  }

  void submit(Change change) {
    idleBeats = 0;
    held.add(change);
    proceed();
  }

  CompletableFuture<Done> flush() {
    dirtyBeats = 0;
    return session == null ? Surroundings.done() : session.flush();
  }

  /// Flushes and closes the extent. An extent not known to be open counts as closed: the master may
  /// be delaying its `OpenSlot`, and otherwise repeats the request.
  CompletableFuture<Done> drain() {
    if (session == null && phase != Phase.CLOSING) {
      return Surroundings.done();
    }
    var result = drained == null ? new CompletableFuture<Done>() : drained;
    drained = result;
    proceed();
    return result;
  }

  /// Completes when the in-flight changes that overlap the range are applied or have failed.
  CompletableFuture<Done> settled(Piece piece) {
    var change = session == null ? null : session.overlapping(piece);
    return change == null ? Surroundings.done() : change.settled;
  }

  /// Completes when no replay is running. A replay temporarily reverts replicas to older data.
  CompletableFuture<Done> readable() {
    return readable;
  }

  /// The slot being written, which may be older than the table's.
  Slot slot() {
    return session == null ? table.slot(index) : session.slot();
  }

  /// The sequence number for reads, so that a replica that has lost changes rejects them.
  long readSequence() {
    return session == null || session.isClean() ? DatanodeRequest.CLOSED : session.applied();
  }

  /// The session, if the extent is open and the gateway has not asked to close it.
  @Nullable WriteSession liveSession() {
    return phase == Phase.OPEN ? session : null;
  }

  boolean staysOpen() {
    return phase == Phase.OPEN && drained == null;
  }

  boolean isClosed() {
    return phase == Phase.CLOSED;
  }

  boolean isIdle() {
    return idleBeats >= IDLE_BEATS;
  }

  void beat() {
    idleBeats++;
    roomBeats = Math.max(0, roomBeats - 1);
    if (session != null) {
      session.beat();
      dirtyBeats = session.isClean() ? 0 : dirtyBeats + 1;
      if (dirtyBeats >= FLUSH_BEATS) {
        var _ = flush();
      }
    }
  }

  /// Fails all pending operations because the lease has ended.
  void abort(ClusterException why) {
    var changes = new ArrayList<>(session == null ? List.of() : session.handOver(List.of()));
    changes.addAll(held);
    held.clear();
    session = null;
    phase = Phase.CLOSED;
    changes.forEach(change -> change.fail(why));
    readable.completeExceptionally(why);
    if (drained != null) {
      drained.completeExceptionally(why);
    }
  }

  @Override
  public void progressed() {
    if (session != null && !session.isReplaying()) {
      fruitlessSessions = session.applied() > 0 ? 0 : fruitlessSessions;
      refusals = 0;
      readable.complete(Done.DONE);
    }
    proceed();
  }

  @Override
  public void broke(List<String> failed) {
    if (!failed.isEmpty()) {
      LOG.log(Level.WARNING, "{0}: extent {1} continues without {2}", lease, pid(), failed);
    }
    reopen(failed, fruitlessSessions++);
  }

  /// A change may fail only if it was not acknowledged and the replicas stay equal. Otherwise it is
  /// retried, and finally the extent is left to the masters to recover.
  @Override
  public void refused(Change change, ClusterException why) {
    boolean alone = slot().current().size() == 1;
    if (mayFindRoom(why)) {
      phase = Phase.OPENING;
      makeRoom(0);
    } else if (!change.settled.isDone() && (alone || !change.mayBeApplied)) {
      reopen(List.of(), 0);
      change.fail(why);
    } else if (++refusals < REFUSALS) {
      reopen(List.of(), refusals);
    } else {
      lease.giveUp(why);
    }
  }

  private void proceed() {
    if (phase == Phase.CLOSED && !held.isEmpty()) {
      reopen(List.of(), 0);
    } else if (phase == Phase.OPEN && session != null) {
      while (drained == null && !held.isEmpty()) {
        session.send(held.remove());
      }
      if (drained != null && session.isClean()) {
        close();
      } else if (drained != null) {
        var _ = session.flush();
      }
    }
  }

  private void reopen(List<String> failed, int attempts) {
    phase = Phase.OPENING;
    long seen = slot().generation();
    Function<Lease, MasterRequest<Slot>> request =
        id -> new MasterRequest.Open(id, index, seen, failed);
    if (attempts == 0) {
      open(request, 0);
    } else {
      around.later(attempts, () -> open(request, attempts));
    }
  }

  private boolean mayFindRoom(ClusterException why) {
    return why.code() == Code.NO_SPACE && roomBeats == 0 && slot().generation() != 0;
  }

  /// Asks the masters to move the extent to datanodes with free space, then reopens it.
  private void makeRoom(int attempts) {
    if (lease.hasEnded()) {
      return;
    }
    var slot = slot();
    var full = slot.current().stream().map(Replica::node).toList();
    long askedNanos = around.loop().nanos();
    around
        .loop()
        .when(
            lease.ask(id -> new MasterRequest.MakeRoom(id, index, slot.generation(), full)),
            _ -> tryAgain(),
            failure -> {
              switch (failure.code()) {
                case BUSY -> makeRoomAgain(askedNanos);
                case UNREACHABLE, NOT_LEADER ->
                    around.later(attempts + 1, () -> makeRoom(attempts + 1));
                default -> tryAgain();
              }
            });
  }

  /// A master that is moving the extent replies `BUSY` after a heartbeat, but one that is being
  /// restored replies immediately.
  private void makeRoomAgain(long askedNanos) {
    var pause = around.timings().heartbeat().dividedBy(2);
    if (around.loop().nanos() - askedNanos < pause.toNanos()) {
      around.loop().schedule(pause, () -> makeRoom(0));
    } else {
      makeRoom(0);
    }
  }

  private void tryAgain() {
    roomBeats = IDLE_BEATS;
    if (!lease.hasEnded()) {
      reopen(List.of(), 0);
    }
  }

  /// Retries forever: an attempt that appeared to fail may still open the extent.
  private void open(Function<Lease, MasterRequest<Slot>> request, int attempts) {
    if (lease.hasEnded()) {
      return;
    }
    around
        .loop()
        .when(
            lease.ask(request),
            this::opened,
            failure -> {
              if (mayFindRoom(failure)) {
                // The datanodes cannot even create a child. Repair may have moved its parent since
                // the table was read.
                around.loop().when(table.refresh(index), _ -> makeRoom(0), _ -> makeRoom(0));
                return;
              }
              if (session == null
                  && (failure.code() == Code.NO_SPACE || failure.code() == Code.DAMAGED)) {
                var refused = List.copyOf(held);
                held.clear();
                refused.forEach(change -> change.fail(failure));
              }
              around.later(attempts + 1, () -> open(request, attempts + 1));
            });
  }

  private void opened(Slot slot) {
    if (lease.hasEnded()) {
      return;
    }
    var replay = session == null ? List.<Change>of() : session.handOver(slot.current());
    if (!replay.isEmpty() && readable.isDone()) {
      readable = new CompletableFuture<>();
    }
    table.opened(slot);
    phase = Phase.OPEN;
    session = new WriteSession(around, slot, replay, this);
    progressed();
  }

  private void close() {
    var slot = Objects.requireNonNull(session).slot();
    session = null;
    phase = Phase.CLOSING;
    around.loop().when(lease.close(slot), _ -> closed(), this::abort);
  }

  private void closed() {
    var waiting = Objects.requireNonNull(drained);
    drained = null;
    phase = Phase.CLOSED;
    proceed();
    waiting.complete(Done.DONE);
  }

  private String pid() {
    return Long.toString(slot().pid());
  }
}
