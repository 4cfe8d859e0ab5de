package io.lumeo.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.Json;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A REST client that authenticates with the owner token from the server directory.
final class ApiClient implements AutoCloseable {
  private final HttpClient http = HttpClient.newHttpClient();
  private final String address;
  private final Path directory;

  /// @param address the base URL, such as `http://127.0.0.1:9000`
  /// @param directory the directory that contains the token
  ApiClient(String address, Path directory) {
    this.address = address;
    this.directory = directory;
  }

  HttpResponse<String> send(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    var request =
        request("/api/v1" + path)
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (!body.isEmpty()) {
      request.header("Content-Type", "application/json");
    }
    for (int i = 0; i < headers.length; i += 2) {
      request.setHeader(headers[i], headers[i + 1]);
    }
    return http.send(request.build(), BodyHandlers.ofString());
  }

  /// Returns the lines of the endless event stream, which the caller must close.
  Stream<String> events() throws IOException, InterruptedException {
    return http.send(request("/api/v1/events").build(), BodyHandlers.ofLines()).body();
  }

  /// Returns the Prometheus page.
  String metrics() throws IOException, InterruptedException {
    return http.send(request("/metrics").build(), BodyHandlers.ofString()).body();
  }

  private HttpRequest.Builder request(String path) throws IOException {
    return HttpRequest.newBuilder(URI.create(address + path))
        .header("Authorization", "Bearer " + Files.readString(directory.resolve("token")).strip());
  }

  /// Sends a request that must succeed and returns the response object.
  Map<String, Object> ask(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    return object(tree(send(method, path, body, headers)));
  }

  /// Returns the list at `path`.
  List<Map<String, Object>> list(String path) throws IOException, InterruptedException {
    return ((List<?>) tree(send("GET", path, ""))).stream().map(ApiClient::object).toList();
  }

  private static Object tree(HttpResponse<String> response) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
    return requireNonNull(Json.read(response.body().getBytes(StandardCharsets.UTF_8)));
  }

  /// Asserts that the request is rejected with the given status and message.
  void refused(int status, String expectedText, String method, String path, String body)
      throws IOException, InterruptedException {
    var response = send(method, path, body);
    assertThat(response.body()).as(path).contains(expectedText);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
  }

  @SuppressWarnings("unchecked") // a wrong cast fails the test
  static Map<String, Object> object(Object tree) {
    return (Map<String, Object>) tree;
  }

  /// Encodes a name as a path segment.
  static String part(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  @Override
  public void close() {
    http.close();
  }
}
