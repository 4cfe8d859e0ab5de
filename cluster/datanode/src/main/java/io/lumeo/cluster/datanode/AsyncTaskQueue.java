package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/// A queue of asynchronous steps with a concurrency limit. Volumes take turns, and the steps of one
/// volume begin in order.
final class AsyncTaskQueue {
  /// The key of steps that belong to no volume.
  static final long NO_VOLUME = 0;

  private final EventLoop loop;
  private final int limit;
  private final SequencedMap<Long, Queue<Runnable>> waiting = new LinkedHashMap<>(0);
  private int waitingSteps;
  private int running;
  private boolean admitting;
  private long admitted;
  private long waitedNanos;
  private long changedNanos;

  AsyncTaskQueue(EventLoop loop, int limit) {
    this.loop = loop;
    this.limit = limit;
  }

  /// Starts `step` when a slot is free. The step holds the slot until it completes.
  <T> CompletableFuture<T> submit(ClusterFutures.AsyncSupplier<T> step) {
    return submit(NO_VOLUME, step);
  }

  <T> CompletableFuture<T> submit(long volume, ClusterFutures.AsyncSupplier<T> step) {
    var result = new CompletableFuture<T>();
    updateWaitTime();
    waitingSteps++;
    waiting
        .computeIfAbsent(volume, _ -> new ArrayDeque<>(1))
        .add(() ->
            loop.onComplete(
                ClusterFutures.begin(step),
                value -> {
                  result.complete(value);
                  release();
                },
                failure -> {
                  result.completeExceptionally(failure);
                  release();
                }));
    admit();
    return result;
  }

  boolean isIdle() {
    return running == 0 && waiting.isEmpty();
  }

  /// How many steps have begun.
  long admitted() {
    return admitted;
  }

  /// The total queueing time of all steps.
  long waitedNanos() {
    return waitedNanos;
  }

  /// Called before the queue changes.
  private void updateWaitTime() {
    long now = loop.nanos();
    waitedNanos += waitingSteps * (now - changedNanos);
    changedNanos = now;
  }

  private void release() {
    running--;
    admit();
  }

  private void admit() {
    if (!admitting) {
      admitting = true;
      while (running < limit && !waiting.isEmpty()) {
        running++;
        admitted++;
        updateWaitTime();
        takeNext().run();
      }
      admitting = false;
    }
  }

  private Runnable takeNext() {
    var first = waiting.pollFirstEntry();
    var step = first.getValue().remove();
    if (!first.getValue().isEmpty()) {
      waiting.put(first.getKey(), first.getValue());
    }
    waitingSteps--;
    return step;
  }
}
