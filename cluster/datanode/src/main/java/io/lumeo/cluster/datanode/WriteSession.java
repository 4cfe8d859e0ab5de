package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.DatanodeRequest.Position;
import io.lumeo.cluster.protocol.DatanodeRequest.Write;
import io.lumeo.cluster.protocol.DatanodeRequest.Zero;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A gateway's write session on one replica in one generation. It applies each change exactly once,
/// in sequence order.
final class WriteSession {
  /// The maximum number of changes that may wait for a missing earlier one.
  private static final int REORDER_LIMIT = 256;

  /// The batch size limit, which bounds the latency of the first change.
  private static final long BATCH_BYTES = 2 << 20;

  private final Context context;
  private final LocalReplica replica;
  private final long generation;
  private final TreeMap<Long, Mutation> unapplied = new TreeMap<>();
  private final TreeMap<Long, CompletableFuture<Done>> waiting = new TreeMap<>();

  /// All changes up to this sequence number have arrived.
  private long received;

  private long applied;
  private long recountedFor;
  private long movedFor;
  private boolean queued;
  private boolean watching;
  private boolean replaying;
  private boolean torn;
  private @Nullable ClusterException refusal;

  /// Dependencies shared by all sessions of a datanode.
  ///
  /// @param patience how long a request waits for a missing earlier change
  record Context(
      EventLoop loop,
      ReplicaTable table,
      Mover mover,
      Reservations reservations,
      Scrubber scrubber,
      Duration patience) {}

  /// The number of applied changes and the failure that stopped the batch, if any.
  private record Outcome(int count, @Nullable StorageException failure) {}

  WriteSession(Context context, LocalReplica replica, long generation, boolean replaying) {
    this.context = context;
    this.replica = replica;
    this.generation = generation;
    this.replaying = replaying;
  }

  LocalReplica replica() {
    return replica;
  }

  boolean isOf(long asked) {
    return asked == generation;
  }

  /// Null if replicas at the same position may still differ.
  @Nullable Position position() {
    return replaying || torn ? null : new Position(generation, applied);
  }

  CompletableFuture<Done> submit(Mutation change) throws ClusterException {
    long sequence = change.sequence();
    if (sequence > received && refusal == null) {
      if (sequence - received > REORDER_LIMIT) {
        throw outOfOrder();
      }
      unapplied.putIfAbsent(sequence, change);
      while (unapplied.containsKey(received + 1)) {
        received++;
      }
      queue();
    }
    return wantsFlush(change) ? flush(sequence) : reach(sequence);
  }

  CompletableFuture<Done> flush(long sequence) {
    return reach(sequence)
        .thenCompose(_ -> {
          replaying = false;
          return replica.flush();
        });
  }

  /// Completes when the changes up to `sequence` are applied.
  CompletableFuture<Done> reach(long sequence) {
    if (sequence <= applied) {
      return Steps.done();
    } else if (refusal != null) {
      return failedFuture(refusal);
    }
    var reached = waiting.computeIfAbsent(sequence, _ -> new CompletableFuture<>());
    watchGap();
    return reached;
  }

  /// Permanently rejects all unapplied changes.
  void end(ClusterException why) {
    refusal = why;
    refuseAfter(applied, why);
  }

  static long lengthBytes(Mutation change) {
    return switch (change) {
      case Write write -> write.data().byteSize();
      case Zero zero -> zero.lengthBytes();
    };
  }

  private void queue() {
    if (!queued && refusal == null && received > applied) {
      queued = true;
      context.loop().when(replica.turns.take(this::applyBatch), _ -> requeue(), this::broken);
    }
  }

  private void requeue() {
    queued = false;
    queue();
  }

  private void broken(ClusterException why) {
    torn = true;
    end(why);
  }

  /// Applies all ready changes in one worker call. If all of them request a flush, the same call
  /// flushes, which saves two thread handoffs.
  private CompletableFuture<Done> applyBatch() {
    if (refusal != null) {
      return Steps.done();
    }
    var batch = nextBatch();
    boolean flush = batch.stream().allMatch(WriteSession::wantsFlush);
    var disk = replica.disk();
    var claim = context.reservations().claim(disk, replica.header().thin(), touchedBlocks(batch));
    return claim
        .change(store -> {
          var outcome = apply(store, batch, claim);
          if (flush) {
            disk.flushNow(store);
          }
          return outcome;
        })
        .thenCompose(outcome -> {
          replica.changed(flush);
          batch.forEach(
              change -> context.table().changed(replica, change.offset(), lengthBytes(change)));
          if (batch.stream().anyMatch(WriteSession::punches)) {
            context.table().punched(replica);
          }
          advance(outcome.count());
          if (claim.isExceeded() && recountedFor != applied + 1) {
            recountedFor = applied + 1;
            return context.reservations().recount(); // and the change is tried again
          }
          return outcome.failure() == null
              ? Steps.done()
              : refused(batch.get(outcome.count()), ClusterException.of(outcome.failure()));
        });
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

  private long touchedBlocks(List<Mutation> batch) {
    long blocks = 0;
    for (var change : batch) {
      long touched = context.reservations().blocks(change.offset(), lengthBytes(change));
      blocks += punches(change) ? Math.min(2, touched) : touched; // only its edges are written
    }
    return blocks;
  }

  private static Outcome apply(ExtentStore store, List<Mutation> batch, Reservations.Claim claim)
      throws IOException {
    for (int i = 0; i < batch.size(); i++) {
      try {
        var change = batch.get(i);
        claim.spend(store, change.pid(), change.offset(), lengthBytes(change), punches(change));
        switch (change) {
          case Write write -> store.write(write.pid(), write.offset(), write.data());
          case Zero zero -> store.zero(zero.pid(), zero.offset(), zero.lengthBytes(), zero.punch());
        }
      } catch (StorageException.OutOfSpace | StorageException.Damaged e) {
        return new Outcome(i, e);
      }
    }
    return new Outcome(batch.size(), null);
  }

  private void advance(int count) {
    applied += count;
    unapplied.headMap(applied, true).clear();
    while (!waiting.isEmpty() && waiting.firstKey() <= applied) {
      waiting.pollFirstEntry().getValue().complete(Done.DONE);
    }
  }

  /// A change that ran out of space is retried once on another disk.
  private CompletableFuture<Done> refused(Mutation change, ClusterException why) {
    if (why.code() == Code.DAMAGED) {
      context.scrubber().suspect(replica, change.offset(), lengthBytes(change));
      return failedFuture(why);
    }
    boolean first = movedFor != change.sequence();
    movedFor = change.sequence();
    var moved =
        first ? context.mover().makeRoom(replica, lengthBytes(change)) : completedFuture(false);
    return moved.thenApply(hasRoom -> {
      if (!hasRoom && refusal == null) {
        end(why);
      }
      return Done.DONE;
    });
  }

  /// If a sequence gap persists, rejects the later requests so that they are resent.
  private void watchGap() {
    if (watching || waiting.higherKey(received) == null) {
      return;
    }
    watching = true;
    long before = received;
    context
        .loop()
        .schedule(
            context.patience(),
            () -> {
              watching = false;
              if (received == before) {
                refuseAfter(received, outOfOrder());
              }
              watchGap();
            });
  }

  private void refuseAfter(long sequence, ClusterException why) {
    unapplied.tailMap(sequence, false).clear();
    var refused = List.copyOf(waiting.tailMap(sequence, false).values());
    waiting.tailMap(sequence, false).clear();
    refused.forEach(waiter -> waiter.completeExceptionally(why));
  }

  private static boolean punches(Mutation change) {
    return change instanceof Zero zero && zero.punch();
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
