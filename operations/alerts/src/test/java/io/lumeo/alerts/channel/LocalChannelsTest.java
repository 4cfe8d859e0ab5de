package io.lumeo.alerts.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.Notice;
import io.lumeo.alerts.Receiver;
import io.lumeo.alerts.Samples;
import io.lumeo.alerts.channel.ProgramRunner.Ending;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The channels to Alertmanager and to a program of this machine.
class LocalChannelsTest {

  @Test
  void alertmanagerIsToldFromWhenAndUntilWhen() throws Exception {
    try (var receiver = Receiver.open()) {
      var channel =
          new AlertmanagerChannel(
              "am",
              receiver.at("/prefix/"),
              Optional.of(Samples.written("t0ken")),
              Duration.ofSeconds(20),
              0);
      assertThat(channel.name()).isEqualTo("am");
      assertThat(channel.wantsWhatStands()).isTrue();
      channel.deliver(
          Samples.message(
              Samples.notice(Notice.Kind.STILL_FIRING, "a"),
              Samples.notice(Notice.Kind.RESOLVED, "b")),
          Samples.CONTEXT);
      var request = receiver.only();
      assertThat(request.path()).isEqualTo("/prefix/api/v2/alerts");
      assertThat(request.header("Authorization")).isEqualTo("Bearer t0ken");
      var json = Samples.json(request.body());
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
        new CommandChannel(
            "script", List.of("/usr/local/bin/tell", "--ops"), Duration.ofSeconds(30));
    ProgramRunner programs =
        (arguments, input, deadline) -> {
          assertThat(deadline).hasSeconds(30);
          given.addAll(arguments);
          given.add(new String(input, StandardCharsets.UTF_8));
          return new Ending(0, "");
        };
    channel.deliver(Samples.firing("$(reboot)"), Samples.context(programs, () -> Samples.AT));
    assertThat(channel.name()).isEqualTo("script");
    assertThat(given.subList(0, 2)).containsExactly("/usr/local/bin/tell", "--ops");
    assertThat(Samples.json(given.get(2)).at("/alerts/0/labels/lv").stringValue())
        .isEqualTo("$(reboot)");
  }

  @Test
  void aProgramThatFailsIsTriedAgainAndItsComplaintIsKeptShort() {
    assertThatThrownBy(() -> told(new Ending(3, "no\nline".repeat(100))))
        .isInstanceOf(DeliveryFailure.class)
        .hasMessageStartingWith("/bin/tell exited with status 3: no?line")
        .satisfies(failure -> assertThat(failure.getMessage()).hasSizeLessThan(260));
    assertThatThrownBy(() -> told(null))
        .isInstanceOf(DeliveryFailure.class)
        .hasMessage("cannot run /bin/tell: timed out");
  }

  private static void told(Ending ending) throws DeliveryFailure {
    ProgramRunner programs =
        (arguments, input, deadline) -> {
          if (ending == null) {
            throw new IOException("timed out");
          }
          return ending;
        };
    new CommandChannel("script", List.of("/bin/tell"), Duration.ofSeconds(30))
        .deliver(Samples.firing("snap"), Samples.context(programs, () -> Samples.AT));
  }

  @Test
  void aSecretShowsItselfToNobody() {
    var secret = Secret.of("sesame");
    assertThat(secret).hasToString("***");
    assertThat(List.of(secret)).hasToString("[***]");
    assertThat(secret.removeFrom("the word is sesame.")).isEqualTo("the word is ***.");
    assertThat(Secret.of("").removeFrom("x")).isEqualTo("x");
  }
}
