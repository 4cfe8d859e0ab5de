package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.testing.ScriptedCommandRunner;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class SystemdStatusReporterTest {
  @Test
  void aFailingComponentIsShownAndDoesNotStarveTheWatchdog() {
    var sent = new CopyOnWriteArrayList<String>();
    var commands =
        ScriptedCommandRunner.answering(command -> {
          sent.add(command.arguments().getLast());
          return ScriptedCommandRunner.success("");
        });
    var environment = Map.of("NOTIFY_SOCKET", "/run/here", "WATCHDOG_USEC", "40000");
    var systemd = SystemdNotifier.of(name -> Optional.ofNullable(environment.get(name)), commands);
    var faults =
        new CopyOnWriteArrayList<>(List.of(ComponentSupervisor.fault("state", "down\nSTOPPING=1")));

    try (var _ = new SystemdStatusReporter(systemd, "serving", () -> faults)) {
      await().until(() -> Collections.frequency(sent, "WATCHDOG=1") >= 3);
      faults.clear();
      await().until(() -> sent.contains("--status=serving"));
    }

    assertThat(sent)
        .filteredOn(line -> !line.equals("WATCHDOG=1"))
        .containsExactly(
            "--status=serving; FAILING: state (down STOPPING=1)", "--status=serving", "STOPPING=1");
  }
}
