package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An asynchronous interface to one disk for the event loop. Calls run on worker threads, flushes
/// are shared, and the first failure takes the disk offline until the next start.
final class AsyncDisk {
  /// A blocking store operation.
  interface StoreCall<T> {
    T run(ExtentStore store) throws IOException;
  }

  /// A blocking store operation without a result.
  interface StoreAction {
    void run(ExtentStore store) throws IOException;
  }

  private static final System.Logger LOG = System.getLogger(AsyncDisk.class.getName());

  /// The call timeout. It counts heartbeats rather than time, so a paused process does not time
  /// out.
  private static final int TIMEOUT_HEARTBEATS = 240;

  private final EventLoop loop;
  private final Datanode.Disk disk;
  private final AsyncTaskQueue readers;
  private final AsyncTaskQueue writers;
  private final DiskActivityTracker activity;
  private final Consumer<AsyncDisk> onFailure;
  private final CompletableFuture<Ack> drained = new CompletableFuture<>();
  private final TreeMap<Long, CompletableFuture<?>> calls = new TreeMap<>();
  private long callCount;
  private long callNanos;
  private long oldestCall;
  private int stalledBeats;
  private boolean stopping;
  private @Nullable String failure;

  private long changes;
  private long flushedChanges;
  private long flushingChanges;
  private @Nullable CompletableFuture<Ack> flushing;
  private @Nullable CompletableFuture<Ack> nextFlush;

  /// After a failed flush a later one may succeed without the lost bytes, and its result may reach
  /// the loop first.
  private volatile boolean flushFailed;

  /// Whether the store has stopped because its file system is full.
  private volatile boolean outOfSpace;

  AsyncDisk(
      EventLoop loop,
      Datanode.Disk disk,
      Datanode.Settings settings,
      Consumer<AsyncDisk> onFailure) {
    this.loop = loop;
    this.disk = disk;
    this.readers = new AsyncTaskQueue(loop, settings.readThreads());
    this.writers = new AsyncTaskQueue(loop, settings.maxConcurrentWrites());
    this.activity = new DiskActivityTracker(settings);
    this.onFailure = onFailure;
  }

  String name() {
    return disk.name();
  }

  boolean isPerformance() {
    return disk.performance();
  }

  boolean isOnline() {
    return failure == null;
  }

  long capacityBytes() {
    return disk.store().capacityBytes();
  }

  /// The part of the capacity for which its file system has space.
  long usableCapacityBytes() {
    return disk.store().usableCapacityBytes();
  }

  long usedBytes() {
    return disk.store().usedBytes();
  }

  long freeBytes() {
    return Math.max(0, capacityBytes() - usedBytes());
  }

  DatanodeStatus.DiskStatus status() {
    long usedBytes = isOnline() ? usedBytes() : 0;
    long usableBytes = isOnline() ? usableCapacityBytes() : capacityBytes();
    return new DatanodeStatus.DiskStatus(name(), isPerformance(), usableBytes, usedBytes, failure);
  }

  DiskActivityTracker activity() {
    return activity;
  }

  Datanode.DiskTimes times() {
    return new Datanode.DiskTimes(
        callCount,
        callNanos,
        readers.admitted(),
        readers.waitedNanos(),
        writers.admitted(),
        writers.waitedNanos());
  }

  <T> CompletableFuture<T> read(StoreCall<T> call) {
    return read(AsyncTaskQueue.NO_VOLUME, call);
  }

  <T> CompletableFuture<T> read(long volume, StoreCall<T> call) {
    return readers.submit(volume, () -> run(call));
  }

  /// Reads on the loop if the store can do so without blocking, which saves two thread handoffs.
  ///
  /// @return false if the caller must use [#read]
  boolean tryRead(long pid, long offset, MemorySegment target) {
    try {
      return isOnline() && !stopping && disk.store().tryRead(pid, offset, target);
    } catch (IOException _) {
      return false; // the ordinary read meets the same error, and handles it
    }
  }

  /// Runs a change. Any [#flush()] called after it completes makes it durable.
  <T> CompletableFuture<T> change(long volume, StoreCall<T> call) {
    return writers.submit(volume, () -> run(call).whenComplete((_, _) -> changes++));
  }

  CompletableFuture<Ack> apply(StoreAction action) {
    return change(
        AsyncTaskQueue.NO_VOLUME,
        store -> {
          action.run(store);
          return Ack.OK;
        });
  }

  CompletableFuture<Ack> applyDurably(StoreAction action) {
    return apply(action).thenCompose(_ -> flush());
  }

  /// How many changes have completed.
  long changes() {
    return changes;
  }

  CompletableFuture<Ack> flush() {
    return flush(changes);
  }

  /// Makes the first `upTo` changes durable. Joins the running flush if that covers them; other
  /// callers share the next flush.
  CompletableFuture<Ack> flush(long upTo) {
    if (failure != null) {
      return failedFuture(offlineError());
    } else if (upTo <= flushedChanges) {
      return ClusterFutures.done();
    } else if (flushing == null) {
      return beginFlush(new CompletableFuture<>());
    } else if (upTo <= flushingChanges) {
      return flushing;
    }
    if (nextFlush == null) {
      nextFlush = new CompletableFuture<>();
    }
    return nextFlush;
  }

  /// Flushes within a [StoreCall]. Any failure takes the disk offline, because its content is then
  /// unknown.
  void flushNow(ExtentStore store) throws IOException {
    try {
      store.flush();
    } catch (IOException e) {
      flushFailed = true;
      throw new IOException("a flush failed: " + e.getMessage(), e);
    }
    if (flushFailed) {
      throw new IOException("a flush failed");
    }
  }

  /// Refuses further calls, waits for those under way, and flushes.
  CompletableFuture<Ack> stop() {
    stopping = true;
    completeIfDrained();
    return drained.thenCompose(
        _ -> isOnline() ? loop.runBlocking(() -> flushStore(disk.store())) : ClusterFutures.done());
  }

  void onHeartbeat() {
    activity.onHeartbeat();
    checkStalled();
  }

  /// Takes the disk offline and fails all pending calls if one hangs.
  private void checkStalled() {
    long oldest = calls.isEmpty() ? 0 : calls.firstKey();
    stalledBeats = oldest != 0 && oldest == oldestCall ? stalledBeats + 1 : 0;
    oldestCall = oldest;
    if (stalledBeats > TIMEOUT_HEARTBEATS) {
      takeOffline("I/O timed out");
      while (!calls.isEmpty()) {
        calls.pollFirstEntry().getValue().completeExceptionally(offlineError());
      }
    }
  }

  void takeOffline(String reason) {
    if (failure == null) {
      failure = outOfSpace ? DatanodeStatus.DiskStatus.OUT_OF_SPACE : reason;
      LOG.log(Level.ERROR, offlineError().getMessage());
      onFailure.accept(this);
    }
  }

  /// Takes the disk offline after a failure that leaves it with replicas that the table does not
  /// know.
  CompletableFuture<Ack> abandonAfter(ClusterException cause) {
    if (cause.code() != Code.UNREACHABLE) { // else the datanode is being stopped
      takeOffline(String.valueOf(cause.getMessage()));
    }
    return ClusterFutures.done();
  }

  private CompletableFuture<Ack> beginFlush(CompletableFuture<Ack> result) {
    flushing = result;
    flushingChanges = changes;
    loop.onComplete(
        ClusterFutures.begin(() -> run(this::flushStore)),
        done -> {
          flushedChanges = flushingChanges;
          endFlush();
          result.complete(done);
        },
        failed -> {
          endFlush();
          result.completeExceptionally(failed);
        });
    return result;
  }

  private void endFlush() {
    var next = nextFlush;
    flushing = null;
    nextFlush = null;
    if (next != null) {
      var _ = beginFlush(next);
    }
  }

  private Ack flushStore(ExtentStore store) throws IOException {
    flushNow(store);
    return Ack.OK;
  }

  /// No call succeeds once the disk is offline, so success implies that the caller's replica still
  /// exists.
  private <T> CompletableFuture<T> run(StoreCall<T> call) throws ClusterException {
    if (failure != null) {
      throw offlineError();
    } else if (stopping) {
      throw Datanode.stoppingError();
    }
    long number = ++callCount;
    var ran = new CompletableFuture<T>();
    calls.put(number, ran);
    long began = loop.nanos();
    loop.onComplete(
        loop.runBlocking(() -> invoke(call)).whenComplete((_, _) -> onCallFinished(number, began)),
        ran::complete,
        ran::completeExceptionally);
    return ClusterFutures.recover(ran, this::onCallFailed)
        .whenComplete((_, _) -> completeIfDrained())
        .thenCompose(value -> isOnline() ? completedFuture(value) : failedFuture(offlineError()));
  }

  /// Runs on a worker thread, where the cause of a failure is still available.
  private <T> T invoke(StoreCall<T> call) throws IOException {
    try {
      return call.run(disk.store());
    } catch (IOException e) {
      if (ClusterException.of(e).code() == Code.FAILED
          && StorageException.OutOfSpace.isCauseOf(e)) {
        outOfSpace = true;
      }
      throw e;
    }
  }

  private void onCallFinished(long call, long beganNanos) {
    calls.remove(call);
    callNanos += loop.nanos() - beganNanos;
  }

  private <T> CompletableFuture<T> onCallFailed(ClusterException failed) {
    if (failed.code() == Code.FAILED) {
      takeOffline(String.valueOf(failed.getMessage()));
    }
    return failedFuture(failed);
  }

  private void completeIfDrained() {
    if (stopping && calls.isEmpty()) {
      drained.complete(Ack.OK);
    }
  }

  private ClusterException offlineError() {
    return new ClusterException(
        Code.FAILED,
        outOfSpace
            ? ("disk %s is offline because its file system is full; free space on that"
                    + " file system, and restart the datanode")
                .formatted(name())
            : ("disk %s is offline after an error: %s; repair or replace it, then restart"
                    + " the datanode")
                .formatted(name(), failure));
  }
}
