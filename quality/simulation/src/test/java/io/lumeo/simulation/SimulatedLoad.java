package io.lumeo.simulation;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.testing.SimulatedEventLoop;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// A client that keeps a fixed number of requests in flight, like fio, until it is stopped.
final class SimulatedLoad {
  private final SimulatedCluster cluster;
  private final Supplier<CompletableFuture<?>> request;
  private final EventLoop loop;
  private int inFlight;
  private long completed;
  private long longestNanos;
  private boolean stopped;

  SimulatedLoad(SimulatedCluster cluster, int depth, Supplier<CompletableFuture<?>> request) {
    this.cluster = cluster;
    this.request = request;
    this.loop = new SimulatedEventLoop(cluster.clock, new Random(0));
    for (int i = 0; i < depth; i++) {
      send();
    }
  }

  long completed() {
    return completed;
  }

  /// Runs the cluster, and returns the requests per second in that time.
  double measure(int seconds) {
    long before = completed;
    cluster.run(Duration.ofSeconds(seconds));
    return (double) (completed - before) / seconds;
  }

  /// Waits for the last requests, and returns the longest latency of all.
  Duration stop() {
    stopped = true;
    cluster.runUntil("the requests have completed", () -> inFlight == 0);
    return Duration.ofNanos(longestNanos);
  }

  private void send() {
    long began = cluster.clock.nanos();
    inFlight++;
    loop.onComplete(
        request.get(),
        _ -> {
          inFlight--;
          completed++;
          longestNanos = Math.max(longestNanos, cluster.clock.nanos() - began);
          if (!stopped) {
            send();
          }
        },
        loop::fatal);
  }
}
