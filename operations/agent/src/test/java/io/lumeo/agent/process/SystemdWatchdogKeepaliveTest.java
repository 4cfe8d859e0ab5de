package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SystemdWatchdogKeepaliveTest {
  @Test
  void systemdHearsThatItIsReadyAndThenThatItLives() throws InterruptedException {
    var heard = new LinkedBlockingQueue<List<String>>();
    var systemd =
        new CommandRunner() {
          @Override
          public String host() {
            return "here";
          }

          @Override
          public CommandResult run(HostCommand command)
              throws HostCommandException, InterruptedException {
            heard.add(command.arguments());
            return LocalCommandRunner.direct().run(HostCommand.of("true"));
          }
        };
    var environment = Map.of("NOTIFY_SOCKET", "/run/notify", "WATCHDOG_USEC", "20000");
    var supervisor =
        SystemdNotifier.of(name -> Optional.ofNullable(environment.get(name)), systemd);

    try (var _ = new SystemdWatchdogKeepalive(supervisor, "full")) {
      assertThat(heard.poll(2, TimeUnit.MINUTES)).contains("--ready", "--status=full");
      assertThat(heard.poll(2, TimeUnit.MINUTES)).contains("WATCHDOG=1");
      assertThat(heard.poll(2, TimeUnit.MINUTES)).contains("WATCHDOG=1");
    }
  }
}
