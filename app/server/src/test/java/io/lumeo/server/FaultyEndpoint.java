package io.lumeo.server;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A TCP relay on loopback that can fail as a remote server does. Thread-safe.
final class FaultyEndpoint implements Closeable {
  private static final System.Logger LOG = System.getLogger(FaultyEndpoint.class.getName());

  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
  private final int upstreamPort;
  private Optional<ServerDependency.Fault> fault = Optional.empty();

  FaultyEndpoint(int upstreamPort) throws IOException {
    this.upstreamPort = upstreamPort;
    run(() -> {
      while (true) {
        serve(server.accept());
      }
    });
  }

  int port() {
    return server.getLocalPort();
  }

  /// Drops the open connections and fails the new ones, until the result is closed.
  Closeable inject(ServerDependency.Fault injected) throws IOException {
    switchTo(Optional.of(injected));
    return () -> switchTo(Optional.empty());
  }

  @Override
  public void close() throws IOException {
    server.close();
    switchTo(Optional.empty());
  }

  private synchronized void switchTo(Optional<ServerDependency.Fault> next) throws IOException {
    fault = next;
    for (var socket = sockets.poll(); socket != null; socket = sockets.poll()) {
      socket.close();
    }
  }

  private synchronized void serve(Socket client) throws IOException {
    sockets.add(client);
    switch (fault.orElse(null)) {
      case null -> {
        var upstream = new Socket(InetAddress.getLoopbackAddress(), upstreamPort);
        relay(client, upstream);
        relay(upstream, client);
      }
      case MISSING -> client.close();
      case CORRUPT -> reply(client, "garbage\r\n\r\n");
      case FULL -> reply(client, "HTTP/1.1 507 Insufficient Storage\r\nContent-Length: 0\r\n\r\n");
      case HANGING -> {}
    }
  }

  private static void reply(Socket client, String text) {
    run(() -> {
      client.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
      client.shutdownOutput();
    });
  }

  private static void relay(Socket from, Socket to) {
    run(() -> {
      try (to) {
        to.setTcpNoDelay(true);
        from.getInputStream().transferTo(to.getOutputStream());
      }
    });
  }

  private interface Transfer {
    void run() throws IOException;
  }

  private static void run(Transfer transfer) {
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            transfer.run();
          } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "a socket was closed", e);
          }
        });
  }
}
