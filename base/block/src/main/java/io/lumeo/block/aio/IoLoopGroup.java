package io.lumeo.block.aio;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/// A bounded number of [IoLoop]s, which start as they are needed, and the thread that watches for
/// their blocked tasks. Thread-safe.
public final class IoLoopGroup {
  /// A loop is handed off when a task has run for one to two of these.
  public static final Duration TICK = Duration.ofMillis(1);

  /// The watcher ticks while the loops run tasks, and this often afterwards.
  private static final int QUIET_TICKS = 200;

  private static final Duration IDLE_TICK = Duration.ofSeconds(1);

  private final int maxLoops;
  private final Executor threads;
  private final Runnable onEnd;
  private final List<IoLoop> loops = new CopyOnWriteArrayList<>();
  private final Thread watcher;
  private volatile boolean isActive;
  private volatile boolean isIdle;
  private volatile boolean isShutDown;

  /// Starts the watcher.
  ///
  /// @param threads runs each loop, and each blocked task, on a thread of its own
  /// @param onEnd called when all loops have ended
  public IoLoopGroup(int maxLoops, Executor threads, Runnable onEnd) {
    this.maxLoops = maxLoops;
    this.threads = threads;
    this.onEnd = onEnd;
    watcher = Thread.ofPlatform().daemon().name("io-watch").unstarted(this::watch);
    watcher.start();
  }

  /// Adds a socket to the loop that has the fewest; see [IoLoop#register].
  public synchronized IoLoop.Registration register(int descriptor, IoLoop.Handler handler)
      throws IOException {
    if (isShutDown) {
      throw new IOException("the event loops are shut down");
    }
    var loop = loops.stream().min(Comparator.comparingInt(IoLoop::socketCount)).orElse(null);
    if (loop == null || (loop.socketCount() > 0 && loops.size() < maxLoops)) {
      loop = new IoLoop(threads, this::onTasks);
      loops.add(loop);
    }
    return loop.register(descriptor, handler);
  }

  /// Refuses further sockets, and ends each loop once it has none left. Does not wait.
  public synchronized void shutDown() {
    isShutDown = true;
    loops.forEach(IoLoop::shutDown);
    LockSupport.unpark(watcher);
  }

  private void onTasks() {
    if (!isActive) {
      isActive = true;
      if (isIdle) {
        LockSupport.unpark(watcher);
      }
    }
  }

  private void watch() {
    for (long quietTicks = QUIET_TICKS; !hasEnded(); ) {
      quietTicks = isActive ? 0 : quietTicks + 1;
      isActive = false;
      for (int i = 0; i < loops.size(); i++) { // without an iterator, for which memory may be short
        loops.get(i).handOffIfBlocked();
      }
      isIdle = quietTicks >= QUIET_TICKS;
      LockSupport.parkNanos(this, (isIdle && !isActive ? IDLE_TICK : TICK).toNanos());
    }
    onEnd.run();
  }

  private boolean hasEnded() {
    return isShutDown && loops.stream().allMatch(IoLoop::hasEnded);
  }
}
