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
/// It checks every millisecond while readers run operations that may block ([#signalActivity]), and
/// rarely otherwise.
public final class ConnectionWatchdog implements AutoCloseable {
  /// A connection that the watchdog checks.
  interface MonitoredConnection {
    void check(long nowNanos);
  }

  private static final long TICK_NANOS = Duration.ofMillis(1).toNanos();
  private static final int QUIET_TICKS = 200;
  private static final System.Logger LOG = System.getLogger(ConnectionWatchdog.class.getName());

  private final Set<MonitoredConnection> connections = ConcurrentHashMap.newKeySet();
  private final long idleIntervalNanos;
  private final LongSupplier clock;
  private final Thread thread;
  private volatile boolean activity;
  private volatile boolean idle;
  private volatile boolean closed;

  /// Starts the watchdog.
  ///
  /// @param idleInterval the maximum time between checks
  /// @param clock on the scale of [System#nanoTime]
  ConnectionWatchdog(Duration idleInterval, LongSupplier clock) {
    this.clock = clock;
    this.idleIntervalNanos = idleInterval.toNanos();
    this.thread = Thread.ofPlatform().daemon().name("nbd-watch").start(this::run);
  }

  void add(MonitoredConnection connection) {
    connections.add(connection);
  }

  void remove(MonitoredConnection connection) {
    connections.remove(connection);
  }

  /// Switches to frequent checks for a while.
  void signalActivity() {
    if (!activity) {
      activity = true;
      if (idle) {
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
      quietTicks = activity ? 0 : quietTicks + 1;
      activity = false;
      long now = clock.getAsLong();
      for (var connection : connections) {
        check(connection, now);
      }
      pause(quietTicks < QUIET_TICKS);
    }
  }

  /// A failure on one connection must not stop the watchdog.
  private static void check(MonitoredConnection connection, long nowNanos) {
    try {
      connection.check(nowNanos);
    } catch (RuntimeException | Error e) {
      LOG.log(Level.ERROR, "Connection check failed", e);
    }
  }

  private void pause(boolean busy) {
    if (busy) {
      LockSupport.parkNanos(this, TICK_NANOS);
      return;
    }
    idle = true;
    if (!activity && !closed) {
      LockSupport.parkNanos(this, idleIntervalNanos);
    }
    idle = false;
  }
}
