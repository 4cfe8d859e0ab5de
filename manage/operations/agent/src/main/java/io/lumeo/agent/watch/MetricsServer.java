package io.lumeo.agent.watch;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.lumeo.alerts.MetricsPage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;

/// HTTP server for Prometheus metrics and `/health`, on loopback only. It serves collected data, so
/// a request never makes the agent access storage.
final class MetricsServer implements AutoCloseable {
  static final int MOST_SCRAPES = 4;

  /// The JDK keeps a buffer for each connection, twice as large as the largest write.
  private static final int SLICE_BYTES = 8 << 10;

  private static final String HEALTHY = "{\"status\":\"ok\"}";

  private final HttpServer server;
  private final ExecutorService threads;

  private MetricsServer(HttpServer server, ExecutorService threads) {
    this.server = server;
    this.threads = threads;
  }

  /// Begins to serve.
  ///
  /// @param port 0 for any that is free
  /// @throws IOException if the port is taken, naming it
  static MetricsServer open(int port, MetricsPage page, InstantSource clock) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    HttpServer server;
    try {
      server = HttpServer.create(address, 0);
    } catch (IOException e) {
      throw new IOException(
          "metrics cannot be served on %s:%d: %s; choose another port under 'metrics', or 0 for none"
              .formatted(address.getHostString(), port, e.getMessage()),
          e);
    }
    var threads = Executors.newVirtualThreadPerTaskExecutor();
    var scrapes = new Scrapes(page, clock);
    server.setExecutor(threads);
    server.createContext("/metrics", getting("/metrics", scrapes::answer));
    server.createContext(
        "/health",
        getting(
            "/health",
            exchange ->
                answer(
                    exchange, 200, "application/json", HEALTHY.getBytes(StandardCharsets.UTF_8))));
    server.start();
    return new MetricsServer(server, threads);
  }

  /// The scrapes under way. Each holds a page and every user of the machine may ask, so there are
  /// only a few: the oldest is interrupted for a new one, which closes its connection.
  private static final class Scrapes {
    private final MetricsPage page;
    private final InstantSource clock;
    private final Deque<Thread> running = new ArrayDeque<>();
    private final ReentrantLock rendering = new ReentrantLock();

    Scrapes(MetricsPage page, InstantSource clock) {
      this.page = page;
      this.clock = clock;
    }

    void answer(HttpExchange exchange) throws IOException {
      enter();
      try {
        MetricsServer.answer(exchange, 200, MetricsPage.CONTENT_TYPE, render());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("a scrape made room for a newer one");
      } finally {
        leave();
      }
    }

    private synchronized void enter() {
      running.addLast(Thread.currentThread());
      if (running.size() > MOST_SCRAPES) {
        running.removeFirst().interrupt();
      }
    }

    /// One at a time, and on a platform thread: the agent's own work needs the virtual ones.
    private byte[] render() throws InterruptedException {
      rendering.lockInterruptibly();
      try {
        return CompletableFuture.supplyAsync(
                () -> page.text(clock.instant()),
                Thread.ofPlatform().daemon().name("metrics")::start)
            .join();
      } finally {
        rendering.unlock();
      }
    }

    private synchronized void leave() {
      running.remove(Thread.currentThread());
    }
  }

  private static HttpHandler getting(String path, HttpHandler get) {
    return exchange -> {
      try (exchange) {
        if (!exchange.getRequestURI().getPath().equals(path)) {
          answer(exchange, 404, "text/plain", new byte[0]);
        } else if (!exchange.getRequestMethod().equals("GET")) {
          exchange.getResponseHeaders().add("Allow", "GET");
          answer(exchange, 405, "text/plain", new byte[0]);
        } else {
          get.handle(exchange);
        }
      }
    };
  }

  private static void answer(HttpExchange exchange, int status, String type, byte[] body)
      throws IOException {
    exchange.getResponseHeaders().add("Content-Type", type);
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    for (int done = 0; done < body.length; done += SLICE_BYTES) {
      exchange.getResponseBody().write(body, done, Math.min(SLICE_BYTES, body.length - done));
    }
  }

  int port() {
    return server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.close();
  }
}
