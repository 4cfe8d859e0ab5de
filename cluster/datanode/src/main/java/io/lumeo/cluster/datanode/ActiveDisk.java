package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An asynchronous interface to one disk for the event loop. Calls run on worker threads, flushes
/// are shared, and the first failure takes the disk offline until the next start.
final class ActiveDisk {
  /// A blocking store operation.
  interface Call<T> {
    T on(ExtentStore store) throws IOException;
  }

  /// A blocking store operation without a result.
  interface Action {
    void on(ExtentStore store) throws IOException;
  }

  private static final System.Logger LOG = System.getLogger(ActiveDisk.class.getName());

  /// The call timeout. It counts heartbeats rather than time, so a paused process does not time
  /// out.
  private static final int PATIENCE_BEATS = 240;

  private final EventLoop loop;
  private final Datanode.Disk disk;
  private final Turns readers;
  private final Turns writers;
  private final Consumer<ActiveDisk> onFailure;
  private final CompletableFuture<Done> quiet = new CompletableFuture<>();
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
  private @Nullable CompletableFuture<Done> flushing;
  private @Nullable CompletableFuture<Done> nextFlush;

  /// After a failed flush a later one may succeed without the lost bytes, and its result may reach
  /// the loop first.
  private volatile boolean flushFailed;

  /// Whether the store has stopped because its file system is full.
  private volatile boolean outOfSpace;

  ActiveDisk(
      EventLoop loop,
      Datanode.Disk disk,
      Datanode.Settings settings,
      Consumer<ActiveDisk> onFailure) {
    this.loop = loop;
    this.disk = disk;
    this.readers = new Turns(loop, settings.readThreads());
    this.writers = new Turns(loop, settings.maxConcurrentWrites());
    this.onFailure = onFailure;
  }

  String name() {
    return disk.name();
  }

  boolean isPerformance() {
    return disk.performance();
  }

  boolean works() {
    return failure == null;
  }

  long capacityBytes() {
    return disk.store().capacityBytes();
  }

  long freeBytes() {
    return Math.max(0, capacityBytes() - disk.store().usedBytes());
  }

  DatanodeStatus.Disk status() {
    return new DatanodeStatus.Disk(
        name(), isPerformance(), capacityBytes(), works() ? disk.store().usedBytes() : 0, failure);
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

  <T> CompletableFuture<T> read(Call<T> call) {
    return readers.take(() -> run(call));
  }

  /// Runs a change. Any [#flush()] called after it completes makes it durable.
  <T> CompletableFuture<T> change(Call<T> call) {
    return writers.take(() -> run(call).whenComplete((_, _) -> changes++));
  }

  CompletableFuture<Done> apply(Action action) {
    return change(store -> {
      action.on(store);
      return Done.DONE;
    });
  }

  CompletableFuture<Done> applyDurably(Action action) {
    return apply(action).thenCompose(_ -> flush());
  }

  /// How many changes have completed.
  long changes() {
    return changes;
  }

  CompletableFuture<Done> flush() {
    return flush(changes);
  }

  /// Makes the first `upTo` changes durable. Joins the running flush if that covers them; other
  /// callers share the next flush.
  CompletableFuture<Done> flush(long upTo) {
    if (failure != null) {
      return failedFuture(takenOut());
    } else if (upTo <= flushedChanges) {
      return Steps.done();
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

  /// Flushes within a [Call]. Any failure takes the disk offline, because its content is then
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
  CompletableFuture<Done> stop() {
    stopping = true;
    noteQuiet();
    return quiet.thenCompose(
        _ -> works() ? loop.blocking(() -> flushed(disk.store())) : Steps.done());
  }

  /// Takes the disk offline and fails all pending calls if one hangs. Called on each heartbeat.
  void watch() {
    long oldest = calls.isEmpty() ? 0 : calls.firstKey();
    stalledBeats = oldest != 0 && oldest == oldestCall ? stalledBeats + 1 : 0;
    oldestCall = oldest;
    if (stalledBeats > PATIENCE_BEATS) {
      takeOut("I/O timed out");
      while (!calls.isEmpty()) {
        calls.pollFirstEntry().getValue().completeExceptionally(takenOut());
      }
    }
  }

  void takeOut(String why) {
    if (failure == null) {
      failure = outOfSpace ? DatanodeStatus.Disk.OUT_OF_SPACE : why;
      LOG.log(Level.ERROR, takenOut().getMessage());
      onFailure.accept(this);
    }
  }

  private CompletableFuture<Done> beginFlush(CompletableFuture<Done> result) {
    flushing = result;
    flushingChanges = changes;
    loop.when(
        Steps.begin(() -> run(this::flushed)),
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

  private Done flushed(ExtentStore store) throws IOException {
    flushNow(store);
    return Done.DONE;
  }

  /// No call succeeds once the disk is offline, so success implies that the caller's replica still
  /// exists.
  private <T> CompletableFuture<T> run(Call<T> call) throws ClusterException {
    if (failure != null) {
      throw takenOut();
    } else if (stopping) {
      throw Datanode.stopping();
    }
    long number = ++callCount;
    var ran = new CompletableFuture<T>();
    calls.put(number, ran);
    long began = loop.nanos();
    loop.when(
        loop.blocking(() -> invoke(call)).whenComplete((_, _) -> ended(number, began)),
        ran::complete,
        ran::completeExceptionally);
    return Steps.recover(ran, this::failed)
        .whenComplete((_, _) -> noteQuiet())
        .thenCompose(value -> works() ? completedFuture(value) : failedFuture(takenOut()));
  }

  /// Runs on a worker thread, where the cause of a failure is still available.
  private <T> T invoke(Call<T> call) throws IOException {
    try {
      return call.on(disk.store());
    } catch (IOException e) {
      if (ClusterException.of(e).code() == Code.FAILED
          && StorageException.OutOfSpace.isCauseOf(e)) {
        outOfSpace = true;
      }
      throw e;
    }
  }

  private void ended(long call, long beganNanos) {
    calls.remove(call);
    callNanos += loop.nanos() - beganNanos;
  }

  private <T> CompletableFuture<T> failed(ClusterException failed) {
    if (failed.code() == Code.FAILED) {
      takeOut(String.valueOf(failed.getMessage()));
    }
    return failedFuture(failed);
  }

  private void noteQuiet() {
    if (stopping && calls.isEmpty()) {
      quiet.complete(Done.DONE);
    }
  }

  private ClusterException takenOut() {
    return new ClusterException(
        Code.FAILED,
        outOfSpace
            ? "disk %s is offline because its file system is full; free space there, and restart the datanode"
                .formatted(name())
            : ("disk %s is offline after an error: %s; repair or replace it, then restart"
                + " the datanode")
                .formatted(name(), failure));
  }
}
