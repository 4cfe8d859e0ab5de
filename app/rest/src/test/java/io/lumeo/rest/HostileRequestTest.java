package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpRequestBody;
import io.lumeo.testing.TestTimeouts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests malformed and malicious raw requests.
class HostileRequestTest {
  @TempDir Path directory;

  private RestApiFixture api;

  @BeforeEach
  void serve() throws Exception {
    api = new RestApiFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    api.close();
  }

  /// Sends a request in which each character of the body is a byte.
  private String send(String line, String headers, String body) throws IOException {
    return exchange(
        "%s HTTP/1.1\r\nConnection: close\r\nAuthorization: %s\r\nContent-Length: %d\r\n%s\r\n%s"
            .formatted(line, api.token.authorization(), body.length(), headers, body));
  }

  /// Sends raw text and reads until the server closes the connection. A server that responds before
  /// reading everything resets the connection, which may abort the send.
  private String exchange(String sent) throws IOException {
    var answer = new ByteArrayOutputStream();
    try (var socket = connect()) {
      socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
      var in = socket.getInputStream();
      try {
        socket.getOutputStream().write(sent.getBytes(StandardCharsets.ISO_8859_1));
        socket.shutdownOutput();
        in.transferTo(answer);
      } catch (SocketException reset) {
        answer.writeBytes(in.readNBytes(in.available()));
        assertThat(answer.size()).as("bytes before %s", reset).isPositive();
      }
    }
    return answer.toString(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/../../etc/passwd",
        "/assets/../../../pool.meta",
        "/%2e%2e/%2e%2e/token",
        "/..%2f..%2ftoken",
        "/api/v1/../../token",
        "/api/v1/systems/local/volumes/..%2f..%2ftoken",
        "/api/v1/systems/local/volumes/%zz",
        "/api/v1/systems/local/volumes/%00",
        "/api/v1/systems/local/volumes/a%0d%0aSet-Cookie:%20x=y",
        "//evil.example/token",
        "/token",
        "/api/v1/systems/local/volumes;x=../../token",
        "/api/v1/systems/local/volumes/v;jsessionid=1",
        "/assets/..;/..;/token",
        "/assets/%5c..%5c..%5ctoken",
        "/assets/.%2e/token",
        "/api/v1/systems/local/volumes/%c0%ae%c0%ae%c0%aftoken",
        "/%252e%252e/token",
        "/api/v1/systems/local/volumes/\u001b[2J",
        "/api/v1/systems/local/volumes/a\0b"
      })
  void rejectsPathTraversal(String path) throws Exception {
    var answer = send("GET " + path, "Host: localhost\r\n", "");

    assertThat(answer)
        .matches("(?s)HTTP/1\\.1 (400|404|200) .*")
        .doesNotContain("root:", "\nSet-Cookie", api.token.authorization().substring(7));
  }

  @Test
  void rejectsAnOverlongPath() throws Exception {
    assertThat(
            send(
                "GET /api/v1/systems/local/volumes/" + "a/".repeat(50_000),
                "Host: localhost\r\n",
                ""))
        .matches("(?s)HTTP/1\\.1 4\\d\\d .*");
  }

  /// Bodies that a lenient parser would accept; each character is a byte.
  static List<String> bodies() {
    var volume = "{\"name\":\"v\",\"sizeBytes\":1048576}";
    return List.of(
        "",
        " ",
        "v",
        "{",
        "{\"name\":\"v\",\"sizeBytes\":1048576",
        volume + volume,
        volume + ",",
        volume + "\0",
        "/* */" + volume,
        "{'name':'v','sizeBytes':1048576}",
        "{name:\"v\",\"sizeBytes\":1048576}",
        "{\"name\":\"v\",\"sizeBytes\":1048576,}",
        "{\"name\":\"v\",\"name\":\"w\",\"sizeBytes\":1048576}",
        "{\"name\":\"v\",\"na\\u006de\":\"w\",\"sizeBytes\":1048576}",
        "{\"name\":\"v\",\"sizeBytes\":01048576}",
        "{\"name\":\"v\",\"sizeBytes\":+1048576}",
        "{\"name\":\"v\",\"sizeBytes\":0x100000}",
        "{\"name\":\"v\",\"sizeBytes\":NaN}",
        "{\"name\":\"v\",\"sizeBytes\":1048576.0}",
        "{\"name\":\"v\",\"sizeBytes\":1e999999999}",
        "{\"name\":\"v\",\"sizeBytes\":" + "9".repeat(100_000) + "}",
        "{\"name\":\"v\",\"sizeBytes\":1048576,\"__proto__\":{}}",
        "{\"name\":\"\\ud800\",\"sizeBytes\":1048576}",
        "{\"name\":\"\\x41\",\"sizeBytes\":1048576}",
        "{\"name\":\"v\n\",\"sizeBytes\":1048576}",
        "{\"name\":\"\u00c0\u00af\",\"sizeBytes\":1048576}", // an overlong encoding of a slash
        "{\"name\":\"\u00e4\",\"sizeBytes\":1048576}", // Latin-1
        "{\"name\":\"\u00ed\u00a0\u0080\",\"sizeBytes\":1048576}", // half a character
        new String(volume.getBytes(StandardCharsets.UTF_16), StandardCharsets.ISO_8859_1),
        new String(volume.getBytes(StandardCharsets.UTF_16LE), StandardCharsets.ISO_8859_1),
        new String(volume.getBytes(Charset.forName("UTF-32")), StandardCharsets.ISO_8859_1),
        "[".repeat(100_000),
        "{\"a\":".repeat(30_000));
  }

  @ParameterizedTest
  @MethodSource("bodies")
  void acceptsOnlyUtf8Json(String body) throws Exception {
    var answer =
        send(
            "POST /api/v1/systems/local/volumes",
            "Host: localhost\r\nContent-Type: application/json\r\n",
            body);

    assertThat(answer)
        .startsWith("HTTP/1.1 400 ")
        .contains("application/problem+json")
        .doesNotContain("Exception", "StackOverflow", "jackson");
    assertThat(api.volumes.list()).isEmpty();
  }

  /// Request smuggling: two parsers would disagree on where the body ends.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 0\r\nContent-Length: 5",
        "Content-Length: 5\r\nContent-Length: 0",
        "Content-Length: 0, 5",
        "Content-Length: +5",
        "Content-Length: -5",
        "Content-Length: 0x5",
        "Content-Length: 99999999999999999999",
        "Content-Length: 5\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: chunked\r\nContent-Length: 5",
        "Transfer-Encoding: chunked, identity",
        "Transfer-Encoding: xchunked",
        "Transfer-Encoding : chunked",
        "Content-Length : 5",
        "X: a\nContent-Length: 5",
        "X: a\r\n Content-Length: 5",
        "X: a\0b",
        "Host: evil.example"
      })
  void aRequestThatCanBeReadInTwoWaysIsRefused(String headers) throws Exception {
    var answer =
        exchange(
            String.join(
                "\r\n",
                "POST /api/v1/links HTTP/1.1",
                "Host: localhost",
                "Authorization: " + api.token.authorization(),
                headers,
                "",
                "0",
                "",
                "GET /health/live HTTP/1.1",
                "Host: localhost",
                "Connection: close",
                "",
                ""));

    assertThat(answer).startsWith("HTTP/1.1 400 ").doesNotContain("{\"status\":\"ok\"}");
    assertThat(api.auditEvents).isEmpty();
  }

  /// A declared length is rejected up front; an undeclared one is cut off.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 999999999999\r\n\r\n",
        "Transfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n",
        "Transfer-Encoding: chunked\r\n\r\n-1\r\n",
        "Transfer-Encoding: chunked\r\n\r\n7fffffff\r\n{more}"
      })
  void rejectsAnOversizedBody(String headersAndBody) throws Exception {
    var answer =
        exchange(
            "POST /api/v1/systems/local/volumes HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\nContent-Type: application/json\r\n%s"
                .formatted(
                    api.token.authorization(),
                    headersAndBody.replace("{more}", "x".repeat(HttpRequestBody.MAX_BYTES + 1))));

    assertThat(answer).matches("(?s)HTTP/1\\.1 4(00|13) .*").doesNotContain("Exception");
  }

  /// Request bodies use memory, and this route needs no authentication.
  @Test
  void unauthenticatedBodiesAreLimited() throws Exception {
    var longest = " ".repeat(HttpRequestBody.MAX_UNAUTHENTICATED_BYTES);
    var headers = "Host: localhost\r\nContent-Type: application/json\r\n";

    assertThat(send("POST /api/v1/session", headers, longest)).startsWith("HTTP/1.1 400 ");
    assertThat(send("POST /api/v1/session", headers, longest + " ")).startsWith("HTTP/1.1 413 ");
    assertThat(send("POST /api/v1/session", headers, " ".repeat(HttpRequestBody.MAX_BYTES)))
        .startsWith("HTTP/1.1 413 ");
  }

  /// Idle connections use the memory of the process that serves the volumes.
  @Test
  void idleConnectionsAreEvicted() throws Exception {
    api.close();
    api =
        new RestApiFixture(
            directory,
            UnaryOperator.identity(),
            http -> http.limits(new HttpLimits(2, 9, 9, Duration.ofMinutes(1))));
    var question = "GET %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\n";
    try (var known = connect();
        var silent = connect()) {
      ask(known, question.formatted("/api/v1/session", api.token.authorization()) + "\r\n");
      assertThat(known.getInputStream().read()).isEqualTo('H');

      try (var second = connect();
          var third = connect()) {
        assertThat(silent.getInputStream().read()).as("hung up").isNegative();
        for (var socket : List.of(known, second, third)) {
          ask(socket, question.formatted("/health/live", "none") + "Connection: close\r\n\r\n");
          assertThat(socket.getInputStream().readAllBytes())
              .asString()
              .contains("{\"status\":\"ok\"}");
        }
      }
    }
  }

  private static void ask(Socket socket, String text) throws IOException {
    socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
  }

  private Socket connect() throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), api.server.address().getPort());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Host: evil.example\r\n",
        "Host: localhost.evil.example\r\n",
        "Host: localhost@evil.example\r\n",
        "Host: evil.example\r\nX-Forwarded-Host: localhost\r\n",
        ""
      })
  void rejectsUnknownHostNames(String headers) throws Exception {
    assertThat(send("GET /api/v1/systems/local/volumes", headers, ""))
        .matches("(?s)HTTP/1\\.1 4(00|21) .*");
  }

  @Test
  void rejectsOversizedHeaders() throws Exception {
    var answer =
        send(
            "GET /api/v1/systems/local/volumes",
            "Host: localhost\r\nX: " + "x".repeat(20_000) + "\r\n",
            "");

    assertThat(answer)
        .matches("(?s)HTTP/1\\.1 4\\d\\d .*")
        .contains("at most 16 KiB of headers")
        .doesNotContain("Exception");
  }

  /// The text is returned verbatim and never as HTML.
  @Test
  void scriptContentStaysJson() throws Exception {
    var answer = send("GET /api/v1/%3Cscript%3Ealert(1)%3C/script%3E", "Host: localhost\r\n", "");

    assertThat(answer)
        .contains("application/problem+json")
        .containsIgnoringCase("X-Content-Type-Options: nosniff");
  }
}
