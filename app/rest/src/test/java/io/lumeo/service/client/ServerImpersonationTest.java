package io.lumeo.service.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.rest.RestServer;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that an impostor on the server's port cannot obtain the token.
class ServerImpersonationTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @TempDir Path directory;

  private OwnerAccessToken token;

  private interface Impostor {
    String answer(String request, Socket client) throws IOException;
  }

  @BeforeEach
  void makeAToken() throws IOException {
    token = OwnerAccessToken.readOrCreate(directory);
  }

  @Test
  void withholdsTheTokenWithoutAChallengeResponse() throws Exception {
    assertGetsNothing((_, _) -> "HTTP/1.1 200 OK\r\n\r\n");
  }

  @Test
  void rejectsAReplayedResponse() throws Exception {
    assertGetsNothing((_, client) ->
        "HTTP/1.1 200 OK\r\n%s: %s\r\n\r\n"
            .formatted(
                OwnerAccessToken.PROOF,
                token.proof(
                    "earlier", client.getRemoteSocketAddress(), client.getLocalSocketAddress())));
  }

  @Test
  void rejectsARelayedResponse() throws Exception {
    try (var server = start(token)) {
      assertThat(ask(server.address().getPort()).status()).isEqualTo(200);

      assertGetsNothing((request, _) -> {
        try (var relay = new Socket(LOOPBACK, server.address().getPort())) {
          relay.getOutputStream().write(request.getBytes(US_ASCII));
          var answer = head(relay);
          assertThat(answer).containsIgnoringCase(OwnerAccessToken.PROOF);
          return answer;
        }
      });
    }
  }

  @Test
  void theServerOfAnotherDirectoryIsNotShownTheToken(@TempDir Path other) throws Exception {
    try (var server = start(OwnerAccessToken.readOrCreate(other))) {
      assertRefused(server.address().getPort());
    }
  }

  private static RestServer start(OwnerAccessToken known) throws IOException {
    return RestServer.builder(new InetSocketAddress(LOOPBACK, 0), known, "test", "0.0").start();
  }

  private void assertGetsNothing(Impostor impostor) throws Exception {
    try (var listening = new ServerSocket(0, 1, LOOPBACK)) {
      var heard =
          new FutureTask<>(() -> {
            try (var client = listening.accept()) {
              var request = head(client);
              client.getOutputStream().write(impostor.answer(request, client).getBytes(US_ASCII));
              client.shutdownOutput();
              return request + new String(client.getInputStream().readAllBytes(), US_ASCII);
            }
          });
      Thread.ofPlatform().start(heard);

      assertRefused(listening.getLocalPort());
      assertThat(heard.get()).doesNotContain(Files.readString(directory.resolve("token")).strip());
    }
  }

  private void assertRefused(int port) {
    assertThatThrownBy(() -> ask(port))
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageContaining("failed authentication");
  }

  private PoolServerTransport.Response ask(int port) throws IOException {
    return new PoolServerTransport(new InetSocketAddress(LOOPBACK, port), token)
        .send("GET", "/api/v1/stats/slow-requests", null, ReadTimeout.of(Duration.ofMinutes(2)));
  }

  private static String head(Socket from) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int octet = from.getInputStream().read();
      if (octet < 0) {
        throw new EOFException(head.toString());
      }
      head.append((char) octet);
    }
    return head.toString();
  }
}
