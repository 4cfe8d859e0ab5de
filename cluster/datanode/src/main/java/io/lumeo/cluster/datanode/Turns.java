package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.EventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/// A FIFO queue of asynchronous steps with a concurrency limit.
final class Turns {
  private final EventLoop loop;
  private final int limit;
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(0);
  private int running;
  private boolean admitting;
  private long admitted;
  private long waitedNanos;
  private long changedNanos;

  Turns(EventLoop loop, int limit) {
    this.loop = loop;
    this.limit = limit;
  }

  /// Starts `step` when a slot is free. The step holds the slot until it completes.
  <T> CompletableFuture<T> take(Steps.Step<T> step) {
    var result = new CompletableFuture<T>();
    countWaiting();
    waiting.add(() ->
        loop.when(
            Steps.begin(step),
            value -> {
              result.complete(value);
              leave();
            },
            failure -> {
              result.completeExceptionally(failure);
              leave();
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
  private void countWaiting() {
    long now = loop.nanos();
    waitedNanos += waiting.size() * (now - changedNanos);
    changedNanos = now;
  }

  private void leave() {
    running--;
    admit();
  }

  private void admit() {
    if (!admitting) {
      admitting = true;
      while (running < limit && !waiting.isEmpty()) {
        running++;
        admitted++;
        countWaiting();
        waiting.remove().run();
      }
      admitting = false;
    }
  }
}
