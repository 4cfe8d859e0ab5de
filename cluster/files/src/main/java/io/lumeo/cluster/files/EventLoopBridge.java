package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Lets other threads start work on an event loop, and wait for it. Thread-safe.
final class EventLoopBridge {
  private final EventLoop loop;
  private final Consumer<CompletableFuture<?>> onStarted;
  private final Map<Object, CompletableFuture<?>> unfinished = new ConcurrentHashMap<>();
  private volatile @Nullable ClusterException ended;
  private volatile @Nullable Duration timeout;

  EventLoopBridge(EventLoop loop, Consumer<CompletableFuture<?>> onStarted) {
    this.onStarted = onStarted;
    this.loop = loop;
  }

  <T> T call(Supplier<CompletableFuture<T>> work) throws IOException {
    return ClusterFutures.await(start(work));
  }

  <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> work) {
    var result = new CompletableFuture<T>();
    var key = new Object();
    unfinished.put(key, result);
    var _ = result.whenComplete((_, _) -> unfinished.remove(key));
    var failure = ended;
    if (failure == null) {
      loop.execute(
          () -> loop.onComplete(work.get(), result::complete, result::completeExceptionally));
      applyTimeout(result);
      onStarted.accept(result);
    } else {
      result.completeExceptionally(failure);
    }
    return result;
  }

  /// Shuts down as soon as any call, pending or future, takes longer than `limit` from now on.
  void shutDownIfStalled(Duration limit) {
    timeout = limit;
    unfinished.values().forEach(this::applyTimeout);
  }

  /// Fails all pending and future calls.
  void shutDown(String reason) {
    var failure = new ClusterException(Code.UNREACHABLE, reason);
    ended = failure;
    unfinished.values().forEach(result -> result.completeExceptionally(failure));
  }

  private void applyTimeout(CompletableFuture<?> call) {
    var limit = timeout;
    if (limit != null) {
      var timer = loop.schedule(limit, () -> shutDown("stopped waiting for the cluster"));
      var _ = call.whenComplete((_, _) -> timer.cancel());
    }
  }
}
