package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.storage.Json;
import io.lumeo.storage.Records;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Answers one plain HTTP request a connection: `/metrics` and `/api/v1/health`. Anybody may ask,
/// so nothing here names a volume or changes anything.
final class StatusPages implements Consumer<Socket> {
  private static final System.Logger LOG = System.getLogger(StatusPages.class.getName());
  private static final int MAX_HEAD_BYTES = 8192;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String JSON = "application/json";
  private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

  private final Peer node;
  private final String cluster;
  private final EventLoop loop;
  private final NodeReport report;

  /// The body of `/api/v1/health`.
  public record Health(
      String node, Peer.Role role, String cluster, boolean healthy, List<String> problems) {}

  private record Response(String status, String type, String body) {}

  StatusPages(Peer node, String cluster, EventLoop loop, NodeReport report) {
    this.node = node;
    this.cluster = cluster;
    this.loop = loop;
    this.report = report;
  }

  @Override
  public void accept(Socket socket) {
    try (socket) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      var response = respond(head(new BufferedInputStream(socket.getInputStream())));
      var body = response.body().getBytes(StandardCharsets.UTF_8);
      var out = new BufferedOutputStream(socket.getOutputStream());
      out.write(
          "HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n"
              .formatted(response.status(), response.type(), body.length)
              .getBytes(StandardCharsets.US_ASCII));
      out.write(body);
      out.flush();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "an HTTP client has gone: {0}", e.getMessage());
    }
  }

  private Response respond(String head) {
    var words = head.split("[ ?]", 3);
    if (words.length < 3 || !words[0].equals("GET")) {
      return new Response("405 Method Not Allowed", TEXT, "only GET is answered here\n");
    }
    return switch (words[1]) {
      case "/metrics" -> onLoop(this::metrics);
      case "/api/v1/health" -> onLoop(() -> health(report.problems()));
      default -> new Response("404 Not Found", TEXT, "there are /metrics and /api/v1/health\n");
    };
  }

  private Response metrics() {
    var metrics = new Metrics(cluster, node.id());
    report.measure(metrics);
    return new Response("200 OK", TEXT, metrics.text());
  }

  private Response health(List<String> problems) {
    var health = new Health(node.id(), node.role(), cluster, problems.isEmpty(), problems);
    return new Response(
        problems.isEmpty() ? "200 OK" : "503 Service Unavailable",
        JSON,
        Json.text(Records.toTree(health)) + "\n");
  }

  private Response onLoop(Supplier<Response> page) {
    return CompletableFuture.supplyAsync(page, loop)
        .completeOnTimeout(
            health(List.of("its event loop does not answer")),
            TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS)
        .join();
  }

  /// Up to the empty line: closing with unread bytes would reset the connection.
  private static String head(InputStream in) throws IOException {
    var head = new StringBuilder();
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    int lineFeeds = 0;
    while (lineFeeds < 2) {
      int next = in.read();
      if (next < 0 || head.length() == MAX_HEAD_BYTES || System.nanoTime() - deadline > 0) {
        throw new EOFException("the request is cut short, too long or too slow");
      }
      lineFeeds = next == '\n' ? lineFeeds + 1 : next == '\r' ? lineFeeds : 0;
      head.append((char) next);
    }
    return head.toString();
  }
}
