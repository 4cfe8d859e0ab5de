package io.lumeo.compatibility;

import com.sun.net.httpserver.HttpServer;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A webhook receiver that records all alert notifications.
public final class RecordingWebhook implements AutoCloseable {
  private static final JsonMapper MAPPER = JsonMapper.builder().build();

  /// Much longer than an agent needs on a guest with one shared CPU.
  public static final Duration TIMEOUT = TestTimeouts.LONG_JOB;

  private final HttpServer server;
  private final List<Notification> received = new ArrayList<>();

  /// A received notification.
  ///
  /// @param about the label values
  public record Notification(
      String rule, String title, String meaning, List<String> next, String about) {
    static Notification of(JsonNode alert) {
      return new Notification(
          alert.required("rule").stringValue(),
          alert.required("title").stringValue(),
          alert.required("meaning").stringValue(),
          StreamSupport.stream(alert.required("next").spliterator(), false)
              .map(JsonNode::stringValue)
              .toList(),
          alert.required("labels").toString());
    }
  }

  private RecordingWebhook(HttpServer server) {
    this.server = server;
  }

  public static RecordingWebhook open() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var alerts = new RecordingWebhook(server);
    server.createContext(
        "/",
        exchange -> {
          alerts.hear(MAPPER.readTree(exchange.getRequestBody()));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
    return alerts;
  }

  public String address() {
    return "http://127.0.0.1:%d/".formatted(server.getAddress().getPort());
  }

  private synchronized void hear(JsonNode message) {
    for (var alert : message.required("alerts")) {
      if (alert.required("status").stringValue().equals("firing")) {
        received.add(Notification.of(alert));
      }
    }
    notifyAll();
  }

  /// Waits for an alert of a matching rule whose title or labels contain the given text.
  public synchronized Notification await(String rule, String expectedText)
      throws InterruptedException {
    var end = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      for (var alert : received) {
        if (alert.rule().matches(rule) && alert.toString().contains(expectedText)) {
          return alert;
        }
      }
      var left = (end - System.nanoTime()) / 1_000_000;
      if (left <= 0) {
        throw new AssertionError(
            "no %s about %s was received, but:%n%s".formatted(rule, expectedText, this));
      }
      wait(left);
    }
  }

  @Override
  public synchronized String toString() {
    return received.stream().map(Notification::toString).collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
