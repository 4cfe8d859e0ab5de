package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.SimulatedHost;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostWorkerTest {
  /// Records the arguments of all commands.
  private record Recording(CommandRunner real, List<String> arguments) implements CommandRunner {
    @Override
    public String host() {
      return real.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      arguments.addAll(command.arguments());
      return real.run(command);
    }
  }

  @Test
  void aRefreshThatFailsIsTriedAgainAtTheNextPoll(@TempDir Path directory) throws Exception {
    var host = new SimulatedHost();
    var arguments = new ArrayList<String>();
    try (var place = new AgentFixture(directory)) {
      place.configure("policies: []");
      var work =
          new HostWorkerHarness(place, new Recording(host, arguments), directory, new Random(1))
              .work;
      work.monitor();
      arguments.clear();
      work.monitor();
      assertThat(arguments).as("an ordinary poll").doesNotContain("fullreport");

      work.changed(false);
      host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
      work.monitor();
      host.heal();
      arguments.clear();
      work.monitor();

      assertThat(arguments).contains("fullreport");
    }
  }
}
