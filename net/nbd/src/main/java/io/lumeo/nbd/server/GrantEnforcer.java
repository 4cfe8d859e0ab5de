package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdGrant;
import java.io.IOException;
import java.util.HashMap;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Closes the connections whose grant was revoked, has expired or has become read-only. It checks
/// every second, on a thread that starts with the first restricted client. Thread-safe.
final class GrantEnforcer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(GrantEnforcer.class.getName());

  private final NbdExportProvider exports;
  private final Set<NbdConnection> connections;
  private final AtomicBoolean started = new AtomicBoolean();
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile boolean failing;

  GrantEnforcer(NbdExportProvider exports, Set<NbdConnection> connections) {
    this.exports = exports;
    this.connections = connections;
  }

  void start() {
    if (started.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("nbd-grants").start(this::run);
    }
  }

  /// Includes connections in the handshake, which may keep an export open. While the grants cannot
  /// be read, all stay open: an election of the masters must not disconnect every guest.
  void enforce() {
    var held = new HashMap<NbdConnection, NbdGrant>();
    connections.forEach(it -> it.exports().grant().ifPresent(grant -> held.put(it, grant)));
    if (held.isEmpty()) {
      return;
    }

    try {
      var current = exports.grantsOfOpenExports(held.values().stream().distinct().toList());
      failing = false;
      held.forEach((connection, grant) -> {
        if (!connection.exports().isStillGranted(grant, current)) {
          LOG.log(
              System.Logger.Level.INFO,
              "Disconnecting {0} from {1}: the grant was revoked or reduced, or has expired",
              grant.grantee(),
              grant.export());
          connection.rejectNewRequests(true);
          connection.closeChannel();
        }
      });
    } catch (IOException | RuntimeException e) {
      LOG.log(
          failing ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
          "Cannot check the grants of open connections: {0}",
          e.toString());
      failing = true;
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }

  private void run() {
    try {
      while (!closed.await(1, TimeUnit.SECONDS)) {
        enforce();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
