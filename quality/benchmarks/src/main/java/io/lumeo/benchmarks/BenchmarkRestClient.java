package io.lumeo.benchmarks;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;

/// A REST client that authenticates as the server's owner.
final class BenchmarkRestClient {
  private static final Pattern PORT = Pattern.compile("\"restPort\"\\s*:\\s*(\\d+)");

  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .executor(Executors.newVirtualThreadPerTaskExecutor())
          .build();

  private final URI root;
  private final String token;

  private BenchmarkRestClient(URI root, String token) {
    this.root = root;
    this.token = token;
  }

  /// Creates a client for the running server of a directory.
  static BenchmarkRestClient of(Path directory) throws IOException {
    var port = PORT.matcher(Files.readString(directory.resolve("server.json")));
    if (!port.find()) {
      throw new IOException(directory + "/server.json names no port");
    }
    return new BenchmarkRestClient(
        URI.create("http://127.0.0.1:" + port.group(1)),
        Files.readString(directory.resolve("token")).strip());
  }

  /// @throws IOException if the request does not succeed
  String get(String path) throws IOException, InterruptedException {
    return send(request(path).GET().build(), BodyHandlers.ofString());
  }

  String post(String path, String json) throws IOException, InterruptedException {
    return change("POST", path, json);
  }

  String patch(String path, String json) throws IOException, InterruptedException {
    return change("PATCH", path, json);
  }

  private String change(String method, String path, String json)
      throws IOException, InterruptedException {
    var request =
        request(path)
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(json))
            .build();
    return send(request, BodyHandlers.ofString());
  }

  /// Subscribes to server-sent events.
  InputStream events() throws IOException, InterruptedException {
    return send(request("/api/v1/events").GET().build(), BodyHandlers.ofInputStream());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(root.resolve(path)).header("Authorization", "Bearer " + token);
  }

  private static <T> T send(HttpRequest request, BodyHandler<T> body)
      throws IOException, InterruptedException {
    var answer = HTTP.send(request, body);
    if (answer.statusCode() >= 300) {
      throw new IOException(
          "%s %s was answered %d: %s"
              .formatted(
                  request.method(), request.uri().getPath(), answer.statusCode(), answer.body()));
    }
    return answer.body();
  }
}
