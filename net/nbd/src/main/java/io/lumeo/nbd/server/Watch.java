package io.lumeo.nbd.server;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/// A timer thread that periodically checks every connection, closes those that have timed out, and
/// hands off readers that are blocked on a device.
///
/// It checks every millisecond while readers run operations that may block ([#notice]), and rarely
/// otherwise.
public final class Watch implements AutoCloseable {
  /// A connection that the watchdog checks.
  interface Watched {
    void look(long nowNanos);
  }

  private static final long TICK_NANOS = Duration.ofMillis(1).toNanos();
  private static final int QUIET_TICKS = 200;
  private static final System.Logger LOG = System.getLogger(Watch.class.getName());

  private final Set<Watched> all = ConcurrentHashMap.newKeySet();
  private final long restNanos;
  private final LongSupplier clock;
  private final Thread thread;
  private volatile boolean noticed;
  private volatile boolean resting;
  private volatile boolean closed;

  /// Starts the watchdog.
  ///
  /// @param rest the maximum time between checks
  /// @param clock on the scale of [System#nanoTime]
  Watch(Duration rest, LongSupplier clock) {
    this.clock = clock;
    this.restNanos = rest.toNanos();
    this.thread = Thread.ofPlatform().daemon().name("nbd-watch").start(this::run);
  }

  void add(Watched watched) {
    all.add(watched);
  }

  void remove(Watched watched) {
    all.remove(watched);
  }

  /// Switches to frequent checks for a while.
  void notice() {
    if (!noticed) {
      noticed = true;
      if (resting) {
        LockSupport.unpark(thread);
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }

  private void run() {
    int quietTicks = 0;
    while (!closed) {
      quietTicks = noticed ? 0 : quietTicks + 1;
      noticed = false;
      long now = clock.getAsLong();
      for (var watched : all) {
        look(watched, now);
      }
      pause(quietTicks < QUIET_TICKS);
    }
  }

  /// A failure on one connection must not stop the watchdog.
  private static void look(Watched watched, long nowNanos) {
    try {
      watched.look(nowNanos);
    } catch (RuntimeException | Error e) {
      LOG.log(Level.ERROR, "Connection check failed", e);
    }
  }

  private void pause(boolean busy) {
    if (busy) {
      LockSupport.parkNanos(this, TICK_NANOS);
      return;
    }
    resting = true;
    if (!noticed && !closed) {
      LockSupport.parkNanos(this, restNanos);
    }
    resting = false;
  }
}
