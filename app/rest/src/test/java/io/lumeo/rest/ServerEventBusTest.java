package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.http.HttpLimits;
import io.lumeo.service.client.OwnerAccessToken;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests event subscribers against a real server without a pool.
class ServerEventBusTest {
  @TempDir Path directory;

  private ServerEventBus events;
  private OwnerAccessToken token;
  private RestServer server;

  @BeforeEach
  void serve() throws IOException {
    serve(HttpLimits.DEFAULT);
  }

  private void serve(HttpLimits limits) throws IOException {
    events = new ServerEventBus();
    token = OwnerAccessToken.readOrCreate(directory);
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        RestServer.builder(address, token, "test", "0.0").events(events).limits(limits).start();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  /// A client that reads the event stream incrementally.
  private final class EventSubscriber implements AutoCloseable {
    private final Socket socket;
    private final BufferedReader lines;

    EventSubscriber(String... headers) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort());
      var request =
          "GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\n%s\r\n"
              .formatted(token.authorization(), String.join("", headers));
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      lines =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      assertThat(next("HTTP/1.1 ")).isEqualTo("200 OK");
      assertThat(next("retry: ")).isEqualTo("2000");
    }

    /// The rest of the next line with this prefix; null at the end of the stream.
    String next(String beginning) throws IOException {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith(beginning)) {
          return line.substring(beginning.length());
        }
      }
      return null;
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @Test
  void allSubscribersReceiveEvents() throws Exception {
    try (var first = new EventSubscriber();
        var second = new EventSubscriber()) {
      events.publish(ServerEventBus.Type.VOLUME, Map.of("name", "a\nb"));
      events.publishDeleted(ServerEventBus.Type.SYSTEM, "h1");

      for (var watcher : new EventSubscriber[] {first, second}) {
        assertThat(watcher.next("event: ")).isEqualTo("volume");
        assertThat(watcher.next("data: ")).isEqualTo("{\"name\":\"a\\nb\"}");
        assertThat(watcher.next("event: ")).isEqualTo("system");
        assertThat(watcher.next("data: ")).isEqualTo("{\"name\":\"h1\",\"gone\":true}");
      }
    }
  }

  @Test
  void aSubscriberResumesAfterReconnecting() throws Exception {
    String seen;
    try (var watcher = new EventSubscriber()) {
      events.publish(ServerEventBus.Type.TASK, Map.of("id", "1"));
      seen = watcher.next("id: ");
    }
    events.publish(ServerEventBus.Type.TASK, Map.of("id", "2"));

    try (var watcher = new EventSubscriber("Last-Event-ID: " + seen + "\r\n")) {
      assertThat(watcher.next("event: ")).isEqualTo("task");
      assertThat(watcher.next("data: ")).isEqualTo("{\"id\":\"2\"}");
    }
  }

  @Test
  void aLaggingSubscriberIsReset() throws Exception {
    try (var watcher = new EventSubscriber("Last-Event-ID: another-run-7\r\n")) {
      assertThat(watcher.next("event: ")).isEqualTo("reset");
    }
    events.publish(ServerEventBus.Type.TASK, Map.of("id", "0"));
    var first = events.id(events.latest());
    for (int i = 1; i <= 2000; i++) {
      events.publish(ServerEventBus.Type.TASK, Map.of("id", Integer.toString(i)));
    }

    try (var watcher = new EventSubscriber("Last-Event-ID: " + first + "\r\n")) {
      assertThat(watcher.next("event: ")).isEqualTo("reset");
      assertThat(watcher.next("event: ")).isEqualTo("task");
      assertThat(watcher.next("data: ")).isEqualTo("{\"id\":\"977\"}");
    }
  }

  /// Otherwise it could hold a thread and its buffers indefinitely.
  @Test
  void aStalledSubscriberIsDisconnected() throws Exception {
    server.close();
    serve(new HttpLimits(9, 9, 9, Duration.ofSeconds(2)));
    try (var watcher = new EventSubscriber()) {
      var large = Map.of("name", "x".repeat(1 << 20));
      for (int i = 0; i < 32; i++) {
        events.publish(ServerEventBus.Type.VOLUME, large);
      }
      await().until(() -> events.subscribers() == 0);
      assertThat(isCut(watcher)).isTrue();
    }
  }

  private static boolean isCut(EventSubscriber watcher) throws IOException {
    try {
      return watcher.next("never") == null;
    } catch (SocketException e) {
      return true;
    }
  }

  @Test
  void shutdownDisconnectsSubscribers() throws Exception {
    try (var watcher = new EventSubscriber()) {
      server.close();

      assertThat(watcher.next("event: ")).isNull();
    }
  }
}
