package io.lumeo.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.lumeo.cluster.network.NodeHttpConnection;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.HttpLimits;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class NodeApiServerTest {
  private static final PeerIdentity NODE = new PeerIdentity(PeerIdentity.Role.MASTER, "m");
  private static final PeerIdentity ADMIN = new PeerIdentity(PeerIdentity.Role.ADMIN, "alice");
  private static final PeerIdentity TRUSTED =
      new PeerIdentity(PeerIdentity.Role.ANONYMOUS, "10.0.0.1");
  private static final PeerIdentity UNAUTHENTICATED =
      new PeerIdentity(PeerIdentity.Role.ANONYMOUS, "10.0.0.2");

  private record Echo(String fileName, Map<String, String> userData) {}

  private static final List<ApiRoute> ROUTES =
      List.of(
          SnakeCaseJson.route(
                  "PUT",
                  "/files/{name}",
                  "Echoes.",
                  Echo.class,
                  request ->
                      new Echo(
                          request.pathParam("name"),
                          Map.of(
                              "theBody",
                              new String(request.body().stream().readAllBytes(), UTF_8))))
              .withQuery("mode", "Unused."),
          ApiRoute.of(
                  "GET",
                  "/bytes/{count}",
                  "Fails after so many.",
                  request ->
                      ApiResponse.streaming(
                          "text/plain",
                          out -> {
                            for (long i = 0; i < Long.parseLong(request.pathParam("count")); i++) {
                              out.write(new byte[1024]);
                            }
                            throw new ClusterException(
                                ClusterException.Code.NOT_FOUND, "it is gone");
                          }))
              .produces(HttpBodyType.other("text/plain")),
          ApiRoute.of(
                  "GET",
                  "/bytes/open",
                  "For all.",
                  _ -> ApiResponse.streaming("text/plain", out -> out.write('x')))
              .produces(HttpBodyType.other("text/plain"))
              .permitAll());

  private final List<RequestLog.Entry> logged = new ArrayList<>();
  private final NodeApiServer server =
      new NodeApiServer(NODE, ROUTES, List.of(TRUSTED.id()), logged::add);

  @Test
  void onlyAdministratorsAndTrustedAddressesAreAuthorized() throws IOException {
    var put = "PUT /files/a HTTP/1.1\r\nHost: %s\r\n%s\r\n";
    assertThat(ask(ADMIN, put.formatted("lumeo", ""))).startsWith("HTTP/1.1 200");
    assertThat(ask(TRUSTED, put.formatted("localhost:9000", ""))).startsWith("HTTP/1.1 200");
    assertThat(ask(UNAUTHENTICATED, "GET /bytes/open HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 200")
        .endsWith("\r\n\r\nx");

    assertThat(
            List.of(
                ask(UNAUTHENTICATED, put.formatted("localhost", "")),
                ask(
                    new PeerIdentity(PeerIdentity.Role.GATEWAY, TRUSTED.id()),
                    put.formatted("localhost", "")),
                ask(TRUSTED, put.formatted("rebound.example", "")),
                ask(TRUSTED, put.formatted("localhost", "Origin: http://page.example\r\n")),
                ask(ADMIN, put.formatted("lumeo", "Origin: null\r\n")),
                ask(ADMIN, put.formatted("lumeo", "Sec-Fetch-Site: cross-site\r\n")),
                ask(UNAUTHENTICATED, "GET /debug/pprof/heap HTTP/1.1\r\n\r\n"),
                ask(UNAUTHENTICATED, "GET /api/v1/stats/slow-requests HTTP/1.1\r\n\r\n")))
        .allMatch(reply -> reply.startsWith("HTTP/1.1 403"));
  }

  @Test
  void trustInLocalhostCoversIpv4AndIpv6AndNothingElse() throws IOException {
    var put = "PUT /files/a HTTP/1.1\r\nHost: %s\r\n\r\n";
    var v4 = new PeerIdentity(PeerIdentity.Role.ANONYMOUS, "127.0.0.1");
    var v6 =
        new PeerIdentity(
            PeerIdentity.Role.ANONYMOUS, InetAddress.ofLiteral("::1").getHostAddress());
    var other = new PeerIdentity(PeerIdentity.Role.ANONYMOUS, "127.0.0.2");

    for (var caller : List.of(v4, v6)) {
      assertThat(ask(caller, put.formatted("localhost"))).startsWith("HTTP/1.1 403");
      try (var local = new NodeApiServer(NODE, ROUTES, List.of(v4.id()), logged::add)) {
        assertThat(ask(local, caller, put.formatted("localhost"))).startsWith("HTTP/1.1 200");
        assertThat(ask(local, caller, put.formatted("rebound.example"))).startsWith("HTTP/1.1 403");
        assertThat(ask(local, other, put.formatted("localhost"))).startsWith("HTTP/1.1 403");
      }
    }
  }

  @Test
  void changesAreLoggedWithTheCallerAndReadsAreNot() throws IOException {
    var put = "PUT /files/a?mode=1 HTTP/1.1\r\nHost: localhost\r\n\r\n";
    for (var caller : List.of(ADMIN, TRUSTED, UNAUTHENTICATED)) {
      ask(caller, put);
      ask(caller, "GET /bytes/open HTTP/1.1\r\n\r\n");
    }

    assertThat(logged)
        .map(it -> "%s %s %s %s".formatted(it.who(), it.action(), it.target(), it.result()))
        .containsExactly(
            "admin alice PUT /files/a 200",
            "address 10.0.0.1 PUT /files/a 200",
            "null PUT /files/a 403");
    assertThat(logged.getFirst().details().get("query")).isEqualTo(Map.of("mode", "1"));
    assertThat(logged.getLast().details().get("from")).isEqualTo("address 10.0.0.2");
  }

  @Test
  void bodyIsReadCompletelyAndOnlyOnDemand() throws IOException {
    var echo = "{\"file_name\":\"a+b/中/\",\"user_data\":{\"theBody\":\"hello\"}}\n";
    var put = "PUT /files/a+b%2F%E4%B8%AD%2F?mode=1 HTTP/1.1\r\n";
    var waiting = put + "Expect: 100-continue\r\nContent-Length: 5\r\n\r\nhello, and more";

    assertThat(ask(ADMIN, waiting))
        .startsWith("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200")
        .endsWith(echo);
    assertThat(ask(UNAUTHENTICATED, waiting)).startsWith("HTTP/1.1 403");
    assertThat(
            ask(ADMIN, put + "Transfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n"))
        .endsWith(echo);
  }

  @Test
  void malformedOrTruncatedRequestsAreRejected() throws IOException {
    var put = "PUT /files/a HTTP/1.1\r\n";
    for (var request :
        List.of(
            "hello\r\n\r\n",
            "PUT /files/%ff HTTP/1.1\r\n\r\n",
            "PUT /files/a?mood=1 HTTP/1.1\r\n\r\n",
            "PUT /files/a?mode=1&mode=2 HTTP/1.1\r\n\r\n",
            "GET /debug/pprof/profile?seconds=301 HTTP/1.1\r\n\r\n",
            put + "a: b\r\n".repeat(10_000) + "\r\n",
            put + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab",
            put + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
            put + "Content-Length: 5\r\n\r\nhell",
            put + "Transfer-Encoding: chunked\r\n\r\n2\r\nhello\r\n0\r\n\r\n",
            put + "Transfer-Encoding: chunked\r\n\r\n-2\r\n")) {
      assertThat(ask(ADMIN, request)).as(request).startsWith("HTTP/1.1 400");
    }
    assertThat(ask(ADMIN, "GET /files/a HTTP/1.1\r\n\r\n")).contains(" 405 ", "Allow: PUT");
    assertThat(ask(ADMIN, "GET /file HTTP/1.1\r\n\r\n"))
        .contains(" 404 ", ErrorResponse.MEDIA_TYPE);
  }

  @Test
  void failedDownloadNeverAppearsComplete() throws IOException {
    assertThat(ask(ADMIN, "GET /bytes/0 HTTP/1.1\r\n\r\n")).contains(" 404 ", "it is gone");

    assertThat(ask(ADMIN, "GET /bytes/64 HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 200")
        .doesNotEndWith("0\r\n\r\n");
  }

  @Test
  void aClientThatReadsNothingLosesItsConnection() throws IOException {
    var impatient =
        new NodeApiServer(
            NODE, ROUTES, List.of(), _ -> {}, new HttpLimits(9, 9, 9, Duration.ofMillis(100)));
    var request = new ByteArrayInputStream("GET /bytes/999999999 HTTP/1.1\r\n\r\n".getBytes(UTF_8));
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var _ = new Socket(listener.getInetAddress(), listener.getLocalPort());
        var socket = listener.accept()) {
      var connection = new NodeHttpConnection(ADMIN, socket, request, socket.getOutputStream());

      impatient.serve(connection);
      assertThat(socket.isClosed()).isTrue();
    }
  }

  /// Each request is made while those before it are still being answered.
  @Test
  void anonymousRequestsAreLimitedWithoutBlockingAdministrators() throws IOException {
    var get = "GET /busy HTTP/1.1\r\n\r\n";
    var busy = new AtomicReference<>(server);
    var underWay = new AtomicInteger();
    var beyond = new ArrayList<String>();
    ApiRoute.RouteHandler nested =
        request -> {
          if (request.caller().via() == CallerIdentity.AuthMethod.ANONYMOUS) {
            if (underWay.incrementAndGet() < NodeApiServer.MAX_ANONYMOUS_REQUESTS) {
              ask(busy.get(), UNAUTHENTICATED, get);
            } else if (beyond.isEmpty()) {
              beyond.add(ask(busy.get(), TRUSTED, get));
              beyond.add(ask(busy.get(), ADMIN, get));
            }
          }
          return ApiResponse.of(200, "text/plain", "".getBytes(StandardCharsets.UTF_8));
        };
    var route =
        ApiRoute.of("GET", "/busy", "Asks again.", nested)
            .produces(HttpBodyType.other("text/plain"))
            .permitAll();
    busy.set(new NodeApiServer(NODE, List.of(route), List.of(), _ -> {}));

    ask(busy.get(), UNAUTHENTICATED, get);

    assertThat(beyond.getFirst()).startsWith("HTTP/1.1 503");
    assertThat(beyond.getLast()).startsWith("HTTP/1.1 200");
    assertThat(ask(busy.get(), UNAUTHENTICATED, get)).startsWith("HTTP/1.1 200");
  }

  @Test
  void http10AndUnencodedUtf8AreAccepted() throws IOException {
    assertThat(ask(ADMIN, "PUT /files/中?mode={文} HTTP/1.0\r\n\r\n"))
        .contains(" 200 ", "\"中\"", "Content-Length: ", "Connection: close");
    assertThat(logged.getFirst().details().get("query")).isEqualTo(Map.of("mode", "{文}"));
  }

  @Test
  void aClientThatNeverFinishesItsHeadLosesItsConnection() throws IOException {
    var limits = new HttpLimits(9, 9, 9, Duration.ofMillis(100));
    try (var impatient = new NodeApiServer(NODE, ROUTES, List.of(), _ -> {}, limits);
        var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client = new Socket(listener.getInetAddress(), listener.getLocalPort());
        var socket = listener.accept()) {
      client.getOutputStream().write("GET /bytes/open HTTP/1.1\r\nHo".getBytes(UTF_8));
      impatient.serve(
          new NodeHttpConnection(
              UNAUTHENTICATED, socket, socket.getInputStream(), OutputStream.nullOutputStream()));
      assertThat(socket.isClosed()).isTrue();
    }
  }

  @Test
  void theDescriptionHasTheFieldNamesOfTheResponses() throws IOException {
    assertThat(ask(UNAUTHENTICATED, "GET /api/v1/openapi.json HTTP/1.1\r\n\r\n"))
        .contains("\"file_name\"", "\"ErrorResponse\"", "mutualTLS");
  }

  @Test
  void aRouteCannotHideAnother() {
    var twice = List.of(ROUTES.getFirst(), ROUTES.getFirst());

    assertThatIllegalArgumentException()
        .isThrownBy(() -> new NodeApiServer(NODE, twice, List.of(), _ -> {}));
  }

  private String ask(PeerIdentity caller, String request) throws IOException {
    return ask(server, caller, request);
  }

  private String ask(NodeApiServer asked, PeerIdentity caller, String request) throws IOException {
    var sent = new ByteArrayOutputStream();
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var _ = new Socket(listener.getInetAddress(), listener.getLocalPort());
        var socket = listener.accept()) {
      asked.serve(
          new NodeHttpConnection(
              caller, socket, new ByteArrayInputStream(request.getBytes(UTF_8)), sent));
    }
    return sent.toString(UTF_8);
  }
}
