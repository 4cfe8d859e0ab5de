package io.lumeo.compatibility;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Predicate;

/// A third-party HTTP service that runs locally for the duration of a test.
public record ExternalHttpService(ExternalTool.Background program, URI address, HttpClient client)
    implements AutoCloseable {

  /// A port that is free now.
  public static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  /// Waits until the started program reports that it is ready.
  public static ExternalHttpService ready(ExternalTool.Background program, int port) {
    var started =
        new ExternalHttpService(
            program,
            URI.create("http://127.0.0.1:%d".formatted(port)),
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(10)).build());
    program.await(() -> started.status("/-/ready") == 200);
    return started;
  }

  private int status(String path) {
    try {
      return send(path).statusCode();
    } catch (IOException e) {
      return 0; // not listening yet
    }
  }

  /// Polls until the response matches, and returns it.
  public String await(String path, Predicate<String> wanted) {
    var last = new String[1];
    program.await(() -> {
      try {
        last[0] = send(path).body();
        return wanted.test(last[0]);
      } catch (IOException e) {
        throw new AssertionError("no answer from " + path, e);
      }
    });
    return last[0];
  }

  private HttpResponse<String> send(String path) throws IOException {
    try {
      return client.send(
          HttpRequest.newBuilder(address.resolve(path)).timeout(TestTimeouts.HANG).build(),
          HttpResponse.BodyHandlers.ofString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  public static String encoded(String query) {
    return URLEncoder.encode(query, StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    client.close();
    program.close();
  }
}
