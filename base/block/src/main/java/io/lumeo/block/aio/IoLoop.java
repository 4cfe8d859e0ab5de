package io.lumeo.block.aio;

import io.lumeo.block.linux.Epoll;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Serves sockets and disk requests with one thread at a time. Thread-safe.
///
/// Each round lets the sockets read, runs the tasks and completions, submits the disk requests as
/// one batch, and lets the sockets write their replies as another.
///
/// A [Handler] must never block. A task usually takes microseconds, but may block, as on a cache
/// miss or a hung disk. The loop then [continues on another thread][#handOffIfBlocked], while the
/// old one finishes that task. Tasks must therefore be thread-safe.
///
/// ```
///            begin a task             done first: swap to 0
///   LOOPING ---------------> RUNNING ---------------------------> LOOPING
///                              |  successor first: swap to 0
///                              +----> the successor is LOOPING; this thread ends after its task
/// ```
public final class IoLoop implements IoQueue {
  /// A socket counts as active for so long after it was served.
  private static final long ACTIVE_NANOS = Duration.ofMillis(100).toNanos();

  /// The time for the tasks of a round. Longer batches leave the clients and the disk idle.
  private static final long TASKS_NANOS = Duration.ofNanos(100_000).toNanos();

  private static final System.Logger LOG = System.getLogger(IoLoop.class.getName());

  private final Epoll epoll;
  private final AdaptivePoller poller;
  private final KernelQueue kernel;
  private final Executor threads;
  private final Runnable onTasks;
  private final AtomicInteger socketCount = new AtomicInteger();
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final Queue<Registration> woken = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isSignaled = new AtomicBoolean();
  private final AtomicBoolean isHandingOff = new AtomicBoolean();

  /// The number of the task that the loop's thread runs, or 0.
  private final AtomicLong running = new AtomicLong();

  private volatile @Nullable Thread thread;
  private volatile long sharedUntilNanos = System.nanoTime();
  private volatile boolean isShutDown;
  private volatile boolean hasEnded;

  // Used only by the loop's thread.
  private final Map<Integer, Registration> watched = new HashMap<>();
  private final Set<Registration> sleeping = new HashSet<>();
  private @Nullable Registration lastServed;
  private long taskCount;
  private boolean isReapDue;

  /// Used only by [#handOffIfBlocked].
  private long lastSeenRunning;

  /// Moves the bytes of a non-blocking socket.
  @FunctionalInterface
  public interface Handler {
    /// Does what is possible without blocking. Calls never overlap.
    void serve(boolean isReadable);
  }

  /// @param onTasks called before each task
  IoLoop(Executor threads, Runnable onTasks) throws IOException {
    this.threads = threads;
    this.onTasks = onTasks;
    epoll = Epoll.open();
    poller = new AdaptivePoller(epoll, this::onReady);
    kernel = new KernelQueue(epoll.eventDescriptor(), this);
    try {
      threads.execute(this::run);
    } catch (RuntimeException | Error e) {
      epoll.close();
      throw e;
    }
  }

  /// Adds a socket, which must stay open as long as it is [watched][Registration#watch]. The
  /// handler first runs after a [Registration#wake].
  public Registration register(int descriptor, Handler handler) {
    var registration = new Registration(descriptor, handler);
    socketCount.incrementAndGet();
    return registration;
  }

  /// Runs a task in this round or the next.
  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    signalFromOutside();
  }

  @Override
  public void submit(
      Direction direction, int descriptor, long offset, MemorySegment pages, LongConsumer done) {
    kernel.add(direction, descriptor, offset, pages, done);
    signalFromOutside();
  }

  /// Returns whether the calling thread runs this loop.
  public boolean isCurrent() {
    return Thread.currentThread().equals(thread);
  }

  /// Returns whether several sockets were active recently, so that a slow task would delay others.
  public boolean isShared() {
    return System.nanoTime() - sharedUntilNanos < 0;
  }

  int socketCount() {
    return socketCount.get();
  }

  /// Ends the loop once it has no socket and no task left.
  void shutDown() {
    isShutDown = true;
    epoll.signal();
  }

  boolean hasEnded() {
    return hasEnded;
  }

  /// Starts a successor if the same task was running at the last call. The successor makes the
  /// switch, so the old thread keeps the loop if none can be started.
  void handOffIfBlocked() {
    long task = running.get();
    if (task != 0 && task == lastSeenRunning && isHandingOff.compareAndSet(false, true)) {
      try {
        threads.execute(() -> takeOver(task));
      } catch (OutOfMemoryError | RejectedExecutionException _) {
        isHandingOff.set(false); // the next call tries again
      }
    }
    lastSeenRunning = task;
  }

  private void takeOver(long task) {
    boolean hasWon = running.compareAndSet(task, 0);
    isHandingOff.set(false);
    if (hasWon) {
      run();
    }
  }

  private void run() {
    thread = Thread.currentThread();
    while (!isShutDown || socketCount() > 0 || !tasks.isEmpty()) {
      try {
        if (!runRound()) {
          epoll.signal(); // for what the task has queued while it took itself for the loop
          return;
        }
      } catch (RuntimeException | Error e) {
        report(e);
      }
    }
    hasEnded = true;
    kernel.close();
    epoll.close();
  }

  /// Returns false if another thread has taken over.
  private boolean runRound() {
    poller.await(timeoutMillis());
    if (epoll.wasSignaled()) {
      isSignaled.set(false);
      isReapDue = true;
    }
    if (isReapDue) {
      kernel.reap();
      isReapDue = false; // the kernel does not signal again if that has failed
    }
    for (long start = System.nanoTime(); !tasks.isEmpty(); ) {
      if (!runTask(tasks.remove())) {
        return false;
      }
      if (System.nanoTime() - start > TASKS_NANOS) {
        break;
      }
    }
    if (kernel.hasBatch() && !runTask(kernel::submitBatch)) {
      return false;
    }
    wakeSleepers();
    for (int count = woken.size(); count > 0; count--) {
      var registration = woken.remove();
      registration.isWoken.set(false);
      serve(registration, false);
    }
    return true;
  }

  private boolean runTask(Runnable task) {
    long number = ++taskCount;
    running.set(number);
    onTasks.run();
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      report(e);
    }
    return running.compareAndSet(number, 0);
  }

  /// Must not throw: only the thread that has the loop may go on with it.
  private static void report(Throwable failure) {
    try {
      LOG.log(Level.ERROR, "an event loop or its task has failed; the loop continues", failure);
    } catch (OutOfMemoryError _) {
      // There is no memory to say so.
    }
  }

  private void onReady(int descriptor, boolean isReadable) {
    var registration = watched.get(descriptor);
    if (registration != null) {
      serve(registration, isReadable);
    }
  }

  private void serve(Registration registration, boolean isReadable) {
    if (registration.isCanceled) {
      return;
    }
    if (lastServed != null && !registration.equals(lastServed)) {
      sharedUntilNanos = System.nanoTime() + ACTIVE_NANOS;
    }
    lastServed = registration;
    try {
      registration.handler.serve(isReadable);
    } catch (RuntimeException | Error e) {
      report(e);
    }
  }

  private int timeoutMillis() {
    if (!tasks.isEmpty() || !woken.isEmpty() || kernel.hasBatch() || isReapDue) {
      return 0;
    }
    if (sleeping.isEmpty()) {
      return -1;
    }
    long now = System.nanoTime();
    long nanos = sleeping.stream().mapToLong(it -> it.wakeNanos - now).min().orElseThrow();
    return Math.clamp(Math.ceilDiv(nanos, 1_000_000), 0, Integer.MAX_VALUE);
  }

  private void wakeSleepers() {
    if (!sleeping.isEmpty()) {
      long now = System.nanoTime();
      for (var each = sleeping.iterator(); each.hasNext(); ) {
        var registration = each.next();
        if (now - registration.wakeNanos >= 0) {
          each.remove();
          registration.wake();
        }
      }
    }
  }

  private void signalFromOutside() {
    if (!isCurrent() && !isSignaled.getAndSet(true)) {
      epoll.signal();
    }
  }

  /// A socket in a loop. Only its handler may call anything but [#loop] and [#wake].
  public final class Registration {
    private final int descriptor;
    private final Handler handler;
    private final AtomicBoolean isWoken = new AtomicBoolean();
    private int events;
    private long wakeNanos;
    private boolean isCanceled;

    private Registration(int descriptor, Handler handler) {
      this.descriptor = descriptor;
      this.handler = handler;
    }

    public IoLoop loop() {
      return IoLoop.this;
    }

    /// Runs the handler at the end of this round or the next.
    public void wake() {
      if (!isWoken.getAndSet(true)) {
        woken.add(this);
        signalFromOutside();
      }
    }

    /// Runs the handler after a delay, instead of an earlier one.
    public void wakeAfter(long delayNanos) {
      wakeNanos = System.nanoTime() + delayNanos;
      sleeping.add(this);
    }

    /// Runs the handler whenever the socket can be read, or written.
    public void watch(boolean reads, boolean writes) throws IOException {
      int wanted = (reads ? Epoll.READABLE : 0) | (writes ? Epoll.WRITABLE : 0);
      if (wanted == events) {
        return;
      }
      epoll.watch(descriptor, events, wanted);
      events = wanted;
      if (wanted == 0) {
        watched.remove(descriptor);
      } else {
        watched.put(descriptor, this);
      }
    }

    /// Removes a socket that is not watched, and that no request in this loop is left of.
    public void cancel() {
      isCanceled = true;
      sleeping.remove(this);
      socketCount.decrementAndGet();
      lastServed = null;
    }
  }
}
