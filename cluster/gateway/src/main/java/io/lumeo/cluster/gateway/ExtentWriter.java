package io.lumeo.cluster.gateway;

import io.lumeo.block.Invariant;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.VolumeLease;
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
final class ExtentWriter implements GatewayWriteSession.Listener {
  private static final System.Logger LOG = System.getLogger(ExtentWriter.class.getName());

  /// The numbers of heartbeats before a background flush and before the extent counts as idle.
  private static final int FLUSH_BEATS = 4;

  private static final int IDLE_BEATS = 10;

  /// The maximum number of consecutive sessions that may reject a change that cannot be undone.
  private static final int MAX_REJECTIONS = 30;

  private enum Phase {
    CLOSED,
    OPENING,
    OPEN,
    CLOSING
  }

  private final GatewayContext context;
  private final GatewayLease lease;
  private final VolumeExtentMapCache table;
  private final int index;

  /// Changes that no replica has been sent yet.
  private final ArrayDeque<PendingWrite> queued = new ArrayDeque<>();

  private Phase phase = Phase.CLOSED;
  private @Nullable GatewayWriteSession session;
  private @Nullable CompletableFuture<Ack> drained;
  private CompletableFuture<Ack> readable = ClusterFutures.done();
  private int sessionsWithoutProgress;
  private int refusals;
  private int dirtyBeats;
  private int idleBeats;

  /// The number of heartbeats until another relocation may be requested.
  private int relocationCooldownBeats;

  ExtentWriter(GatewayContext context, GatewayLease lease, VolumeExtentMapCache table, int index) {
    this.context = context;
    this.lease = lease;
    this.table = table;
    this.index = index;
  }

  void submit(PendingWrite change) {
    idleBeats = 0;
    queued.add(change);
    proceed();
  }

  CompletableFuture<Ack> flush() {
    dirtyBeats = 0;
    return session == null ? ClusterFutures.done() : session.flush();
  }

  /// Flushes and closes the extent. An extent not known to be open counts as closed: the master may
  /// be delaying its `OpenSlot`, and otherwise repeats the request.
  CompletableFuture<Ack> drain() {
    if (session == null && phase != Phase.CLOSING) {
      return ClusterFutures.done();
    }
    var result = drained == null ? new CompletableFuture<Ack>() : drained;
    drained = result;
    proceed();
    return result;
  }

  /// Completes when the in-flight changes that overlap the range are applied or have failed.
  CompletableFuture<Ack> awaitOverlapping(ExtentRange piece) {
    var change = session == null ? null : session.overlapping(piece);
    return change == null ? ClusterFutures.done() : change.resolved;
  }

  /// Completes when no replay is running. A replay temporarily reverts replicas to older data.
  CompletableFuture<Ack> readable() {
    return readable;
  }

  /// The slot being written, which may be older than the table's.
  ExtentMapEntry slot() {
    return session == null ? table.slot(index) : session.slot();
  }

  /// The sequence number for reads, so that a replica that has lost changes rejects them.
  long readSequence() {
    return session == null || session.isClean() || phase == Phase.OPENING
        ? DatanodeRequest.CLOSED
        : session.applied();
  }

  /// The last flushed write in the slot's generation, if this gateway has written in it. A replica
  /// without that write was reverted.
  @Nullable Long flushedIn(ExtentMapEntry slot) {
    if (session != null && session.slot().generation() == slot.generation()) {
      return session.durable();
    }
    return table.flushedIn(slot);
  }

  /// The writes that a replica may lack because the session has stopped.
  UnflushedWriteOverlay overlay(ExtentRange piece) {
    return session != null && phase == Phase.OPENING
        ? session.overlay(piece)
        : UnflushedWriteOverlay.NONE;
  }

  /// The session, if the extent is open and the gateway has not asked to close it.
  @Nullable GatewayWriteSession liveSession() {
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

  void onHeartbeat() {
    idleBeats++;
    relocationCooldownBeats = Math.max(0, relocationCooldownBeats - 1);
    if (session != null) {
      session.onHeartbeat();
      dirtyBeats = session.isClean() ? 0 : dirtyBeats + 1;
      if (dirtyBeats >= FLUSH_BEATS) {
        var _ = flush();
      }
    }
  }

  /// Fails all pending operations because the lease has ended.
  void abort(ClusterException cause) {
    var changes = new ArrayList<>(session == null ? List.of() : session.handOver(List.of()));
    changes.addAll(queued);
    queued.clear();
    session = null;
    phase = Phase.CLOSED;
    changes.forEach(change -> change.fail(cause));
    readable.completeExceptionally(cause);
    if (drained != null) {
      drained.completeExceptionally(cause);
    }
  }

  @Override
  public void onProgress() {
    if (session != null && !session.isReplaying()) {
      sessionsWithoutProgress = session.applied() > 0 ? 0 : sessionsWithoutProgress;
      refusals = 0;
      readable.complete(Ack.OK);
    }
    proceed();
  }

  @Override
  public void onBroken(List<String> failed) {
    if (!failed.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "{0}: writes to extent {1} continue without the replicas on {2}",
          lease,
          pid(),
          failed);
    }
    reopen(failed, sessionsWithoutProgress++);
  }

  /// A change may fail only if it was not acknowledged and the replicas stay equal. Otherwise it is
  /// retried, and finally the extent is left to the masters to recover.
  @Override
  public void onRejected(PendingWrite change, ClusterException cause) {
    boolean alone = slot().current().size() == 1;
    if (canRelocate(cause)) {
      phase = Phase.OPENING;
      relocate(0);
    } else if (!change.resolved.isDone() && (alone || !change.mayBeApplied)) {
      reopen(List.of(), 0);
      change.fail(cause);
    } else if (++refusals < MAX_REJECTIONS) {
      reopen(List.of(), refusals);
    } else {
      lease.release(cause);
    }
  }

  private void proceed() {
    if (phase == Phase.CLOSED && !queued.isEmpty()) {
      reopen(List.of(), 0);
    } else if (phase == Phase.OPEN && session != null) {
      // The queue stays here, so that a drain or a replay need not wait for it.
      while (drained == null && !queued.isEmpty() && !session.isBackedUp()) {
        session.send(queued.remove());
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
    readable.complete(Ack.OK); // reads use the overlay until the next session
    long seen = slot().generation();
    var flushed = flushedIn(slot());
    Function<VolumeLease, MasterRequest<ExtentMapEntry>> request =
        id -> new MasterRequest.OpenSlot(id, index, seen, failed, flushed);
    if (attempts == 0) {
      open(request, 0);
    } else {
      context.retryLater(attempts, () -> open(request, attempts));
    }
  }

  private boolean canRelocate(ClusterException cause) {
    return cause.code() == Code.NO_SPACE
        && relocationCooldownBeats == 0
        && slot().generation() != 0;
  }

  /// Asks the masters to move the extent to datanodes with free space, then reopens it.
  private void relocate(int attempts) {
    if (lease.hasEnded()) {
      return;
    }
    var slot = slot();
    var full = slot.current().stream().map(ReplicaLocation::node).toList();
    long sentNanos = context.loop().nanos();
    context
        .loop()
        .onComplete(
            lease.callMaster(
                id -> new MasterRequest.RelocateExtent(id, index, slot.generation(), full)),
            _ -> reopenAfterRelocation(),
            failure -> {
              switch (failure.code()) {
                case BUSY -> retryRelocation(sentNanos);
                case UNREACHABLE, NOT_LEADER ->
                    context.retryLater(attempts + 1, () -> relocate(attempts + 1));
                default -> reopenAfterRelocation();
              }
            });
  }

  /// A master that is moving the extent replies `BUSY` after a heartbeat, but one that is being
  /// restored replies immediately.
  private void retryRelocation(long sentNanos) {
    var pause = context.timings().heartbeat().dividedBy(2);
    if (context.loop().nanos() - sentNanos < pause.toNanos()) {
      context.loop().schedule(pause, () -> relocate(0));
    } else {
      relocate(0);
    }
  }

  private void reopenAfterRelocation() {
    relocationCooldownBeats = IDLE_BEATS;
    if (!lease.hasEnded()) {
      reopen(List.of(), 0);
    }
  }

  /// Retries forever: an attempt that appeared to fail may still open the extent.
  private void open(Function<VolumeLease, MasterRequest<ExtentMapEntry>> request, int attempts) {
    if (lease.hasEnded()) {
      return;
    }
    context
        .loop()
        .onComplete(
            lease.callMaster(request),
            this::onOpened,
            failure -> {
              if (canRelocate(failure)) {
                // The datanodes cannot even create a child. Repair may have moved its parent since
                // the table was read.
                context.loop().onComplete(table.refresh(index), _ -> relocate(0), _ -> relocate(0));
                return;
              }
              if (session == null
                  && (failure.code() == Code.NO_SPACE || failure.code() == Code.DAMAGED)) {
                var refused = List.copyOf(queued);
                queued.clear();
                refused.forEach(change -> change.fail(failure));
              }
              context.retryLater(attempts + 1, () -> open(request, attempts + 1));
            });
  }

  private void onOpened(ExtentMapEntry slot) {
    if (lease.hasEnded()) {
      return;
    }
    var replay = session == null ? List.<PendingWrite>of() : session.handOver(slot.current());
    if (!replay.isEmpty() && readable.isDone()) {
      readable = new CompletableFuture<>();
    }
    table.onOpened(slot);
    phase = Phase.OPEN;
    session = new GatewayWriteSession(context, lease.first().volume(), slot, replay, this);
    onProgress();
  }

  private void close() {
    var closing = Objects.requireNonNull(session);
    Invariant.check(
        closing.isClean(), "an extent is closed only when it is flushed", closing.slot());
    closing.halt();
    var slot = closing.slot();
    session = null;
    phase = Phase.CLOSING;
    table.onClosing(slot, closing.durable());
    context.loop().onComplete(lease.close(slot, closing.durable()), _ -> onClosed(), this::abort);
  }

  private void onClosed() {
    var waiting = Objects.requireNonNull(drained);
    drained = null;
    phase = Phase.CLOSED;
    proceed();
    waiting.complete(Ack.OK);
  }

  private String pid() {
    return Long.toString(slot().pid());
  }
}
