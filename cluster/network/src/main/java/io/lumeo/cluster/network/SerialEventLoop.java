package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.EventLoop;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The production event loop: a serial executor with timers.
///
/// It has no dedicated thread. A thread that submits a task to an idle loop runs that task and any
/// queued meanwhile. This saves two thread switches per message, which dominate the cost of a small
/// write. Callers must therefore hold no lock that a task may need.
///
/// Thread-safe.
public final class SerialEventLoop implements EventLoop, AutoCloseable {
  /// After this many tasks a pooled thread takes over from the caller.
  private static final int MAX_TASKS_PER_CALLER = 64;

  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean running = new AtomicBoolean();
  private final RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
  private final ExecutorService workers;
  private final ScheduledThreadPoolExecutor timers;
  private final LongSupplier clock;
  private final InstantSource wallClock;
  private final Consumer<Throwable> onFatal;
  private volatile boolean stopped;

  // Guarded by `scheduled`.
  private final TreeSet<ScheduledTask> scheduled = new TreeSet<>(ScheduledTask.ORDER);
  private long scheduledCount;
  private @Nullable Future<?> alarm;
  private long alarmNanos;

  /// Creates a loop.
  ///
  /// @param name the prefix of thread names
  /// @param onFatal called on an unexpected exception, after which no task runs
  public SerialEventLoop(String name, Consumer<Throwable> onFatal) {
    this(name, System::nanoTime, InstantSource.system(), onFatal);
  }

  /// Creates a loop with custom clocks.
  ///
  /// @param clock for [#nanos] and timers; may be slower than real time, but not faster
  /// @param wallClock for [#now]
  public SerialEventLoop(
      String name, LongSupplier clock, InstantSource wallClock, Consumer<Throwable> onFatal) {
    this.wallClock = wallClock;
    this.clock = clock;
    this.onFatal = onFatal;
    // Tasks submitted after close are dropped, as if the process had exited.
    var drop = new ThreadPoolExecutor.DiscardPolicy();
    workers =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            Thread.ofPlatform().daemon().name(name + "-worker-", 1).factory(),
            drop);
    timers =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name(name + "-timer").factory(), drop);
    timers.setRemoveOnCancelPolicy(true);
    timers.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public long nanos() {
    return clock.getAsLong();
  }

  @Override
  public Instant now() {
    return wallClock.instant();
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void execute(Runnable task) {
    if (stopped) {
      return;
    }
    tasks.add(task);
    if (running.compareAndSet(false, true)) {
      runTasks();
    }
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    synchronized (scheduled) {
      var timer = new ScheduledTask(nanos() + delay.toNanos(), scheduledCount++, task);
      scheduled.add(timer);
      if (alarm == null || timer.dueNanos() - alarmNanos < 0) {
        resetAlarm();
      }
      return () -> cancel(timer);
    }
  }

  @Override
  public <T> CompletableFuture<T> runBlocking(Callable<T> task) {
    var result = new CompletableFuture<T>();
    workers.execute(() -> {
      try {
        var value = task.call();
        execute(() -> result.complete(value));
      } catch (Exception | Error failure) {
        execute(() -> result.completeExceptionally(failure));
      }
    });
    return result;
  }

  @Override
  public void fatal(Throwable bug) {
    stopped = true;
    onFatal.accept(bug);
  }

  /// Runs no more tasks, and waits for the blocking ones that are under way. Must not be called on
  /// the loop.
  @Override
  public void close() {
    stopped = true;
    timers.shutdown();
    // Not ExecutorService.close: it may interrupt, and an interrupt closes the file that is
    // written.
    workers.shutdown();
    try {
      if (!workers.awaitTermination(1, TimeUnit.MINUTES)) {
        System.getLogger(SerialEventLoop.class.getName())
            .log(
                System.Logger.Level.WARNING,
                "stopping although disk I/O is still pending after one minute");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Called by the thread that has set [#running].
  private void runTasks() {
    int turn = MAX_TASKS_PER_CALLER;
    do {
      for (var task = tasks.poll(); task != null && !stopped; task = tasks.poll()) {
        try {
          task.run();
        } catch (RuntimeException | Error bug) {
          fatal(bug);
        }
        if (--turn == 0) {
          workers.execute(this::runTasks);
          return;
        }
      }
      running.set(false);
    } while (!tasks.isEmpty() && running.compareAndSet(false, true));
  }

  /// Leaves the alarm set. Nearly all timers are request timeouts that are canceled, and setting an
  /// alarm for each would wake the timer thread once per request.
  private void cancel(ScheduledTask timer) {
    synchronized (scheduled) {
      scheduled.remove(timer);
    }
  }

  private void runDueTasks() {
    long now = nanos();
    for (var due = pollDue(now); due != null && !stopped; due = pollDue(now)) {
      due.task().run();
    }
  }

  /// Removes the first task that is due. If there is none, sets the alarm for the next one.
  private @Nullable ScheduledTask pollDue(long now) {
    synchronized (scheduled) {
      if (!scheduled.isEmpty() && scheduled.first().dueNanos() - now <= 0) {
        return scheduled.pollFirst();
      }
      resetAlarm();
      return null;
    }
  }

  private void resetAlarm() {
    if (alarm != null) {
      alarm.cancel(false);
      alarm = null;
    }
    if (!scheduled.isEmpty()) {
      alarmNanos = scheduled.first().dueNanos();
      alarm =
          timers.schedule(
              () -> execute(this::runDueTasks), alarmNanos - nanos(), TimeUnit.NANOSECONDS);
    }
  }

  /// A task that waits until the loop's clock has reached its time.
  private record ScheduledTask(long dueNanos, long number, Runnable task) {
    static final Comparator<ScheduledTask> ORDER =
        Comparator.comparingLong(ScheduledTask::dueNanos).thenComparingLong(ScheduledTask::number);
  }
}
