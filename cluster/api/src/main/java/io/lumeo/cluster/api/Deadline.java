package io.lumeo.cluster.api;

import io.lumeo.cluster.network.HttpConnection;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Ends a connection unless it is itself closed in time. A socket's own timeout covers neither
/// writes nor a client that sends a byte now and then.
final class Deadline implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Deadline.class.getName());

  private final CompletableFuture<Boolean> met = new CompletableFuture<>();

  Deadline(HttpConnection connection, Duration time) {
    var _ =
        met.completeOnTimeout(false, time.toNanos(), TimeUnit.NANOSECONDS)
            .thenAccept(inTime -> {
              if (!inTime) {
                end(connection);
              }
            });
  }

  @Override
  public void close() {
    met.complete(true);
  }

  private static void end(HttpConnection connection) {
    try {
      connection.socket().close();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "closing a socket failed", e);
    }
  }
}
