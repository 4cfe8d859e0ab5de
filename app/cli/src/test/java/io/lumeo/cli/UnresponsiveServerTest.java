package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.BuildVersion;
import io.lumeo.service.client.NetworkNamespace;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.client.RunningServerInfo;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a server that is advertised in `server.json` but does not respond.
class UnresponsiveServerTest {
  private static final String INSTANCE = "6f1c";

  @TempDir Path directory;

  private CommandLineFixture lumeo;

  @BeforeEach
  void makeAPool() {
    lumeo = new CommandLineFixture(directory);
    assertThat(lumeo.run("pool", "create", "--data-size", "64M").exitCode()).isZero();
  }

  private void describe(int port) throws IOException {
    describe(port, BuildVersion.current());
  }

  private void describe(int port, String version) throws IOException {
    OwnerAccessToken.readOrCreate(directory);
    new RunningServerInfo(
            INSTANCE,
            ProcessHandle.current().pid(),
            "127.0.0.1",
            port,
            null,
            null,
            null,
            version,
            Instant.EPOCH,
            NetworkNamespace.CURRENT)
        .write(directory);
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  /// Closes the listener, then responds to one identity request.
  private static void tellOnce(ServerSocket listening) throws IOException {
    try (var asked = listening.accept()) {
      listening.close();
      tell(asked);
    }
  }

  private static void tell(Socket asked) throws IOException {
    readRequest(asked);
    answer(
        asked.getOutputStream(),
        "{\"status\":\"ok\",\"version\":\"0.3.0\",\"instance\":\"%s\",\"mode\":\"write\"}"
            .formatted(INSTANCE));
  }

  private interface Serving {
    void run() throws IOException;
  }

  private static CompletableFuture<Void> inBackground(Serving serving) {
    return CompletableFuture.runAsync(() -> {
      try {
        serving.run();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
  }

  private void prove(Socket asked) throws IOException {
    var challenge = readRequest(asked).getLast().replace(OwnerAccessToken.CHALLENGE + ": ", "");
    var proof =
        OwnerAccessToken.read(directory)
            .proof(challenge, asked.getRemoteSocketAddress(), asked.getLocalSocketAddress());
    asked
        .getOutputStream()
        .write(
            "HTTP/1.1 200 OK\r\n%s: %s\r\n\r\n"
                .formatted(OwnerAccessToken.PROOF, proof)
                .getBytes(StandardCharsets.US_ASCII));
  }

  private static List<String> readRequest(Socket asked) throws IOException {
    var in =
        new BufferedReader(
            new InputStreamReader(asked.getInputStream(), StandardCharsets.US_ASCII));
    return in.lines().takeWhile(line -> !line.isEmpty()).toList();
  }

  private static void answer(OutputStream out, String body) throws IOException {
    out.write(
        "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(body.length(), body)
            .getBytes(StandardCharsets.US_ASCII));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"volume list", "pool show", "volume create v 1G", "snapshot delete s --yes"})
  void oneThatIsGoneBeforeTheQuestionDoesNotAnswer(String command) throws Exception {
    var metadata = Files.readAllBytes(directory.resolve("pool.meta"));
    try (var listening = listen()) {
      describe(listening.getLocalPort());
      var responder = inBackground(() -> tellOnce(listening));

      var outcome = lumeo.run(command.split(" "));

      responder.join();
      assertThat(outcome.err())
          .startsWith("lumeo: the server is not responding (")
          .endsWith("); check whether it is still running\n")
          .hasLineCount(1);
      assertThat(outcome.out()).isEmpty();
      assertThat(outcome.exitCode()).isEqualTo(15);
    }
    assertThat(Files.readAllBytes(directory.resolve("pool.meta"))).isEqualTo(metadata);
  }

  @Test
  void serverOfAnotherVersionMustBeRestarted() throws Exception {
    try (var listening = listen()) {
      describe(listening.getLocalPort(), "0.4.0");
      var responder = inBackground(() -> tellOnce(listening));

      var outcome = lumeo.run("volume", "list");

      responder.join();
      assertThat(outcome.err())
          .contains("runs Lumeo 0.4.0", BuildVersion.current(), "restart the server")
          .hasLineCount(1);
      assertThat(outcome.exitCode()).isNotZero();
    }
  }

  /// The client sends two health requests: one for discovery and one after the server stops
  /// responding.
  @Test
  void silentServerWithoutHealthResponseIsUnresponsive() throws Exception {
    try (var listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      describe(listening.getLocalPort());
      var responder =
          inBackground(() -> {
            try (var asked = listening.accept()) {
              tell(asked);
            }
            try (var unanswered = listening.accept()) {
              try (var probe = listening.accept()) {
                readRequest(probe);
              }
              // The client aborts the connection when it gives up.
              assertThatThrownBy(unanswered.getInputStream()::readAllBytes)
                  .isInstanceOf(SocketException.class);
            }
          });

      var outcome = lumeo.run("volume", "create", "v", "1G");

      responder.join();
      assertThat(outcome.err())
          .startsWith("lumeo: the server is not responding (no response for ")
          .endsWith("); check whether it is still running\n")
          .hasLineCount(1);
      assertThat(outcome.exitCode()).isEqualTo(15);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"volume list", "volume trim v"})
  void oneThatAnswersNonsenseIsOfNoUse(String command) throws Exception {
    try (var listening = listen()) {
      describe(listening.getLocalPort());
      var served =
          inBackground(() -> {
            try (var asked = listening.accept()) {
              tell(asked);
            }
            try (var asked = listening.accept()) {
              prove(asked);
              readRequest(asked);
              answer(asked.getOutputStream(), "<html>");
            }
          });

      var outcome = lumeo.run(command.split(" "));

      served.join();
      assertThat(outcome.err())
          .startsWith("lumeo: invalid response from the server (the body is not JSON: ")
          .endsWith("); check that it runs the same Lumeo version\n")
          .hasLineCount(1);
      assertThat(outcome.exitCode()).isEqualTo(15);
    }
  }

  /// No server authenticates as the writer of the file, so the pool is opened directly. The pool
  /// lock prevents concurrent access.
  @Test
  void unidentifiedServerIsTreatedAsAbsent() throws Exception {
    try (var listening = listen()) {
      describe(listening.getLocalPort());
    }

    assertThat(lumeo.run("volume", "create", "v", "1G").exitCode()).isZero();
  }
}
