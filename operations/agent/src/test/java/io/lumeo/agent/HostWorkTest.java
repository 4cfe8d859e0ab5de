package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.lvm.SimulatedHost;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostWorkTest {
  /// Records the arguments of all commands.
  private record Recording(CommandRunner real, List<String> words) implements CommandRunner {
    @Override
    public String host() {
      return real.host();
    }

    @Override
    public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
      words.addAll(command.arguments());
      return real.run(command);
    }
  }

  @Test
  void aRefreshThatFailsIsTriedAgainAtTheNextPoll(@TempDir Path directory) throws Exception {
    var host = new SimulatedHost();
    var words = new ArrayList<String>();
    try (var place = new Workplace(directory)) {
      place.configure("policies: []");
      var work = new Caretaker(place, new Recording(host, words), directory, new Random(1)).work;
      work.watch();
      words.clear();
      work.watch();
      assertThat(words).as("an ordinary poll").doesNotContain("fullreport");

      work.changed(false);
      host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
      work.watch();
      host.heal();
      words.clear();
      work.watch();

      assertThat(words).contains("fullreport");
    }
  }
}
