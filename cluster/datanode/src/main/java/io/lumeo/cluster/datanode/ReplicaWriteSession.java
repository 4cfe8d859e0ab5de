package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.Invariant;
import io.lumeo.block.StorageException;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionPosition;
import io.lumeo.cluster.protocol.DatanodeRequest.Write;
import io.lumeo.cluster.protocol.DatanodeRequest.WriteZeroes;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A gateway's write session on one replica in one generation. It applies each change exactly once,
/// in sequence order.
final class ReplicaWriteSession {
  /// The maximum number of changes that may wait for a missing earlier one.
  private static final int REORDER_LIMIT = 256;

  /// The batch size limit, which bounds the latency of the first change.
  private static final long BATCH_BYTES = 2 << 20;

  private static final long BATCH_NANOS = Duration.ofMillis(100).toNanos();

  private final Context context;
  private final LocalReplica replica;
  private final long generation;

  /// Owns the data of its changes.
  private final TreeMap<Long, Mutation> unapplied = new TreeMap<>();

  private final TreeMap<Long, CompletableFuture<Ack>> waiting = new TreeMap<>();

  /// All changes up to this sequence number have arrived.
  private long received;

  private long applied;
  private long unflushedBytes;
  private long unchargedBlocks;
  private long recountedFor;
  private long movedFor;
  private boolean queued;
  private boolean gapTimerActive;
  private boolean replaying;
  private boolean torn;
  private @Nullable ClusterException refusal;

  /// Dependencies shared by all sessions of a datanode.
  ///
  /// @param gapTimeout how long a request waits for a missing earlier change
  record Context(
      EventLoop loop,
      ExtentGeometry geometry,
      ReplicaTable table,
      ReplicaMover mover,
      ThickSpaceReserver reservations,
      ReplicaScrubber scrubber,
      TierThrottle throttle,
      Duration gapTimeout) {}

  /// The number of applied changes and the failure that stopped the batch, if any.
  ///
  /// @param newBlocks the blocks that it has allocated; counted only for the throttle
  private record BatchResult(int count, long newBlocks, @Nullable StorageException failure) {}

  ReplicaWriteSession(Context context, LocalReplica replica, long generation, boolean replaying) {
    this.context = context;
    this.replica = replica;
    this.generation = generation;
    this.replaying = replaying;
  }

  LocalReplica replica() {
    return replica;
  }

  boolean hasGeneration(long expected) {
    return expected == generation;
  }

  /// Null if replicas at the same position may still differ.
  @Nullable SessionPosition position() {
    return replaying || torn ? null : new SessionPosition(generation, applied);
  }

  CompletableFuture<Ack> submit(Mutation change) throws ClusterException {
    long sequence = change.sequence();
    if (sequence > received && refusal == null) {
      if (sequence - received > REORDER_LIMIT) {
        throw outOfOrder();
      }
      if (unapplied.putIfAbsent(sequence, change) == null) {
        dataOf(change).retain();
      }
      while (unapplied.containsKey(received + 1)) {
        received++;
      }
      queue();
    }
    return wantsFlush(change) ? flush(sequence) : awaitApplied(sequence);
  }

  CompletableFuture<Ack> flush(long sequence) {
    return awaitApplied(sequence)
        .thenCompose(_ -> {
          replica.disk().activity().onFlush(replica.volume(), unflushedBytes);
          replica.heat.onFlush(context.loop().nanos(), context.geometry(), unflushedBytes);
          unflushedBytes = 0;
          replaying = false;
          return replica.flush();
        });
  }

  /// Completes when the changes up to `sequence` are applied.
  CompletableFuture<Ack> awaitApplied(long sequence) {
    if (sequence <= applied) {
      return ClusterFutures.done();
    } else if (refusal != null) {
      return failedFuture(refusal);
    }
    var reached = waiting.computeIfAbsent(sequence, _ -> new CompletableFuture<>());
    startGapTimer();
    return reached;
  }

  /// Permanently rejects all unapplied changes.
  void end(ClusterException cause) {
    refusal = cause;
    rejectAfter(applied, cause);
  }

  static long lengthBytes(Mutation change) {
    return switch (change) {
      case Write write -> write.data().byteSize();
      case WriteZeroes zero -> zero.lengthBytes();
    };
  }

  static boolean punches(Mutation change) {
    return change instanceof WriteZeroes zero && zero.punch();
  }

  /// Applies one change within a store call.
  static void apply(ExtentStore store, Mutation change, ThickSpaceReserver.SpaceClaim claim)
      throws IOException {
    claim.consume(store, change.pid(), change.offset(), lengthBytes(change), punches(change));
    switch (change) {
      case Write write -> store.write(write.pid(), write.offset(), write.data().segment());
      case WriteZeroes zero ->
          store.zero(zero.pid(), zero.offset(), zero.lengthBytes(), zero.punch());
    }
  }

  private void queue() {
    if (!queued && refusal == null && received > applied) {
      queued = true;
      // The demotion that a throttled session waits for may need the replica's queue.
      var done = replica.queue.submit(this::applyBatch).thenCompose(_ -> awaitThrottle());
      context.loop().onComplete(done, _ -> requeue(), this::onBatchFailure);
    }
  }

  private CompletableFuture<Ack> awaitThrottle() {
    long blocks = unchargedBlocks;
    unchargedBlocks = 0;
    return context.throttle().charge(blocks);
  }

  private void requeue() {
    queued = false;
    queue();
  }

  private void onBatchFailure(ClusterException cause) {
    torn = true;
    end(cause);
  }

  /// Applies all ready changes in one worker call. If all of them request a flush, the same call
  /// flushes, which saves two thread handoffs.
  private CompletableFuture<Ack> applyBatch() {
    if (refusal != null) {
      return ClusterFutures.done();
    }
    var batch = nextBatch();
    checkMayApply(batch);
    // The session may end meanwhile. After a failure, a worker may still be reading the data.
    batch.forEach(change -> dataOf(change).retain());
    return applyOnWorker(batch)
        .thenApply(done -> {
          batch.forEach(change -> dataOf(change).release());
          return done;
        });
  }

  private CompletableFuture<Ack> applyOnWorker(List<Mutation> batch) {
    var disk = replica.disk();
    long bytes = batch.stream().mapToLong(ReplicaWriteSession::writtenBytes).sum();
    boolean flush =
        batch.stream().allMatch(ReplicaWriteSession::wantsFlush)
            || disk.activity().wouldDelayOthers(replica.volume(), bytes);
    boolean throttled = !replica.header().pinned() && context.throttle().limits(disk);
    long blocks = context.reservations().blocks(batch);
    var claim = context.reservations().claim(disk, replica.header().thin(), blocks);
    var header = replica.header();
    long before = applied;
    return claim
        .change(
            replica.volume(),
            store -> {
              var outcome = apply(store, batch, claim, throttled);
              if (outcome.count() > 0) {
                store.setHeader(replica.pid, headerAt(header, before + outcome.count()).encode());
              }
              if (flush) {
                disk.flushNow(store);
              }
              return outcome;
            })
        .thenCompose(outcome ->
            onApplied(batch, outcome, flush)
                .thenCompose(_ -> {
                  if (claim.isExceeded() && recountedFor != applied + 1) {
                    recountedFor = applied + 1;
                    return context.reservations().recount(); // and the change is tried again
                  }
                  return outcome.failure() == null
                      ? ClusterFutures.done()
                      : onRejected(
                          batch.get(outcome.count()), ClusterException.of(outcome.failure()));
                }));
  }

  private static ReplicaHeader headerAt(ReplicaHeader header, long sequence) {
    return header.withLastWrite(new ReplicaHeader.LastWrite(sequence, false));
  }

  private void checkMayApply(List<Mutation> batch) {
    Invariant.check(
        equals(replica.session)
            && replica.holds(generation)
            && replica.header().generation() == generation,
        "only the session of its generation writes a replica",
        replica.pid,
        generation,
        replica.header());
    long sequence = applied;
    for (var change : batch) {
      sequence++;
      Invariant.check(
          change.pid() == replica.pid
              && change.generation() == generation
              && change.sequence() == sequence,
          "changes are applied once and in order",
          replica.pid,
          sequence,
          change.sequence());
    }
  }

  /// Acknowledges the applied changes, and repeats them on the target of a move.
  private CompletableFuture<Ack> onApplied(
      List<Mutation> batch, BatchResult outcome, boolean flushed) {
    long changesBefore = replica.changes;
    replica.onChanged(flushed);
    if (outcome.count() > 0) {
      replica.onHeaderWritten(headerAt(replica.header(), applied + outcome.count()));
    }
    batch.forEach(
        change -> context.table().onChanged(replica, change.offset(), lengthBytes(change)));
    if (batch.stream().anyMatch(ReplicaWriteSession::punches)) {
      context.table().onPunched(replica);
    }
    var done = batch.subList(0, outcome.count());
    long now = context.loop().nanos();
    for (var change : done) {
      replica.disk().activity().onCompleted(writtenBytes(change));
      replica.heat.onWrite(now, context.geometry(), change.offset(), writtenBytes(change));
      unflushedBytes += writtenBytes(change);
    }
    unchargedBlocks += outcome.newBlocks();
    advance(outcome.count());
    // A change that has met damage may be partly applied.
    return replica.move == null || outcome.failure() instanceof StorageException.Damaged
        ? ClusterFutures.done()
        : replica.move.mirror(done, changesBefore);
  }

  private List<Mutation> nextBatch() {
    var batch = new ArrayList<Mutation>();
    long bytes = 0;
    for (var change : unapplied.headMap(received, true).values()) {
      batch.add(change);
      bytes += lengthBytes(change);
      if (bytes >= BATCH_BYTES) {
        break;
      }
    }
    return batch;
  }

  /// Stops early on a slow disk, so that the gateway sees progress.
  private BatchResult apply(
      ExtentStore store,
      List<Mutation> batch,
      ThickSpaceReserver.SpaceClaim claim,
      boolean countNewBlocks)
      throws IOException {
    long began = context.loop().nanos();
    long newBlocks = 0;
    for (int i = 0; i < batch.size(); i++) {
      if (i > 0 && context.loop().nanos() - began > BATCH_NANOS) {
        return new BatchResult(i, newBlocks, null);
      }
      try {
        var change = batch.get(i);
        if (countNewBlocks) {
          newBlocks +=
              store.blocksNeeded(
                  change.pid(), change.offset(), lengthBytes(change), punches(change));
        }
        apply(store, change, claim);
      } catch (StorageException.OutOfSpace | StorageException.Damaged e) {
        return new BatchResult(i, newBlocks, e);
      }
    }
    return new BatchResult(batch.size(), newBlocks, null);
  }

  private void advance(int count) {
    applied += count;
    drop(unapplied.headMap(applied, true));
    while (!waiting.isEmpty() && waiting.firstKey() <= applied) {
      waiting.pollFirstEntry().getValue().complete(Ack.OK);
    }
  }

  /// A change that ran out of space is retried once on another disk.
  private CompletableFuture<Ack> onRejected(Mutation change, ClusterException cause) {
    if (cause.code() == Code.DAMAGED) {
      context.scrubber().verifyRange(replica, change.offset(), lengthBytes(change));
      return failedFuture(cause);
    }
    boolean first = movedFor != change.sequence();
    movedFor = change.sequence();
    var moved =
        first
            ? context
                .mover()
                .moveToFreeDisk(replica, lengthBytes(change), ReplicaMover.BlockSupplier.NONE)
            : completedFuture(false);
    return moved.thenApply(hasSpace -> {
      if (!hasSpace && refusal == null) {
        end(cause);
      }
      return Ack.OK;
    });
  }

  /// If a sequence gap persists, rejects the later requests so that they are resent.
  private void startGapTimer() {
    if (gapTimerActive || waiting.higherKey(received) == null) {
      return;
    }
    gapTimerActive = true;
    long before = received;
    context
        .loop()
        .schedule(
            context.gapTimeout(),
            () -> {
              gapTimerActive = false;
              if (received == before) {
                rejectAfter(received, outOfOrder());
              }
              startGapTimer();
            });
  }

  private void rejectAfter(long sequence, ClusterException cause) {
    drop(unapplied.tailMap(sequence, false));
    var refused = List.copyOf(waiting.tailMap(sequence, false).values());
    waiting.tailMap(sequence, false).clear();
    refused.forEach(waiter -> waiter.completeExceptionally(cause));
  }

  private static void drop(Map<Long, Mutation> changes) {
    changes.values().forEach(change -> dataOf(change).release());
    changes.clear();
  }

  static Payload dataOf(Mutation change) {
    return change instanceof Write write ? write.data() : Payload.EMPTY;
  }

  private static long writtenBytes(Mutation change) {
    return punches(change) ? 0 : lengthBytes(change);
  }

  private static boolean wantsFlush(Mutation change) {
    return change instanceof Write write && write.flush();
  }

  private ClusterException outOfOrder() {
    return new ClusterException(
        Code.OUT_OF_ORDER,
        "change %d of extent %d is missing; resend it and all later changes"
            .formatted(received + 1, replica.pid));
  }
}
