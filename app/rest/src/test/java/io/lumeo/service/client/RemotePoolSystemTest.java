package io.lumeo.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.http.ErrorResponse;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.TestTimeouts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the client against an unresponsive, slow, stopped or misbehaving server.
class RemotePoolSystemTest {
  private static final Duration STEP = Duration.ofMillis(20);
  private static final Duration LIMIT = Duration.ofMillis(200);

  private static final String PROGRESS_FOLLOWS =
      "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\n";

  private static final String HEALTH =
      answer("{\"status\":\"ok\",\"version\":\"0.3.0\",\"instance\":\"6f1c\",\"mode\":\"write\"}");

  private static final Plan PLAN =
      new Plan(
          "p", "pool", new Change.Trim("v"), "pool", 1, List.of(), List.of(), List.of(), List.of());

  @TempDir Path directory;

  private final CountDownLatch manyProbes =
      new CountDownLatch(Math.toIntExact(3 * LIMIT.dividedBy(STEP)));
  private final CountDownLatch end = new CountDownLatch(1);
  private ServerSocket listening;

  /// Maps a request line to a response; empty for no response.
  private interface Script {
    Optional<String> answer(String request) throws IOException;
  }

  @BeforeEach
  void listen() throws IOException {
    listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void stop() throws IOException {
    end.countDown();
    listening.close();
  }

  /// Returns a client connected to a scripted server.
  private RemotePoolStorageSystem client(Script script) throws IOException {
    return client(script, Duration.ofMinutes(1));
  }

  private RemotePoolStorageSystem client(Script script, Duration limit) throws IOException {
    return client(script, limit, TestTimeouts.HANG);
  }

  private RemotePoolStorageSystem client(Script script, Duration limit, Duration healthLimit)
      throws IOException {
    Thread.ofVirtual().start(() -> serve(script));
    var server =
        new RunningServerInfo(
            "6f1c",
            ProcessHandle.current().pid(),
            "127.0.0.1",
            listening.getLocalPort(),
            null,
            null,
            null,
            "0.3.0",
            Instant.EPOCH,
            NetworkNamespace.CURRENT);
    var local =
        new PoolStorageSystem(
            "pool",
            DirectoryPoolStorageSystem.files(directory),
            directory,
            InstantSource.system(),
            new Random(1));
    var client =
        new PoolServerClient(
            server, OwnerAccessToken.readOrCreate(directory), STEP, limit, healthLimit);
    return new RemotePoolStorageSystem(
        "pool", client, pool -> local.inspectionsThrough(pool, client::open));
  }

  private void serve(Script script) {
    try {
      while (true) {
        var asked = listening.accept();
        Thread.ofVirtual().start(() -> serve(asked, script));
      }
    } catch (SocketException e) {
      assertThat(listening.isClosed()).as("%s", e).isTrue();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void serve(Socket asked, Script script) {
    try (asked) {
      var answer = script.answer(request(asked));
      if (answer.isEmpty()) {
        end.await();
        return;
      }
      asked.getOutputStream().write(answer.get().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /// Reads a request, first responding to the authentication challenge if there is one.
  private String request(Socket asked) throws IOException {
    var in =
        new BufferedReader(
            new InputStreamReader(asked.getInputStream(), StandardCharsets.US_ASCII));
    var head = in.lines().takeWhile(line -> !line.isEmpty()).toList();
    if (head.getLast().startsWith(OwnerAccessToken.CHALLENGE)) {
      var challenge = head.getLast().replace(OwnerAccessToken.CHALLENGE + ": ", "");
      var proof =
          OwnerAccessToken.read(directory)
              .proof(challenge, asked.getRemoteSocketAddress(), asked.getLocalSocketAddress());
      asked
          .getOutputStream()
          .write(
              "HTTP/1.1 200 OK\r\n%s: %s\r\n\r\n"
                  .formatted(OwnerAccessToken.PROOF, proof)
                  .getBytes(StandardCharsets.US_ASCII));
      return request(asked);
    }
    var first = head.getFirst();
    return first.substring(0, first.indexOf(" HTTP/"));
  }

  private static String answer(String body) {
    return "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s".formatted(body.length(), body);
  }

  private Script alive(Script rest) {
    return request -> {
      if (request.equals("GET /health")) {
        manyProbes.countDown();
        return Optional.of(HEALTH);
      }
      return rest.answer(request);
    };
  }

  @Test
  void aFailedLivenessCheckEndsTheWait() throws Exception {
    var client = client(_ -> Optional.empty(), TestTimeouts.HANG, LIMIT);

    assertThatThrownBy(client::inventory)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageMatching(
            "the server is not responding \\(no response for \\d+ s, and the liveness"
                + " check failed: no response for \\d+ s\\); check whether it is still running");
  }

  @Test
  void queriesTimeOut() throws Exception {
    var client = client(alive(_ -> Optional.empty()), LIMIT);

    assertThatThrownBy(client::inventory)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageMatching(
            "the server is not responding \\(no response for \\d+ s\\); check whether it"
                + " is still running");
  }

  /// Responds well after the query timeout.
  private Optional<String> afterLongWork(String answer) throws IOException {
    try {
      manyProbes.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    return Optional.of(answer);
  }

  @Test
  void operationsOnALiveServerHaveNoTimeout() throws Exception {
    var client =
        client(
            alive(_ -> afterLongWork(answer(Json.writeString(PlanOutcome.alreadyFinished("p"))))),
            LIMIT);

    assertThat(client.apply(PLAN, ProgressMonitor.none()))
        .isEqualTo(PlanOutcome.alreadyFinished("p"));
  }

  @Test
  void waitsForAChangeWithoutProgress() throws Exception {
    var problem = ErrorResponse.of(ProblemCode.ALREADY_EXISTS, "volume 'v' already exists");
    var client =
        client(
            alive(_ ->
                afterLongWork(answer(Json.writeString(problem)).replace("200 OK", "409 Conflict"))),
            LIMIT);

    assertThatThrownBy(() -> client.apply(PLAN, ProgressMonitor.none()))
        .isInstanceOf(StorageException.AlreadyExists.class)
        .hasMessage("volume 'v' already exists");
  }

  @Test
  void theOutcomeIsUnknownAfterADisconnect() throws Exception {
    var client = client(alive(_ -> Optional.of("")));

    assertThatThrownBy(() -> client.apply(PLAN, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessage(
            "the server is not responding (the server closed the connection without a"
                + " response); check whether it is still running, and whether the change was"
                + " applied before you retry");
  }

  @Test
  void aProgressListenerCanCancel() throws Exception {
    var client =
        client(alive(_ -> Optional.of(PROGRESS_FOLLOWS + "15\r\n{\"done\":1,\"total\":2}\n\r\n")));

    assertThatThrownBy(() -> client.apply(PLAN, new CancelingProgressRecorder(1)))
        .isExactlyInstanceOf(StorageException.Cancelled.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "[",
        "[]",
        "7",
        "{}",
        "[{}]",
        "[{\"name\":1}]",
        "[[[[[[[[[[[[[[[[[[[[[[[[]",
        "<html>busy</html>",
        "{\"result\":"
      })
  void reportsAnInvalidResponse(String body) throws Exception {
    var client = client(alive(_ -> Optional.of(answer(body))));

    assertInvalidResponse(client::inventory);
    assertInvalidResponse(() -> client.apply(PLAN, ProgressMonitor.none()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "{}", "[]", "<html>busy</html>"})
  void reportsAnInvalidErrorBody(String body) throws Exception {
    var client = client(alive(_ -> Optional.of(answer(body).replace("200 OK", "500 Oh"))));

    assertInvalidResponse(client::inventory);
    assertInvalidResponse(() -> client.apply(PLAN, ProgressMonitor.none()));
  }

  @Test
  void reportsAnInvalidProgressLine() throws Exception {
    var client = client(alive(_ -> Optional.of(PROGRESS_FOLLOWS + "3\r\n{]\n\r\n")));

    assertInvalidResponse(() -> client.apply(PLAN, ProgressMonitor.none()));
  }

  private static void assertInvalidResponse(ThrowingCallable question) {
    assertThatThrownBy(question)
        .isInstanceOf(StorageException.Unavailable.class)
        .message()
        .startsWith("invalid response from the server (")
        .endsWith("); check that it runs the same Lumeo version")
        .doesNotContain("specify it");
  }
}
