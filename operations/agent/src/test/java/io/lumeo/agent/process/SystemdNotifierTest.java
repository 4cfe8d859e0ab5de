package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.HostCommand;
import io.lumeo.testing.ScriptedCommandRunner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SystemdNotifierTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final ScriptedCommandRunner commands =
      ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.success(""));

  private SystemdNotifier supervisor(Map<String, String> environment) {
    return SystemdNotifier.of(name -> Optional.ofNullable(environment.get(name)), commands);
  }

  private List<String> notifications() {
    return commands.executed().stream().map(HostCommand::toString).toList();
  }

  @Test
  void notifiesConfiguredSocket() throws InterruptedException {
    var supervisor = supervisor(Map.of("NOTIFY_SOCKET", "@/there", "WATCHDOG_USEC", "600000000"));
    supervisor.ready("managing 3 hosts");
    supervisor.alive();
    supervisor.stopping();
    assertThat(notifications())
        .containsExactly(
            "systemd-notify --ready '--status=managing 3 hosts'",
            "systemd-notify WATCHDOG=1",
            "systemd-notify STOPPING=1");
    assertThat(commands.executed())
        .allMatch(command -> command.environment().equals(Map.of("NOTIFY_SOCKET", "@/there")));
    assertThat(supervisor.within(HOUR)).isEqualTo(Duration.ofMinutes(5));
    assertThat(supervisor.within(Duration.ofMinutes(1))).isEqualTo(Duration.ofMinutes(1));
  }

  @Test
  void doesNothingWithoutSystemd() throws InterruptedException {
    var supervisor = supervisor(Map.of());
    supervisor.ready("here");
    supervisor.alive();
    supervisor.stopping();
    assertThat(notifications()).isEmpty();
    assertThat(supervisor.within(HOUR)).isEqualTo(HOUR);
  }

  @Test
  void aWatchdogThatIsForAnotherProcessHearsNothing() throws InterruptedException {
    var supervisor =
        supervisor(Map.of("NOTIFY_SOCKET", "/s", "WATCHDOG_USEC", "1000000", "WATCHDOG_PID", "1"));
    supervisor.alive();
    assertThat(notifications()).isEmpty();
    assertThat(supervisor.within(HOUR)).isEqualTo(HOUR);
  }

  @Test
  void failedNotificationIsIgnored() throws InterruptedException {
    for (var mishap : ScriptedCommandRunner.InjectedFault.values()) {
      if (mishap != ScriptedCommandRunner.InjectedFault.IS_INTERRUPTED) {
        var deaf = commands.unreliable(new Random(1), 1).with(Set.of(mishap));
        SystemdNotifier.of(_ -> Optional.of("/there"), deaf).ready("here");
        assertThat(deaf.injectedFaults()).containsExactly(mishap);
      }
    }
  }
}
