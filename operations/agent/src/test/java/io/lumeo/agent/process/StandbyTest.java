package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import io.lumeo.commands.LocalCommands;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StandbyTest {
  @Test
  void systemdHearsThatItIsReadyAndThenThatItLives() throws InterruptedException {
    var heard = new LinkedBlockingQueue<List<String>>();
    var systemd =
        new Commands() {
          @Override
          public String host() {
            return "here";
          }

          @Override
          public CommandResult run(Command command) throws CommandFailure, InterruptedException {
            heard.add(command.arguments());
            return LocalCommands.direct().run(Command.of("true"));
          }
        };
    var environment = Map.of("NOTIFY_SOCKET", "/run/notify", "WATCHDOG_USEC", "20000");
    var supervisor = Supervisor.of(name -> Optional.ofNullable(environment.get(name)), systemd);

    try (var _ = new Standby(supervisor, "full")) {
      assertThat(heard.poll(2, TimeUnit.MINUTES)).contains("--ready", "--status=full");
      assertThat(heard.poll(2, TimeUnit.MINUTES)).contains("WATCHDOG=1");
      assertThat(heard.poll(2, TimeUnit.MINUTES)).contains("WATCHDOG=1");
    }
  }
}
