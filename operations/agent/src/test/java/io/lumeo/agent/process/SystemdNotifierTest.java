package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SystemdNotifierTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final List<String> sent = new ArrayList<>();

  private SystemdNotifier notifier(Map<String, String> environment) {
    return new SystemdNotifier(
        name -> Optional.ofNullable(environment.get(name)),
        socket -> message -> sent.add(socket + " " + message));
  }

  @Test
  void notifiesConfiguredSocket() {
    var systemd = notifier(Map.of("NOTIFY_SOCKET", "@/there", "WATCHDOG_USEC", "600000000"));
    systemd.ready("managing 3 hosts");
    systemd.alive();
    systemd.stopping();
    assertThat(sent)
        .containsExactly(
            "@/there READY=1\nSTATUS=managing 3 hosts", "@/there WATCHDOG=1", "@/there STOPPING=1");
    assertThat(systemd.within(HOUR)).isEqualTo(Duration.ofMinutes(5));
    assertThat(systemd.within(Duration.ofMinutes(1))).isEqualTo(Duration.ofMinutes(1));
  }

  @Test
  void doesNothingWithoutSystemd() {
    var systemd = notifier(Map.of());
    assertThat(systemd.ready("here")).isTrue();
    systemd.alive();
    systemd.stopping();
    assertThat(sent).isEmpty();
    assertThat(systemd.within(HOUR)).isEqualTo(HOUR);
  }

  @Test
  void aWatchdogThatIsForAnotherProcessHearsNothing() {
    var systemd =
        notifier(Map.of("NOTIFY_SOCKET", "/s", "WATCHDOG_USEC", "1000000", "WATCHDOG_PID", "1"));
    systemd.alive();
    assertThat(sent).isEmpty();
    assertThat(systemd.within(HOUR)).isEqualTo(HOUR);
  }

  @Test
  void aMissingSocketFailsOnlyTheNotification() {
    var systemd = new SystemdNotifier(_ -> Optional.of("/missing"), UnixDatagramSender::new);
    assertThat(systemd.ready("here")).isFalse();
  }
}
