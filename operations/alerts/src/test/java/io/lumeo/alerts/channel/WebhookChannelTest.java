package io.lumeo.alerts.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.AlertFixtures;
import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.RecordingHttpServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class WebhookChannelTest {
  private static final String HOSTILE = "a\"}\n<!everyone> @everyone & \\ \u202e";

  private RecordingHttpServer receiver;

  @BeforeEach
  void open() throws IOException {
    receiver = RecordingHttpServer.open();
  }

  @AfterEach
  void close() {
    receiver.close();
  }

  private WebhookChannel channel(String path, WebhookFormat shape) {
    return new WebhookChannel(
        "hook",
        AlertFixtures.written(receiver.at(path)),
        Optional.of(AlertFixtures.written("sesame")),
        Optional.of(AlertFixtures.written("t0ken")),
        shape,
        true,
        Duration.ofSeconds(10),
        0);
  }

  @Test
  void theSignatureIsTheOneThatTheReceiverComputes() throws Exception {
    channel("/hook?x=1", WebhookFormat.GENERIC)
        .deliver(AlertFixtures.firing("snap"), AlertFixtures.CONTEXT);
    var request = receiver.only();
    assertThat(request.method()).isEqualTo("POST");
    assertThat(request.path()).isEqualTo("/hook?x=1");
    assertThat(request.header("Authorization")).isEqualTo("Bearer t0ken");
    assertThat(request.header("Idempotency-key")).isEqualTo("1772366400000-00ff");
    var signature = request.header("Lumeo-signature");
    assertThat(signature).startsWith("t=" + AlertFixtures.AT.getEpochSecond() + ",v1=");
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec("sesame".getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
    var expected =
        mac.doFinal(
            (AlertFixtures.AT.getEpochSecond() + "." + request.body())
                .getBytes(StandardCharsets.UTF_8));
    assertThat(signature).endsWith(HexFormat.of().formatHex(expected));
  }

  @Test
  void withoutAKeyNothingIsSigned() throws Exception {
    new WebhookChannel(
            "hook",
            AlertFixtures.written(receiver.at("/")),
            Optional.empty(),
            Optional.empty(),
            WebhookFormat.GENERIC,
            true,
            Duration.ofSeconds(10),
            0)
        .deliver(AlertFixtures.firing("snap"), AlertFixtures.CONTEXT);
    assertThat(receiver.only().headers()).doesNotContainKeys("Lumeo-signature", "Authorization");
  }

  @Test
  void nativeJsonContainsAllFields() throws Exception {
    channel("/", WebhookFormat.GENERIC)
        .deliver(
            AlertFixtures.message(
                AlertFixtures.notice(AlertNotification.Kind.FIRING, HOSTILE),
                AlertFixtures.notice(AlertNotification.Kind.RESOLVED, "b")),
            AlertFixtures.CONTEXT);
    var json = AlertFixtures.json(receiver.only().body());
    assertThat(json.at("/alerts/0/labels/lv").stringValue()).isEqualTo(HOSTILE);
    assertThat(json.at("/alerts/0/status").stringValue()).isEqualTo("firing");
    assertThat(json.at("/alerts/0/severity").stringValue()).isEqualTo("critical");
    assertThat(json.at("/alerts/0/value").doubleValue()).isEqualTo(0.95);
    assertThat(json.at("/alerts/0/next/0").stringValue()).startsWith("extend-snapshot-store");
    assertThat(json.at("/alerts/1/status").stringValue()).isEqualTo("resolved");
    assertThat(json.at("/alerts/1/endedAt").stringValue()).isEqualTo("2026-03-01T12:00:00Z");
  }

  @Test
  void ntfyGetsItsTopicFromTheAddress() throws Exception {
    channel("/my-topic", WebhookFormat.NTFY)
        .deliver(AlertFixtures.firing("snap"), AlertFixtures.CONTEXT);
    channel("/my-topic", WebhookFormat.NTFY)
        .deliver(AlertFixtures.resolved("snap"), AlertFixtures.CONTEXT);
    assertThat(receiver.requests.getFirst().path()).isEqualTo("/");
    var json = AlertFixtures.json(receiver.requests.getFirst().body());
    assertThat(json.get("topic").stringValue()).isEqualTo("my-topic");
    assertThat(json.get("title").stringValue()).startsWith("[critical] Snapshot vg0/snap on db1");
    assertThat(json.get("priority").intValue()).isEqualTo(5);
    var end = AlertFixtures.json(receiver.requests.getLast().body());
    assertThat(end.get("priority").intValue()).isEqualTo(2);
    assertThat(end.get("tags").get(0).stringValue()).isEqualTo("white_check_mark");
  }

  @Test
  void namesCannotMentionChatUsers() throws Exception {
    channel("/", WebhookFormat.SLACK).deliver(AlertFixtures.firing(HOSTILE), AlertFixtures.CONTEXT);
    channel("/", WebhookFormat.DISCORD)
        .deliver(AlertFixtures.firing(HOSTILE), AlertFixtures.CONTEXT);
    var slack = AlertFixtures.json(receiver.requests.getFirst().body()).get("text").stringValue();
    assertThat(slack).contains("&lt;!everyone&gt; @everyone &amp;").doesNotContain("<");
    var discord = AlertFixtures.json(receiver.requests.getLast().body());
    assertThat(discord.at("/allowed_mentions/parse").isArray()).isTrue();
    assertThat(discord.at("/allowed_mentions/parse").isEmpty()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(WebhookFormat.class)
  void everyShapeIsJsonHoweverLongAndHostile(WebhookFormat shape) throws Exception {
    var notices = new AlertNotification[100];
    for (var i = 0; i < notices.length; i++) {
      notices[i] =
          AlertFixtures.notice(
              AlertNotification.Kind.WORSE, HOSTILE + "\ud83d\ude00".repeat(50) + i);
    }
    channel("/t", shape).deliver(AlertFixtures.message(notices), AlertFixtures.CONTEXT);
    var json = AlertFixtures.json(receiver.only().body());
    assertThat(json.isObject()).isTrue();
    if (shape == WebhookFormat.DISCORD) {
      assertThat(json.get("content").stringValue()).hasSizeLessThan(2000).endsWith("…");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "204, ,",
    "302, true, redirects are not followed",
    "404, true, returned HTTP 404",
    "401, true, check the address",
    "429, false, returned HTTP 429",
    "503, false, returned HTTP 503"
  })
  void theAnswerDecidesWhetherItIsTriedAgain(int status, Boolean permanent, String reason)
      throws Exception {
    receiver.status = status;
    var channel = channel("/secret-part", WebhookFormat.GENERIC);
    if (permanent == null) {
      channel.deliver(AlertFixtures.firing("snap"), AlertFixtures.CONTEXT);
      return;
    }
    assertThatThrownBy(() -> channel.deliver(AlertFixtures.firing("snap"), AlertFixtures.CONTEXT))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageContaining(reason)
        .hasMessageContaining("127.0.0.1:" + receiver.port())
        .hasMessageNotContaining("secret-part")
        .hasMessageNotContaining("sesame")
        .satisfies(failure ->
            assertThat(((NotificationDeliveryException) failure).isPermanent())
                .isEqualTo(permanent));
    assertThat(receiver.requests).hasSize(1);
  }

  @Test
  void aMessageIsTheSameAfterItWasKept() {
    var message =
        AlertFixtures.message(
            AlertFixtures.notice(AlertNotification.Kind.STILL_FIRING, HOSTILE),
            AlertFixtures.notice(AlertNotification.Kind.RESOLVED, "b"));
    var kept = AlertFixtures.stored(message, AlertNotificationBatch.class);
    assertThat(kept.subject()).isEqualTo(message.subject());
    assertThat(kept.text()).isEqualTo(message.text());
    assertThat(kept.notices().stream().map(notice -> notice.alert().fingerprint()))
        .isEqualTo(
            List.of(message.notices()).getFirst().stream()
                .map(notice -> notice.alert().fingerprint())
                .toList());
  }

  @ParameterizedTest
  @CsvSource({
    "/robot/send?access_token=0123456789abcdef, /text/content, errcode",
    "/cgi-bin/webhook/send?key=0123456789abcdef, /text/content, errcode",
    "/open-apis/bot/v2/hook/0123456789abcdef, /content/text, code"
  })
  void aRobotGetsItsOwnFormatAndItsRefusalIsRead(String path, String text, String code)
      throws Exception {
    var channel = channel(path, WebhookFormat.GENERIC);
    receiver.reply = "{\"%s\": 0}".formatted(code);
    channel.deliver(AlertFixtures.firing(HOSTILE), AlertFixtures.CONTEXT);
    assertThat(AlertFixtures.json(receiver.only().body()).at(text).asString())
        .contains("everyone")
        .doesNotContain("<");

    receiver.reply = "{\"%s\": 93000, \"msg\": \"bad key 0123456789abcdef\"}".formatted(code);
    assertThatThrownBy(() -> channel.deliver(AlertFixtures.firing("a"), AlertFixtures.CONTEXT))
        .hasMessageContaining("bad key ***")
        .matches(failure -> ((NotificationDeliveryException) failure).isPermanent());

    receiver.reply = "{\"%s\": 45009}".formatted(code);
    assertThatThrownBy(() -> channel.deliver(AlertFixtures.firing("a"), AlertFixtures.CONTEXT))
        .matches(failure -> !((NotificationDeliveryException) failure).isPermanent());
  }

  /// The expected values are from `openssl dgst -sha256 -hmac`.
  @Test
  void robotsGetTheirOwnSignatures() throws Exception {
    channel("/robot/send?access_token=a", WebhookFormat.DINGTALK)
        .deliver(AlertFixtures.firing("a"), AlertFixtures.CONTEXT);
    channel("/", WebhookFormat.FEISHU).deliver(AlertFixtures.firing("a"), AlertFixtures.CONTEXT);

    assertThat(receiver.requests.getFirst().path())
        .endsWith("&timestamp=1772366400000&sign=j7gOieaw4811LH1Co8akZoFH2KJYqW7L%2FTJOylyiAz8%3D");
    assertThat(receiver.requests.getLast().body())
        .contains("\"sign\":\"lCbjX1tg9dq4PgDx7s9j3N3xpUyYTWplbPFL//ZsTXY=\"");
  }

  @Test
  void aLongReplyIsNoFailure() throws Exception {
    receiver.reply = "<html>".repeat(100_000);

    channel("/", WebhookFormat.GENERIC).deliver(AlertFixtures.firing("a"), AlertFixtures.CONTEXT);

    assertThat(receiver.requests).hasSize(1);
  }
}
