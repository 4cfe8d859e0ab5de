package io.lumeo.alerts.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.GreenMailUtil;
import com.icegreen.greenmail.util.ServerSetup;
import io.lumeo.alerts.AlertFixtures;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.channel.SmtpChannel.Security;
import io.lumeo.testing.TestCertificate;
import jakarta.mail.Message.RecipientType;
import jakarta.mail.internet.MimeMessage;
import jakarta.mail.internet.MimeMultipart;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SmtpChannelTest {
  private static final String PASSWORD = "s3same-0pen";

  @TempDir static Path directory;
  private static TestCertificate certificate;

  private static final List<String> RECEIVERS =
      List.of("ops@example.org", "\"On Call\" <call@example.org>");

  private GreenMail server;

  @BeforeAll
  static void certify() throws Exception {
    certificate = TestCertificate.in(directory);
    System.setProperty("greenmail.tls.keystore.file", certificate.file().toString());
    System.setProperty("greenmail.tls.keystore.password", TestCertificate.PASSWORD);
  }

  @AfterAll
  static void forget() {
    System.clearProperty("greenmail.tls.keystore.file");
    System.clearProperty("greenmail.tls.keystore.password");
  }

  private SmtpChannel start(String protocol, Security encryption, String user, String password) {
    server = new GreenMail(new ServerSetup(0, "127.0.0.1", protocol).startTlsEnabled(false));
    server.start();
    server.setUser("lumeo@example.org", "lumeo", PASSWORD);
    var smtp = protocol.equals(ServerSetup.PROTOCOL_SMTPS) ? server.getSmtps() : server.getSmtp();
    return channel(smtp.getPort(), encryption, user, password, RECEIVERS);
  }

  @AfterEach
  void stop() {
    if (server != null) {
      server.stop();
    }
  }

  private static SmtpChannel channel(
      int port, Security security, String user, String password, List<String> to) {
    return new SmtpChannel(
        "mail",
        "127.0.0.1",
        port,
        security,
        Optional.ofNullable(user),
        Optional.ofNullable(password).map(AlertFixtures::written),
        "Lumeo <lumeo@example.org>",
        to,
        Duration.ofSeconds(20),
        0);
  }

  /// Sends a message, trusting the test certificate.
  private static void send(SmtpChannel channel, AlertNotificationBatch message)
      throws NotificationDeliveryException {
    var trusting = new Properties();
    trusting.put("mail.smtp.ssl.socketFactory", certificate.context().getSocketFactory());
    channel.send(Email.of(message), AlertFixtures.CONTEXT, trusting);
  }

  @Test
  void emailHasPlainTextAndHtmlParts() throws Exception {
    send(start("smtp", Security.NONE, null, null), AlertFixtures.firing("snäp<b>"));
    var letters = server.getReceivedMessages();
    assertThat(letters).hasSize(2);
    var letter = letters[0];
    assertThat(letter.getSubject())
        .isEqualTo("[critical] Snapshot vg0/snäp<b> on db1 has used 95 % of its store");
    assertThat(letter.getFrom()[0]).hasToString("Lumeo <lumeo@example.org>");
    assertThat(letter.getRecipients(RecipientType.TO)).hasSize(2);
    assertThat(letter.getMessageID()).isEqualTo("<1772366400000-00ff@example.org>");
    assertThat(letter.getSentDate().toInstant()).isEqualTo(AlertFixtures.AT);
    assertThat(letter.getHeader("Auto-Submitted")).containsExactly("auto-generated");
    var text = part(letter, 0);
    assertThat(text)
        .contains("The origin is not affected")
        .contains("extend-snapshot-store vg0/snäp<b> 2G");
    assertThat(part(letter, 1)).contains("snäp&lt;b&gt;").doesNotContain("<b>");
  }

  private static String part(MimeMessage letter, int index) throws Exception {
    return ((MimeMultipart) letter.getContent()).getBodyPart(index).getContent().toString();
  }

  @Test
  void anEndIsALetterToo() throws Exception {
    send(start("smtp", Security.NONE, null, null), AlertFixtures.resolved("snap"));
    var letter = server.getReceivedMessages()[0];
    assertThat(letter.getSubject()).startsWith("[resolved] ");
    assertThat(part(letter, 0)).contains("Resolved at 2026-03-01T12:00:00Z.");
    assertThat(part(letter, 1)).contains("Resolved at 2026-03-01T12:00:00Z.");
  }

  @Test
  void aNameCannotAddAHeader() throws Exception {
    var hostile = "x\r\nBcc: all@example.org\r\n\r\nbody";
    var channel = start("smtp", Security.NONE, null, null);
    send(channel, AlertFixtures.firing(hostile));
    channel.send(
        new Email("id\r\nX: y", "re\nBcc: all@example.org", "t", "<p>h</p>"),
        AlertFixtures.CONTEXT);
    for (var letter : server.getReceivedMessages()) {
      assertThat(letter.getHeader("Bcc")).isNull();
      assertThat(letter.getHeader("X")).isNull();
      assertThat(letter.getAllRecipients()).hasSize(2);
      assertThat(GreenMailUtil.getHeaders(letter)).doesNotContain("\nBcc:");
    }
  }

  @Test
  void aLetterGoesThroughTlsWithAPassword() throws Exception {
    var channel = start("smtps", Security.TLS, "lumeo", PASSWORD);
    send(channel, AlertFixtures.firing("snap"));
    assertThat(server.getReceivedMessages()).hasSize(2);
  }

  /// GreenMail does not report the order of the commands, so the server is scripted.
  @Test
  void thePasswordIsSentAfterStarttlsOnly() throws Exception {
    try (var script = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var heard = new FutureTask<>(() -> conversation(script));
      Thread.ofVirtual().start(heard);
      send(
          channel(script.getLocalPort(), Security.STARTTLS, "lumeo", PASSWORD, RECEIVERS),
          AlertFixtures.firing("snap"));
      assertThat(heard.get())
          .containsSubsequence("STARTTLS", "(secret)", "AUTH", "MAIL", "RCPT", "DATA", "QUIT");
    }
  }

  @Test
  void everyoneWhoCanIsReachedOnceAndGreylistingIsRetried() throws Exception {
    var context =
        new NotificationChannelContext(
            AlertFixtures.CONTEXT.secrets(),
            AlertFixtures.CONTEXT.programs(),
            AlertFixtures.CONTEXT.clock());
    try (var script = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var to = List.of("good@example.org", "grey@example.org", "gone@example.org");
      var channel = channel(script.getLocalPort(), Security.NONE, null, null, to);
      var gone = "550 5.1.1 no such user";

      var first = accept(script, Map.of("grey", "451 4.7.1 greylisted", "gone", gone));
      assertThatThrownBy(() -> channel.deliver(AlertFixtures.firing("snap"), context))
          .hasMessageContainingAll("451 4.7.1 greylisted", gone, "not reached grey@")
          .matches(failure -> !((NotificationDeliveryException) failure).isPermanent());
      assertThat(first.get()).containsExactly("good");

      var second = accept(script, Map.of("gone", gone));
      assertThatThrownBy(() -> channel.deliver(AlertFixtures.firing("snap"), context))
          .hasMessageContainingAll(gone, "not reached gone@")
          .matches(failure -> ((NotificationDeliveryException) failure).isPermanent());
      assertThat(second.get()).containsExactly("grey");
    }
  }

  /// Serves one session, and returns the users who got the message.
  private static FutureTask<List<String>> accept(
      ServerSocket script, Map<String, String> refusals) {
    var session =
        new FutureTask<List<String>>(() -> {
          var accepted = new ArrayList<String>();
          var delivered = List.<String>of();
          try (var socket = script.accept()) {
            say(socket, "220 here");
            for (var line = line(socket); !line.equals("QUIT"); line = line(socket)) {
              var user = line.replaceAll("^RCPT TO:<|@.*", "");
              if (line.equals("DATA")) {
                say(socket, "354 go on");
                while (!line(socket).equals(".")) {
                  delivered = accepted;
                }
              } else if (line.startsWith("RCPT") && !refusals.containsKey(user)) {
                accepted.add(user);
              }
              say(socket, refusals.getOrDefault(user, "250 well"));
            }
          }
          return delivered;
        });
    Thread.ofVirtual().start(session);
    return session;
  }

  /// Plays the server side of an SMTP session and returns the received verbs.
  private static List<String> conversation(ServerSocket script) throws IOException {
    var verbs = new ArrayList<String>();
    try (var plain = script.accept()) {
      say(plain, "220 here");
      String verb;
      do {
        verb = hear(plain, verbs);
        say(plain, verb.equals("EHLO") ? "250-here\r\n250 STARTTLS" : "220 go");
      } while (!verb.equals("STARTTLS"));
      var secret =
          (SSLSocket) certificate.context().getSocketFactory().createSocket(plain, null, 0, false);
      secret.setUseClientMode(false);
      verbs.add("(secret)");
      do {
        verb = hear(secret, verbs);
        say(
            secret,
            switch (verb) {
              case "EHLO" -> "250-here\r\n250 AUTH PLAIN";
              case "AUTH" -> "235 welcome";
              case "DATA" -> "354 go on";
              default -> "250 well";
            });
        if (verb.equals("DATA")) {
          while (!line(secret).equals(".")) {
            assertThat(secret.isConnected()).isTrue();
          }
          say(secret, "250 taken");
        }
      } while (!verb.equals("QUIT"));
    }
    return verbs;
  }

  private static String hear(Socket from, List<String> verbs) throws IOException {
    var verb = line(from).split(" ", 2)[0];
    verbs.add(verb);
    return verb;
  }

  private static String line(Socket from) throws IOException {
    var line = new StringBuilder();
    for (var next = from.getInputStream().read();
        next != '\n';
        next = from.getInputStream().read()) {
      if (next < 0) {
        throw new EOFException("hung up after " + line);
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  private static void say(Socket to, String line) throws IOException {
    to.getOutputStream().write((line + "\r\n").getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void aServerWithoutStarttlsGetsNeitherLetterNorPassword() {
    var channel = start("smtp", Security.STARTTLS, "lumeo", PASSWORD);
    assertThatThrownBy(() -> send(channel, AlertFixtures.firing("snap")))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageContaining("STARTTLS is required")
        .hasMessageNotContaining(PASSWORD);
    assertThat(server.getReceivedMessages()).isEmpty();
  }

  @Test
  void wrongPasswordIsNotLeaked() {
    var channel = start("smtps", Security.TLS, "lumeo", "wr0ng-w0rd");
    assertThatThrownBy(() -> send(channel, AlertFixtures.firing("snap")))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageContaining("mail through 127.0.0.1:")
        .hasMessageNotContaining("wr0ng-w0rd");
    assertThat(start("smtp", Security.TLS, "lumeo", PASSWORD).toString())
        .doesNotContain(PASSWORD)
        .contains("***");
  }

  @Test
  void aServerThatIsNotTrustedGetsNothing() {
    var untrusting = start("smtps", Security.TLS, "lumeo", PASSWORD);
    assertThatThrownBy(
            () -> untrusting.deliver(AlertFixtures.firing("snap"), AlertFixtures.CONTEXT))
        .isInstanceOf(NotificationDeliveryException.class);
    assertThat(server.getReceivedMessages()).isEmpty();
  }

  @Test
  void connectionFailureIsRetried() throws IOException {
    int port;
    try (var closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = closed.getLocalPort();
    }
    var channel = channel(port, Security.NONE, null, null, RECEIVERS);
    assertThat(channel.name()).isEqualTo("mail");
    assertThatThrownBy(() -> send(channel, AlertFixtures.firing("snap")))
        .isInstanceOf(NotificationDeliveryException.class)
        .satisfies(failure ->
            assertThat(((NotificationDeliveryException) failure).isPermanent()).isFalse());
  }

  @ParameterizedTest
  @ValueSource(strings = {"nobody", "a@b\r\nBcc: c@d", "", "a b@c.d"})
  void invalidAddressIsRejected(String address) {
    var channel = channel(25, Security.NONE, null, null, List.of(address));
    assertThatThrownBy(() -> send(channel, AlertFixtures.firing("snap")))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageContaining("invalid email address");
  }

  @Test
  void aPasswordIsNeverSentInTheClear() {
    assertThatThrownBy(() -> channel(25, Security.NONE, "u", "p", RECEIVERS))
        .hasMessageContaining("in the clear");
    assertThatThrownBy(() -> channel(25, Security.TLS, "u", null, RECEIVERS))
        .hasMessageContaining("both a user and a password");
    assertThatThrownBy(() -> channel(25, Security.NONE, null, null, List.of()))
        .hasMessageContaining("has no recipients");
  }
}
