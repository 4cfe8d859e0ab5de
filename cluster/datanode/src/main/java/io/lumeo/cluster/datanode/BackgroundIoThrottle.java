package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.flow.FlowControlWindow;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Makes repair, rebalancing, tiering and scrubbing yield to clients, without ever stopping them.
///
/// Their window aims at a lower latency than the clients' windows. It therefore shrinks first when
/// they share a disk or link, also one of another machine, as in LEDBAT (RFC 6817). While this
/// datanode serves clients, each step is also followed by a pause of its own length. Every task may
/// always have one step in progress.
///
/// Confined to the event loop.
final class BackgroundIoThrottle {
  /// With fewer, reading, sending and writing would not overlap.
  private static final int MIN_STEPS_PER_WINDOW = 2;

  private final EventLoop loop;
  private final int blockBytes;
  private final long heartbeatNanos;
  private final FlowControlWindow yielding;
  private final FlowControlWindow urgent;
  private long clientsActiveUntilNanos;

  BackgroundIoThrottle(EventLoop loop, ExtentGeometry geometry, ClusterTimeouts timings) {
    this.loop = loop;
    this.blockBytes = geometry.blockBytes();
    this.heartbeatNanos = timings.heartbeat().toNanos();
    this.yielding = new FlowControlWindow(loop, geometry, timings.targetLatency().dividedBy(4));
    this.urgent = new FlowControlWindow(loop, geometry, timings.targetLatency());
    this.clientsActiveUntilNanos = loop.nanos();
  }

  void onClientRequest() {
    clientsActiveUntilNanos = loop.nanos() + heartbeatNanos / 5;
  }

  /// Returns how many blocks a step of this task may have: one on a slow or busy path.
  int stepBlocks(Object task, boolean isUrgent) {
    long windowBytes = (isUrgent ? urgent : yielding).sizeBytes(task);
    return (int) Math.max(1, windowBytes / blockBytes / MIN_STEPS_PER_WINDOW);
  }

  /// Processes one block of a task at a lower priority than clients.
  <T> CompletableFuture<T> run(Object task, ClusterFutures.AsyncSupplier<T> block) {
    return run(task, 1, block);
  }

  /// Runs a step of so many blocks at a lower priority than clients.
  <T> CompletableFuture<T> run(Object task, int blocks, ClusterFutures.AsyncSupplier<T> step) {
    return runIn(
        yielding,
        task,
        blocks,
        () -> {
          long began = loop.nanos();
          return step.begin().thenCompose(value -> pauseIfServing(began, value));
        });
  }

  /// Runs a step of so many blocks at the same priority as clients.
  <T> CompletableFuture<T> runUrgently(
      Object task, int blocks, ClusterFutures.AsyncSupplier<T> step) {
    return runIn(urgent, task, blocks, step);
  }

  private <T> CompletableFuture<T> runIn(
      FlowControlWindow window, Object task, int blocks, ClusterFutures.AsyncSupplier<T> step) {
    var turn = new CompletableFuture<FlowControlWindow.Permit>();
    long bytes = (long) blocks * blockBytes;
    window.whenOpen(task, loop.nanos(), () -> turn.complete(window.acquire(task, bytes)));
    return turn.thenCompose(
        permit -> ClusterFutures.begin(step).whenComplete((_, _) -> permit.release()));
  }

  private <T> CompletableFuture<T> pauseIfServing(long beganNanos, T value) {
    if (clientsActiveUntilNanos - beganNanos <= 0) {
      return CompletableFuture.completedFuture(value);
    }
    var paused = new CompletableFuture<T>();
    loop.schedule(
        Duration.ofNanos(Math.min(loop.nanos() - beganNanos, heartbeatNanos)),
        () -> paused.complete(value));
    return paused;
  }
}
