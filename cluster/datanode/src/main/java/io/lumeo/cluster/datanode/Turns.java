package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.EventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/// Lets steps take turns, first come first served, with a limit on how many are under way.
final class Turns {
  private final EventLoop loop;
  private final int limit;
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(0);
  private int running;
  private boolean admitting;

  Turns(EventLoop loop, int limit) {
    this.loop = loop;
    this.limit = limit;
  }

  /// Begins `step` in its turn, which lasts until it has completed.
  <T> CompletableFuture<T> take(Steps.Step<T> step) {
    var result = new CompletableFuture<T>();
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

  private void leave() {
    running--;
    admit();
  }

  private void admit() {
    if (!admitting) {
      admitting = true;
      while (running < limit && !waiting.isEmpty()) {
        running++;
        waiting.remove().run();
      }
      admitting = false;
    }
  }
}
