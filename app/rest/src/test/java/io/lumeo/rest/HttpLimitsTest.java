package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.UserRole;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that greedy clients cannot starve others.
class HttpLimitsTest {
  /// More than the kernel buffers for a client that does not read.
  private static final int LARGE_BYTES = 32 << 20;

  private static final Duration NEVER = Duration.ofHours(1);
  private static final HttpLimits PATIENT = new HttpLimits(99, 99, 99, NEVER);

  @TempDir Path directory;
  private final List<Socket> sockets = new ArrayList<>();
  private RestApiFixture api;

  @AfterEach
  void stop() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
    api.close();
  }

  @Test
  void clientsThatReadNothingHoldNoCopyOfTheResponse() throws Exception {
    serve(PATIENT, large().permitAll());
    long before = heapBytes();
    for (int i = 0; i < 16; i++) {
      assertThat(status(ask("GET /api/large", "none"))).isEqualTo(200);
    }
    assertThat(heapBytes() - before).isLessThan(8L * LARGE_BYTES);
  }

  @Test
  void anAddressOverItsLimitLosesItsOwnOldestConnection() throws Exception {
    serve(new HttpLimits(99, 2, 99, NEVER));
    var bystander = connect("127.0.0.2");
    var oldest = connect("127.0.0.1");
    connect("127.0.0.1");
    connect("127.0.0.1");

    assertThat(oldest.getInputStream().read()).isNegative();
    assertThat(status(ask(bystander, "GET /health/live", "none"))).isEqualTo(200);
  }

  @Test
  void anAccountOverItsLimitLosesItsOwnOldestConnection() throws Exception {
    serve(new HttpLimits(99, 99, 2, NEVER));
    var viewer = viewer();
    for (int i = 0; i < 3; i++) {
      var socket = ask("GET /api/v1/systems/local/volumes", viewer);
      assertThat(status(socket)).isEqualTo(200);
      var in = socket.getInputStream();
      for (int next = in.read(); next != ']'; next = in.read()) {
        assertThat(next).as("before the end of the body").isNotNegative();
      }
    }
    assertThat(sockets.getFirst().getInputStream().read()).isNegative();
  }

  @Test
  void anAccountLeavesOnlyAFewResponsesUnread() throws Exception {
    var impatient = ApiRoute.of("GET", "/api/soon", "", _ -> ApiResponse.noContent());
    serve(PATIENT, large(), impatient.withDeadline(Duration.ofMillis(10)));
    var viewer = viewer();
    for (int i = 0; i < AccountConcurrencyLimiter.MAX_READS; i++) {
      assertThat(status(ask("GET /api/large", viewer))).isEqualTo(200);
    }

    assertThat(status(ask("GET /api/soon", viewer))).isEqualTo(429);
    assertThat(status(ask("GET /api/large", api.token.authorization()))).isEqualTo(200);
    var waiting = ask("GET /api/large", viewer);
    sockets.getFirst().close();
    assertThat(status(waiting)).isEqualTo(200);
  }

  @Test
  void computationsHoldUpNeitherOtherAccountsNorReads() throws Exception {
    var begun = new Semaphore(0);
    var end = new Semaphore(0);
    ApiRoute.RouteHandler compute =
        _ -> {
          begun.release();
          end.acquireUninterruptibly();
          assertThat(Thread.currentThread().isVirtual()).as("cannot be preempted").isFalse();
          return ApiResponse.noContent();
        };
    serve(
        PATIENT,
        ApiRoute.of("POST", "/api/long", "", compute).readOnly().withDeadline(NEVER),
        ApiRoute.of("POST", "/api/soon", "", compute)
            .readOnly()
            .withDeadline(Duration.ofMillis(10)));
    var viewer = viewer();
    for (int i = 0; i < AccountConcurrencyLimiter.MAX_COMPUTATIONS; i++) {
      ask("POST /api/long", viewer);
    }
    ask("POST /api/long", api.token.authorization());
    var computing = List.copyOf(sockets);
    begun.acquire(computing.size());

    assertThat(status(ask("POST /api/soon", viewer))).isEqualTo(429);
    assertThat(status(ask("GET /api/v1/systems/local/volumes", viewer))).isEqualTo(200);
    end.release(computing.size());
    for (var socket : computing) {
      assertThat(status(socket)).isEqualTo(204);
    }
  }

  @Test
  void readsThatHangBlockOnlyTheirOwnRoute() throws Exception {
    var end = new Semaphore(0);
    ApiRoute.RouteHandler hang =
        _ -> {
          end.acquireUninterruptibly();
          return ApiResponse.noContent();
        };
    serve(PATIENT, ApiRoute.of("GET", "/api/hang", "", hang).withDeadline(Duration.ofMillis(20)));

    await().until(() -> api.sendAsOwner("GET", "/api/hang", "").statusCode() == 429);

    assertThat(api.sendAsOwner("GET", "/api/v1/systems/local/volumes", "").statusCode())
        .isEqualTo(200);
    end.release(AccountConcurrencyLimiter.MAX_READS);
  }

  @Test
  void aReadIsCanceledAtItsDeadline() throws Exception {
    var stopped = new CountDownLatch(1);
    ApiRoute.RouteHandler endless =
        call -> {
          while (call.reportProgress(0, 1) || !Thread.currentThread().isInterrupted()) {
            LockSupport.park();
          }
          stopped.countDown();
          return ApiResponse.noContent();
        };
    serve(
        PATIENT,
        ApiRoute.of("GET", "/api/endless", "", endless).withDeadline(Duration.ofMillis(100)));

    // On a busy machine the deadline may pass before the work has begun.
    await()
        .untilAsserted(() -> {
          var response = api.sendAsOwner("GET", "/api/endless", "");
          assertThat(response.statusCode()).isEqualTo(503);
          assertThat(response.body()).contains("deadline-exceeded", "GET /api/endless");
          assertThat(stopped.getCount()).isZero();
        });
  }

  @Test
  void aChangeContinuesAfterItsDeadline() throws Exception {
    var end = new Semaphore(0);
    ApiRoute.RouteHandler slow =
        call -> {
          end.acquireUninterruptibly();
          assertThat(call.reportProgress(0, 1)).as("goes on").isTrue();
          assertThat(Thread.currentThread().isInterrupted()).isFalse();
          assertThat(Thread.currentThread().isVirtual()).as("cannot be preempted").isFalse();
          return ApiResponse.noContent();
        };
    var route = ApiRoute.of("PUT", "/api/v1/things/{thing}", "", slow);
    serve(PATIENT, route.withDeadline(Duration.ofMillis(100)));
    Callable<Integer> first =
        () -> api.sendAsOwner("PUT", "/api/v1/things/a", "", "Idempotency-Key", "k").statusCode();

    // On a busy machine the deadline may pass before the change has begun.
    await().until(first, status -> status == 504);
    assertThat(first.call()).as("under way").isIn(409, 503);
    var second = api.sendAsOwner("PUT", "/api/v1/things/a", "");
    assertThat(second.statusCode()).isEqualTo(503);
    assertThat(second.body()).contains("deadline-exceeded", "nothing was changed");

    end.release(2);
    await().until(first, status -> status == 204);
    api.server.close();
    assertThat(api.auditEvents)
        .filteredOn(deed -> deed.outcome() == RequestAuditEvent.Outcome.DONE)
        .hasSize(1);
    assertThat(end.availablePermits()).as("left by the second").isOne();
  }

  @Test
  void aChangeThatOutlastedItsCallerEndsWhenTheServerStops() throws Exception {
    var ended = new CountDownLatch(1);
    ApiRoute.RouteHandler endless =
        call -> {
          await().until(() -> !call.reportProgress(0, 1));
          ended.countDown();
          return ApiResponse.noContent();
        };
    serve(
        PATIENT,
        ApiRoute.of("POST", "/api/v1/things", "", endless).withDeadline(Duration.ofMillis(100)));
    await().until(() -> api.sendAsOwner("POST", "/api/v1/things", "").statusCode() == 504);

    api.server.close();

    assertThat(ended.getCount()).isZero();
  }

  @Test
  void changesOfOneAccountHoldUpNoOther() throws Exception {
    var begun = new Semaphore(0);
    var end = new Semaphore(0);
    ApiRoute.RouteHandler slow =
        _ -> {
          begun.release();
          end.acquireUninterruptibly();
          return ApiResponse.noContent();
        };
    var quick =
        ApiRoute.of("POST", "/api/v1/quicks", "", _ -> ApiResponse.noContent())
            .requireRole(UserRole.VIEWER);
    serve(
        PATIENT,
        ApiRoute.of("POST", "/api/v1/slows", "", slow).requireRole(UserRole.VIEWER),
        quick.withDeadline(Duration.ofMillis(10)));
    var viewer = viewer();
    for (int i = 0; i < AccountConcurrencyLimiter.MAX_CHANGES; i++) {
      ask("POST /api/v1/slows", viewer);
    }
    begun.acquire(AccountConcurrencyLimiter.MAX_CHANGES);

    assertThat(status(ask("POST /api/v1/quicks", viewer))).isEqualTo(429);
    var volume = "{\"name\":\"v\",\"sizeBytes\":1048576}";
    assertThat(api.sendAsOwner("POST", "/api/v1/systems/local/volumes", volume).statusCode())
        .isEqualTo(200);
    end.release(AccountConcurrencyLimiter.MAX_CHANGES);
  }

  @Test
  void aSlowBodyTimesOut() throws Exception {
    serve(new HttpLimits(99, 99, 99, Duration.ofMillis(100)));
    var socket =
        ask(
            "POST /api/v1/systems/local/volumes",
            api.token.authorization() + "\r\nContent-Length: 99999");

    await()
        .untilAsserted(
            () -> assertThatIOException().isThrownBy(() -> socket.getOutputStream().write(' ')));
    assertThat(api.auditEvents).isEmpty();
  }

  @Test
  void aFileIsSentWithItsLength() throws Exception {
    var text = "0123456789".repeat(10_000);
    var file = Files.writeString(directory.resolve("report"), text);
    serve(PATIENT, ApiRoute.of("GET", "/api/file", "", _ -> ApiResponse.file("text/plain", file)));

    assertThat(api.sendAsOwner("GET", "/api/file", "").body()).isEqualTo(text);
    assertThat(api.sendAsOwner("HEAD", "/api/file", "").headers().firstValue("Content-Length"))
        .hasValue("100000");
  }

  private void serve(HttpLimits limits, ApiRoute... routes) throws IOException {
    api =
        new RestApiFixture(
            directory,
            UnaryOperator.identity(),
            http -> http.limits(limits).resources(() -> List.of(routes)));
  }

  private static ApiRoute large() {
    var shared = ApiResponse.of(200, "text/plain", new byte[LARGE_BYTES]);
    return ApiRoute.of("GET", "/api/large", "", _ -> shared);
  }

  private String viewer() throws Exception {
    var made = api.sendAsOwner("POST", "/api/v1/tokens", "{\"name\":\"eve\",\"role\":\"viewer\"}");
    return "Bearer " + RestApiFixture.json(made).get("secret");
  }

  private Socket connect(String from) throws IOException {
    var socket = new Socket();
    sockets.add(socket);
    socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
    socket.bind(new InetSocketAddress(InetAddress.ofLiteral(from), 0));
    socket.connect(api.server.address());
    return socket;
  }

  private Socket ask(String line, String authorization) throws IOException {
    return ask(connect("127.0.0.1"), line, authorization);
  }

  private static Socket ask(Socket socket, String line, String authorization) throws IOException {
    var request =
        "%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\n\r\n"
            .formatted(line, authorization);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private static int status(Socket socket) throws IOException {
    socket.getInputStream().skipNBytes("HTTP/1.1 ".length());
    return Integer.parseInt(
        new String(socket.getInputStream().readNBytes(3), StandardCharsets.US_ASCII));
  }

  private static long heapBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
