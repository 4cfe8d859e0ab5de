package io.lumeo.cluster.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/// An event loop in virtual time. The shared test support depends on this module, so it cannot be
/// used here.
final class ManualEventLoop implements EventLoop {
  private record Task(long dueNanos, Runnable action) {}

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos));
  private final Random random = new Random(1);
  private long nanos;

  void runUntilIdle() {
    while (!tasks.isEmpty()) {
      var task = tasks.remove();
      nanos = task.dueNanos();
      assertThat(Duration.ofNanos(nanos)).isLessThan(Duration.ofHours(1));
      task.action().run();
    }
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public Instant now() {
    return Instant.EPOCH.plusNanos(nanos);
  }

  @Override
  public Random random() {
    return random;
  }

  @Override
  public void execute(Runnable action) {
    schedule(Duration.ZERO, action);
  }

  @Override
  public Timer schedule(Duration delay, Runnable action) {
    var task = new Task(nanos + delay.toNanos(), action);
    tasks.add(task);
    return () -> tasks.remove(task);
  }

  @Override
  public <T> CompletableFuture<T> runBlocking(Callable<T> task) {
    throw new AssertionError("the protocol does no I/O");
  }

  @Override
  public void fatal(Throwable bug) {
    execute(() -> {
      throw new AssertionError(bug);
    });
  }
}
