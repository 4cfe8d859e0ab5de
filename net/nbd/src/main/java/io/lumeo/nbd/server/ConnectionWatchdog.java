package io.lumeo.nbd.server;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/// A timer thread that periodically checks every connection, and closes those that have timed out.
public final class ConnectionWatchdog implements AutoCloseable {
  /// A connection that the watchdog checks.
  interface MonitoredConnection {
    void check(long nowNanos);
  }

  private static final System.Logger LOG = System.getLogger(ConnectionWatchdog.class.getName());

  private final Set<MonitoredConnection> connections = ConcurrentHashMap.newKeySet();
  private final long intervalNanos;
  private final LongSupplier clock;
  private final Thread thread;
  private volatile boolean closed;

  /// Starts the watchdog.
  ///
  /// @param interval the time between checks
  /// @param clock on the scale of [System#nanoTime]
  ConnectionWatchdog(Duration interval, LongSupplier clock) {
    this.clock = clock;
    this.intervalNanos = interval.toNanos();
    this.thread = Thread.ofPlatform().daemon().name("nbd-watch").start(this::run);
  }

  void add(MonitoredConnection connection) {
    connections.add(connection);
  }

  void remove(MonitoredConnection connection) {
    connections.remove(connection);
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }

  private void run() {
    while (!closed) {
      long now = clock.getAsLong();
      for (var connection : connections) {
        check(connection, now);
      }
      LockSupport.parkNanos(this, intervalNanos);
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
}
