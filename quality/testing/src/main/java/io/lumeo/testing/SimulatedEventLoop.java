package io.lumeo.testing;

import io.lumeo.cluster.protocol.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/// The event loop of one simulated process, on a [SimulatedClock] that all processes share. It can
/// be paused and killed. Not thread-safe.
public final class SimulatedEventLoop implements EventLoop {
  private final SimulatedClock clock;
  private final Random random;
  private final ArrayDeque<Runnable> held = new ArrayDeque<>();
  private final double rate;
  private Duration clockError = Duration.ZERO;
  private long diskCallNanos;
  private long diskFreeNanos;
  private boolean paused;
  private boolean dead;

  public SimulatedEventLoop(SimulatedClock clock, Random random) {
    this.clock = clock;
    this.random = random;
    this.rate = 0.96 + 0.08 * random.nextDouble();
  }

  /// Kills the process, so that none of its tasks run.
  public void kill() {
    dead = true;
    held.clear();
  }

  public boolean isDead() {
    return dead;
  }

  public boolean isPaused() {
    return paused;
  }

  /// Simulates SIGSTOP: due tasks wait for [#resume].
  public void pause() {
    paused = true;
  }

  public void resume() {
    paused = false;
    clock.schedule(Duration.ZERO, this::drain);
  }

  /// Simulates a disk that serves one blocking task at a time, each for so long. Zero lifts the
  /// limit.
  public void limitDisk(Duration perCall) {
    diskCallNanos = perCall.toNanos();
    diskFreeNanos = nanos();
  }

  /// Shifts this process's wall clock.
  public void jump(Duration by) {
    clockError = clockError.plus(by);
  }

  @Override
  public long nanos() {
    return (long) (clock.nanos() * rate);
  }

  @Override
  public Instant now() {
    return clock.now().plus(clockError);
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void execute(Runnable task) {
    clock.schedule(Duration.ZERO, () -> run(task));
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    var cancelled = new boolean[1];
    Runnable unlessCancelled =
        () -> {
          if (!cancelled[0]) {
            task.run();
          }
        };
    var scheduled =
        clock.schedule(
            Duration.ofNanos((long) Math.ceil(Math.max(0, delay.toNanos()) / rate) + 1),
            () -> run(unlessCancelled));
    return () -> {
      cancelled[0] = true;
      scheduled.cancel();
    };
  }

  /// Simulates a blocking task. The task runs as one step after a random time, and its result comes
  /// after another.
  @Override
  public <T> CompletableFuture<T> runBlocking(Callable<T> task) {
    var result = new CompletableFuture<T>();
    diskFreeNanos = Math.max(diskFreeNanos, nanos()) + diskCallNanos;
    schedule(
        diskTime().plusNanos(diskFreeNanos - nanos()),
        () -> {
          try {
            var value = task.call();
            schedule(diskTime(), () -> result.complete(value));
          } catch (IOException e) {
            schedule(diskTime(), () -> result.completeExceptionally(e));
          } catch (Exception bug) {
            fatal(bug);
          }
        });
    return result;
  }

  /// Fails the simulation. The error is thrown from the clock, because a future would swallow it
  /// here.
  @Override
  public void fatal(Throwable bug) {
    clock.schedule(
        Duration.ZERO,
        () -> {
          throw new AssertionError("a simulated process met a bug", bug);
        });
  }

  private Duration diskTime() {
    return Duration.ofNanos(
        random.nextInt(50) == 0 ? random.nextInt(50_000_000) : random.nextInt(500_000));
  }

  private void run(Runnable task) {
    if (!dead) {
      held.add(task);
      drain();
    }
  }

  private void drain() {
    while (!paused && !held.isEmpty()) {
      held.remove().run();
    }
  }
}
