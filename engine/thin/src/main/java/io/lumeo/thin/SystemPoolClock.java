package io.lumeo.thin;

import io.lumeo.block.linux.LinuxSyscalls;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The real-time pool clock. One daemon timer thread dispatches each action to a platform thread
/// that only pools use, so that nothing else in the process can delay a commit.
final class SystemPoolClock implements PoolClock {
  static final SystemPoolClock INSTANCE = new SystemPoolClock();
  private static final Duration DISPATCH_RETRY = Duration.ofMillis(100);

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().name("lumeo-pool-clock").daemon().factory());

  private final Executor actions = Executors.newCachedThreadPool(SystemPoolClock::newActionThread);

  private SystemPoolClock() {
    timer.setRemoveOnCancelPolicy(true); // otherwise a canceled task retains its pool
  }

  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public Executor executor() {
    return actions;
  }

  @Override
  public ScheduledTask schedule(Duration delay, Runnable action) {
    var future =
        timer.schedule(
            () -> dispatch(action),
            TimeUnit.NANOSECONDS.convert(delay), // saturates at 292 years
            TimeUnit.NANOSECONDS);
    return () -> future.cancel(false);
  }

  /// Blocks without a timer, because the caller may hold the commit lock.
  @Override
  public void await(CompletableFuture<Boolean> signal, Duration limit) {
    try {
      signal.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException _) {
      // Either ends the wait.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// The writeback of mounted volumes depends on these threads, as on those of the NBD server.
  private static Thread newActionThread(Runnable work) {
    return Thread.ofPlatform()
        .name("lumeo-pool-action")
        .daemon()
        .unstarted(() -> {
          var _ = LinuxSyscalls.setIoFlusher(); // refused without privileges
          work.run();
        });
  }

  private void dispatch(Runnable action) {
    try {
      actions.execute(action);
    } catch (OutOfMemoryError _) {
      reschedule(DISPATCH_RETRY, action); // a lost periodic commit would never be scheduled again
    }
  }
}
