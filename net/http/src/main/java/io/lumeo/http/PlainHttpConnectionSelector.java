package io.lumeo.http;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.common.task.InterruptableTask;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import java.nio.channels.Channels;
import java.time.Duration;
import java.util.Set;

/// Sets up the connections of a listener that serves files without TLS. They use a
/// [BulkConnectionContext], and a [thread of their own][HttpHandlerThreads#runConnection] while
/// there are few of them. It must be the listener's only selector, so that Helidon reads nothing to
/// identify the protocol.
record PlainHttpConnectionSelector(
    ServerConnectionSelector http, HttpConnectionLimiter connections, HttpHandlerThreads threads)
    implements ServerConnectionSelector {
  @Override
  public ServerConnection connection(ConnectionContext context) {
    var channel =
        connections
            .socket(
                new HttpConnectionLimiter.Endpoints(
                    context.localPeer().address(), context.remotePeer().address()))
            .orElseThrow(() ->
                new CloseConnectionException(
                    "the connection was closed to enforce a connection limit"))
            .getChannel();
    return new Connection(
        http.connection(
            new BulkConnectionContext(
                context, Channels.newInputStream(channel), Channels.newOutputStream(channel))),
        threads);
  }

  @Override
  public int bytesToIdentifyConnection() {
    return http.bytesToIdentifyConnection();
  }

  @Override
  public Support supports(BufferData data) {
    return http.supports(data);
  }

  @Override
  public Set<String> supportedApplicationProtocols() {
    return http.supportedApplicationProtocols();
  }

  private record Connection(ServerConnection http, HttpHandlerThreads threads)
      implements ServerConnection, InterruptableTask<Void> {
    @Override
    public void handle(Limit limit) {
      threads.runConnection(() -> {
        try {
          http.handle(limit);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new CloseConnectionException("the server is stopping", e);
        }
      });
    }

    @Override
    public Duration idleTime() {
      return http.idleTime();
    }

    @Override
    public void close(boolean interrupt) {
      http.close(interrupt);
    }

    /// Returns whether the connection is idle, so that a server that stops need not wait for it.
    @Override
    public boolean canInterrupt() {
      return http instanceof InterruptableTask<?> task && task.canInterrupt();
    }
  }
}
