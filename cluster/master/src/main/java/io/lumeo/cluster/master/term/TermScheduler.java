package io.lumeo.cluster.master.term;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// The timers and futures of one leader's term. When the term ends, its futures never complete and
/// its timers never fire, so all procedures stop. The next leader derives the remaining work from
/// the state. Confined to the event loop.
public class TermScheduler {
  private static final Logger LOG = System.getLogger(TermScheduler.class.getName());

  private record ConditionWaiter(BooleanSupplier condition, CompletableFuture<Boolean> result) {}

  private final EventLoop loop;
  private final ClusterTimeouts timings;
  private final Set<ConditionWaiter> waiters = new LinkedHashSet<>();
  private final List<Runnable> cleanups = new ArrayList<>();
  private boolean ended;

  public TermScheduler(EventLoop loop, ClusterTimeouts timings) {
    this.loop = loop;
    this.timings = timings;
  }

  public void end() {
    ended = true;
    cleanups.forEach(Runnable::run);
  }

  /// Runs a task when the term ends.
  public void onEnd(Runnable cleanup) {
    cleanups.add(cleanup);
  }

  public ClusterTimeouts timings() {
    return timings;
  }

  public EventLoop loop() {
    return loop;
  }

  // Time

  public long nanos() {
    return loop.nanos();
  }

  public boolean hasElapsed(Duration time, long sinceNanos) {
    return loop.nanos() - sinceNanos >= time.toNanos();
  }

  /// Runs `task` after the tasks that are queued already. Unlike a timer, it wakes no thread.
  public void execute(Runnable task) {
    loop.execute(() -> {
      if (!ended) {
        task.run();
      }
    });
  }

  public EventLoop.Timer schedule(Duration delay, Runnable task) {
    return loop.schedule(
        delay,
        () -> {
          if (!ended) {
            task.run();
          }
        });
  }

  /// Runs `task` as soon as possible, and then once per `period`.
  public void schedulePeriodic(Duration period, Runnable task) {
    schedule(Duration.ZERO, () -> repeat(period, task));
  }

  private void repeat(Duration period, Runnable task) {
    schedule(period, () -> repeat(period, task));
    task.run();
  }

  public CompletableFuture<Ack> sleep(Duration time) {
    var result = new CompletableFuture<Ack>();
    schedule(time, () -> result.complete(Ack.OK));
    return result;
  }

  /// Completes with true as soon as `condition` holds, or with false on timeout. The condition is
  /// checked after each commit and each [#signalWaiters].
  public CompletableFuture<Boolean> awaitCondition(BooleanSupplier condition, Duration timeout) {
    if (condition.getAsBoolean()) {
      return completedFuture(true);
    }
    var waiter = new ConditionWaiter(condition, new CompletableFuture<>());
    waiters.add(waiter);
    var timer = schedule(timeout, () -> release(waiter, false));
    return ClusterFutures.andFinally(waiter.result(), timer::cancel);
  }

  public void signalWaiters() {
    for (var waiter : List.copyOf(waiters)) {
      if (waiter.condition().getAsBoolean()) {
        release(waiter, true);
      }
    }
  }

  private void release(ConditionWaiter waiter, boolean satisfied) {
    waiters.remove(waiter);
    waiter.result().complete(satisfied);
  }

  // Futures

  /// Like [EventLoop#onComplete], but calls nothing after the term has ended.
  public <T> void onComplete(
      CompletableFuture<T> future,
      Consumer<? super T> success,
      Consumer<ClusterException> failure) {
    loop.onComplete(
        future,
        value -> {
          if (!ended) {
            success.accept(value);
          }
        },
        thrown -> {
          if (!ended) {
            failure.accept(thrown);
          }
        });
  }

  /// Returns a future with the same result that never completes after the term has ended.
  public <T> CompletableFuture<T> bindToTerm(CompletableFuture<T> future) {
    var result = new CompletableFuture<T>();
    onComplete(future, result::complete, result::completeExceptionally);
    return result;
  }

  /// Ends a chain that no caller awaits. A failure is only logged, because the state that triggered
  /// the work will trigger it again.
  public void runInBackground(CompletableFuture<?> work) {
    onComplete(
        work,
        _ -> {},
        failure -> LOG.log(Level.DEBUG, "background task failed; will retry", failure));
  }
}
