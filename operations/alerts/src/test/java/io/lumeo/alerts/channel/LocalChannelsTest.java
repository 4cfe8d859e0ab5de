package io.lumeo.alerts.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.AlertFixtures;
import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.RecordingHttpServer;
import io.lumeo.alerts.channel.ProgramRunner.ExitResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests the Alertmanager and local program channels.
class LocalChannelsTest {

  @Test
  void alertmanagerReceivesStartAndEndTimes() throws Exception {
    try (var receiver = RecordingHttpServer.open()) {
      var channel =
          new AlertmanagerChannel(
              "am",
              receiver.at("/prefix/"),
              Optional.of(AlertFixtures.written("t0ken")),
              Duration.ofSeconds(20),
              0);
      assertThat(channel.name()).isEqualTo("am");
      assertThat(channel.requiresResend()).isTrue();
      channel.deliver(
          AlertFixtures.message(
              AlertFixtures.notice(AlertNotification.Kind.STILL_FIRING, "a"),
              AlertFixtures.notice(AlertNotification.Kind.RESOLVED, "b")),
          AlertFixtures.CONTEXT);
      var request = receiver.only();
      assertThat(request.path()).isEqualTo("/prefix/api/v2/alerts");
      assertThat(request.header("Authorization")).isEqualTo("Bearer t0ken");
      var json = AlertFixtures.json(request.body());
      var firing = json.get(0);
      assertThat(firing.at("/labels/alertname").stringValue()).isEqualTo("SnapshotFull");
      assertThat(firing.at("/labels/severity").stringValue()).isEqualTo("critical");
      assertThat(firing.at("/labels/lv").stringValue()).isEqualTo("a");
      assertThat(firing.at("/labels/pool").isMissingNode()).isTrue();
      assertThat(firing.get("startsAt").stringValue()).isEqualTo("2026-03-01T11:58:30Z");
      assertThat(firing.get("endsAt").stringValue()).isEqualTo("2026-03-01T12:05:00Z");
      assertThat(firing.at("/annotations/next_steps").stringValue())
          .contains("extend-snapshot-store");
      assertThat(json.get(1).get("endsAt").stringValue()).isEqualTo("2026-03-01T12:00:00Z");
    }
  }

  @Test
  void aProgramGetsTheMessageOnItsInputAndNothingInItsArguments() throws Exception {
    var given = new ArrayList<String>();
    var channel =
        new ExecNotificationChannel(
            "script", List.of("/usr/local/bin/tell", "--ops"), Duration.ofSeconds(30));
    ProgramRunner programs =
        (arguments, input, deadline) -> {
          assertThat(deadline).hasSeconds(30);
          given.addAll(arguments);
          given.add(new String(input, StandardCharsets.UTF_8));
          return new ExitResult(0, "");
        };
    channel.deliver(
        AlertFixtures.firing("$(reboot)"), AlertFixtures.context(programs, () -> AlertFixtures.AT));
    assertThat(channel.name()).isEqualTo("script");
    assertThat(given.subList(0, 2)).containsExactly("/usr/local/bin/tell", "--ops");
    assertThat(AlertFixtures.json(given.get(2)).at("/alerts/0/labels/lv").stringValue())
        .isEqualTo("$(reboot)");
  }

  @Test
  void aProgramThatFailsIsTriedAgainAndItsComplaintIsKeptShort() {
    assertThatThrownBy(() -> deliverWith(new ExitResult(3, "no\nline".repeat(100))))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessageStartingWith("/bin/tell exited with status 3: no?line")
        .satisfies(failure -> assertThat(failure.getMessage()).hasSizeLessThan(260));
    assertThatThrownBy(() -> deliverWith(null))
        .isInstanceOf(NotificationDeliveryException.class)
        .hasMessage("cannot run /bin/tell: timed out");
  }

  private static void deliverWith(ExitResult ending) throws NotificationDeliveryException {
    ProgramRunner programs =
        (arguments, input, deadline) -> {
          if (ending == null) {
            throw new IOException("timed out");
          }
          return ending;
        };
    new ExecNotificationChannel("script", List.of("/bin/tell"), Duration.ofSeconds(30))
        .deliver(
            AlertFixtures.firing("snap"), AlertFixtures.context(programs, () -> AlertFixtures.AT));
  }

  @Test
  void secretIsNeverPrinted() {
    var secret = Secret.of("sesame");
    assertThat(secret).hasToString("***");
    assertThat(List.of(secret)).hasToString("[***]");
    assertThat(secret.removeFrom("the word is sesame.")).isEqualTo("the word is ***.");
    assertThat(Secret.of("").removeFrom("x")).isEqualTo("x");
  }
}
