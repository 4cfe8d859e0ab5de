package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.EventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/// A FIFO queue of asynchronous steps with a concurrency limit.
final class AsyncTaskQueue {
  private final EventLoop loop;
  private final int limit;
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(0);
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
  <T> CompletableFuture<T> submit(FutureCombinators.AsyncSupplier<T> step) {
    var result = new CompletableFuture<T>();
    updateWaitTime();
    waiting.add(() ->
        loop.onComplete(
            FutureCombinators.begin(step),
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
    waitedNanos += waiting.size() * (now - changedNanos);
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
        waiting.remove().run();
      }
      admitting = false;
    }
  }
}
