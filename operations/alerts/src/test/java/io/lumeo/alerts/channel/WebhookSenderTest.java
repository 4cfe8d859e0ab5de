package io.lumeo.alerts.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.RecordingHttpServer;
import io.lumeo.common.ProxyVariables;
import io.lumeo.testing.TestCertificate;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebhookSenderTest {
  private static final byte[] BODY = "{}".getBytes(StandardCharsets.UTF_8);
  private static final Duration SOON = Duration.ofSeconds(20);

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, false",
    "10.1.2.3, false",
    "172.16.0.1, false",
    "192.168.1.1, false",
    "169.254.169.254, false",
    "100.64.0.1, false",
    "0.0.0.0, false",
    "192.0.0.8, false",
    "192.0.2.1, false",
    "192.88.99.1, false",
    "198.18.0.1, false",
    "198.51.100.1, false",
    "203.0.113.7, false",
    "224.0.0.1, false",
    "255.255.255.255, false",
    "8.8.8.8, true",
    "100.63.0.1, true",
    "198.20.0.1, true",
    "::1, false",
    "::, false",
    "::ffff:127.0.0.1, false",
    "fe80::1, false",
    "fd00::1, false",
    "ff02::1, false",
    "64:ff9b::7f00:1, false",
    "64:ff9b::808:808, true",
    "64:ff9b:1:7f00:0:100:808:808, false",
    "2002:7f00:1::, false",
    "2002:808:808::, true",
    "2001:db8::1, false",
    "2001::1, false",
    "2606:4700::1111, true"
  })
  void onlyThePublicInternetIsPublic(String address, boolean allowed) throws IOException {
    assertThat(SsrfAddressFilter.PUBLIC_ONLY.allows(InetAddress.getByName(address)))
        .isEqualTo(allowed);
  }

  @Test
  void anywhereIsNotEverywhere() throws IOException {
    assertThat(SsrfAddressFilter.ANY.allows(InetAddress.getLoopbackAddress())).isTrue();
    assertThat(SsrfAddressFilter.ANY.allows(InetAddress.getByName("0.0.0.0"))).isFalse();
    assertThat(SsrfAddressFilter.ANY.allows(InetAddress.getByName("224.0.0.1"))).isFalse();
  }

  @Test
  void aPrivateAddressIsRefusedBeforeAnythingIsSent() throws IOException {
    try (var receiver = RecordingHttpServer.open()) {
      var sender = WebhookSender.withTimeout(SOON, SsrfAddressFilter.PUBLIC_ONLY);
      assertThatThrownBy(() -> sender.post(receiver.at("/x"), Map.of(), BODY))
          .isInstanceOf(NotificationDeliveryException.class)
          .hasMessageContaining(
              "resolves to the private or local address 127.0.0.1; if this is intended,"
                  + " allow private");
      assertThat(receiver.requests).isEmpty();
    }
  }

  /// Each of these is a spelling of the local host.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "LOCALHOST",
        "127.1",
        "127.0.1",
        "127.0.0.1.",
        "2130706433",
        "0x7f000001",
        "0x7f.0.0.1",
        "0177.0.0.1",
        "017700000001",
        "[::1]",
        "[::ffff:127.0.0.1]",
        "[::ffff:7f00:1]",
        "[0:0:0:0:0:ffff:127.0.0.1]",
        "8.8.8.8@127.0.0.1",
        "127.0.0.1%2f@8.8.8.8"
      })
  void noSpellingLeadsToThisMachine(String host) throws IOException {
    try (var receiver = RecordingHttpServer.open()) {
      var sender = WebhookSender.withTimeout(SOON, SsrfAddressFilter.PUBLIC_ONLY);
      var address = URI.create("http://%s:%d/x".formatted(host, receiver.port()));
      assertThatThrownBy(() -> sender.post(address, Map.of(), BODY))
          .isInstanceOf(NotificationDeliveryException.class);
      assertThat(receiver.requests).isEmpty();
    }
  }

  /// The name is resolved only once, so it cannot be rebound to a private address.
  @Test
  void theAddressThatWasCheckedIsTheOneThatIsConnectedTo() throws Exception {
    try (var receiver = RecordingHttpServer.open()) {
      var asked = new AtomicInteger();
      var sender =
          new WebhookSender(
              SsrfAddressFilter.ANY,
              SOON,
              null,
              host -> {
                assertThat(host).isEqualTo("rebinding.example");
                return new InetAddress[] {
                  InetAddress.getByName(asked.getAndIncrement() == 0 ? "127.0.0.1" : "127.0.0.9")
                };
              });
      sender.post(
          URI.create("http://rebinding.example:%d/a%%20b?c=ü".formatted(receiver.port())),
          Map.of(),
          BODY);
      assertThat(asked).hasValue(1);
      assertThat(receiver.only().header("Host")).isEqualTo("rebinding.example:" + receiver.port());
      assertThat(receiver.only().path()).isEqualTo("/a%20b?c=%C3%BC");
    }
  }

  @Test
  void aProxyGetsTheRequestsForPublicNamesOnly() throws Exception {
    try (var proxy = RecordingHttpServer.open()) {
      var variables = Map.of("http_proxy", "127.0.0.1:" + proxy.port(), "NO_PROXY", ".lan.example");
      var sender =
          new WebhookSender(
              SsrfAddressFilter.PUBLIC_ONLY,
              SOON,
              null,
              host -> {
                if (host.equals("inner.example")) {
                  return new InetAddress[] {InetAddress.getLoopbackAddress()};
                }
                throw new UnknownHostException(host);
              },
              new ProxyVariables(name -> Optional.ofNullable(variables.get(name))));

      sender.post(URI.create("http://hook.example/x"), Map.of(), BODY);

      assertThatThrownBy(() -> sender.post(URI.create("http://inner.example/"), Map.of(), BODY))
          .hasMessageContaining("private or local address");
      assertThatThrownBy(() -> sender.post(URI.create("http://a.lan.example/"), Map.of(), BODY))
          .hasMessageContaining("cannot resolve");
      assertThat(proxy.only().path()).isEqualTo("http://hook.example/x");
    }
  }

  @Test
  void addressesThatAreNotAllowedAreSkipped() throws Exception {
    var sender =
        new WebhookSender(
            SsrfAddressFilter.PUBLIC_ONLY,
            SOON,
            null,
            host ->
                new InetAddress[] {
                  InetAddress.getByName("10.0.0.1"), InetAddress.getByName("169.254.169.254")
                });
    assertThatThrownBy(() -> sender.post(URI.create("http://inner.example/"), Map.of(), BODY))
        .hasMessageContaining("private or local address 10.0.0.1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ftp://example.org/x",
        "file:///etc/passwd",
        "http:///x",
        "relative",
        "https://u:p@h/"
      })
  void invalidWebhookUrlIsRejected(String address) {
    var sender = WebhookSender.withTimeout(SOON, SsrfAddressFilter.ANY);
    assertThatThrownBy(() -> sender.post(URI.create(address), Map.of(), BODY))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageContaining("must be http://HOST/");
  }

  @Test
  void aNameThatIsNotFoundIsTriedAgain() {
    var sender =
        new WebhookSender(
            SsrfAddressFilter.ANY,
            SOON,
            null,
            host -> {
              throw new UnknownHostException(host);
            });
    assertThatThrownBy(() -> sender.post(URI.create("http://nowhere.example/"), Map.of(), BODY))
        .hasMessageContaining("cannot resolve host nowhere.example")
        .satisfies(failure ->
            assertThat(((NotificationDeliveryException) failure).isPermanent()).isFalse());
  }

  @Test
  void aReceiverThatNeverAnswersIsLeftAtTheDeadline() throws Exception {
    try (var silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var hungUp =
          new FutureTask<>(() -> {
            try (var connection = silent.accept()) {
              return connection.getInputStream().readAllBytes();
            }
          });
      Thread.ofVirtual().start(hungUp);
      var sender = WebhookSender.withTimeout(Duration.ofMillis(300), SsrfAddressFilter.ANY);

      // On a busy machine the deadline may pass before there is a connection.
      for (int i = 0; i < 100 && !hungUp.isDone(); i++) {
        assertThatThrownBy(() -> sender.post(at(silent), Map.of(), BODY))
            .isInstanceOf(NotificationDeliveryException.class)
            .hasMessageContaining("did not respond within 300 ms");
      }
      assertThat(hungUp).as("the sender has hung up").isDone();
    }
  }

  /// Otherwise the message would be delivered late and then duplicated by the retry.
  @Test
  void requestIsNotSentAfterDnsTimeout() throws Exception {
    var answers = new CountDownLatch(1);
    var asker = new CompletableFuture<Thread>();
    try (var receiver = RecordingHttpServer.open()) {
      var sender =
          new WebhookSender(
              SsrfAddressFilter.ANY,
              Duration.ofMillis(100),
              null,
              host -> {
                asker.complete(Thread.currentThread());
                awaitUninterruptibly(answers);
                return new InetAddress[] {InetAddress.getLoopbackAddress()};
              });

      while (!asker.isDone()) { // the deadline may pass before the lookup
        assertThatThrownBy(() -> sender.post(receiver.at("/x"), Map.of(), BODY))
            .hasMessageContaining("did not respond within 100 ms");
      }
      answers.countDown();
      asker.join().join();
      assertThat(receiver.requests).isEmpty();
    }
  }

  /// Ignores interrupts, like a JDK DNS lookup.
  private static void awaitUninterruptibly(CountDownLatch latch) {
    var isInterrupted = false;
    while (latch.getCount() > 0) {
      try {
        latch.await();
      } catch (InterruptedException later) {
        isInterrupted = true;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "garbage", "garbage\n", "HTTP/1.1 abc no\r\n", "SSH-2.0-x\r\n"})
  void anAnswerThatIsNotHttpIsAFailure(String answer) throws Exception {
    assertThatThrownBy(() -> postAnswered(answer))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageContaining("the response is not HTTP");
  }

  @Test
  void anAnswerWithoutAnEndIsAFailure() {
    assertThatThrownBy(() -> postAnswered("x".repeat(100_000)))
        .isInstanceOf(NotificationDeliveryException.class);
  }

  private static void postAnswered(String answer) throws Exception {
    try (var server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var thread =
          Thread.ofVirtual()
              .start(() -> {
                try (var connection = server.accept()) {
                  readHead(connection);
                  connection.getOutputStream().write(answer.getBytes(StandardCharsets.US_ASCII));
                } catch (IOException e) {
                  // The sender closes the connection when the response is too long.
                  assertThat(answer).hasSizeGreaterThan(10_000);
                }
              });
      try {
        WebhookSender.withTimeout(SOON, SsrfAddressFilter.ANY).post(at(server), Map.of(), BODY);
      } finally {
        thread.join();
      }
    }
  }

  private static void readHead(Socket connection) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("{}") < 0) {
      head.append((char) connection.getInputStream().read());
    }
  }

  @Test
  void connectionFailureIsRetried() throws Exception {
    URI address;
    try (var closed = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      address = at(closed);
    }
    assertThatThrownBy(() ->
            WebhookSender.withTimeout(SOON, SsrfAddressFilter.ANY).post(address, Map.of(), BODY))
        .hasMessageContaining("refused")
        .satisfies(failure ->
            assertThat(((NotificationDeliveryException) failure).isPermanent()).isFalse());
  }

  @Test
  void aHeaderCannotBecomeTwo() {
    assertThatThrownBy(() ->
            WebhookSender.withTimeout(SOON, SsrfAddressFilter.ANY)
                .post(URI.create("http://127.0.0.1:1/"), Map.of("A", "b\r\nC: d"), BODY))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("the value of header A is not one line");
  }

  @Test
  void tlsVerifiesHostName(@TempDir Path directory) throws Exception {
    var context = TestCertificate.in(directory).context();
    try (var server =
        context
            .getServerSocketFactory()
            .createServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var thread =
          Thread.ofVirtual()
              .start(() -> {
                for (var i = 0; i < 2; i++) {
                  try (var connection = server.accept();
                      OutputStream out = connection.getOutputStream()) {
                    readHead(connection);
                    out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                  } catch (IOException e) {
                    assertThat(e).hasMessageContaining("certificate");
                  }
                }
              });
      var loopback = new InetAddress[] {InetAddress.getLoopbackAddress()};
      var sender = new WebhookSender(SsrfAddressFilter.ANY, SOON, context, host -> loopback);
      var port = server.getLocalPort();
      sender.post(URI.create("https://hook.example:" + port), Map.of(), BODY);
      assertThatThrownBy(
              () -> sender.post(URI.create("https://other.example:" + port), Map.of(), BODY))
          .hasMessageContaining("TLS with other.example:" + port + " failed");
      thread.join();
    }
  }

  private static URI at(ServerSocket server) {
    return URI.create("http://127.0.0.1:" + server.getLocalPort() + "/x");
  }
}
