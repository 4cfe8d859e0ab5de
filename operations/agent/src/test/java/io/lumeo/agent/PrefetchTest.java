package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.process.TimeSource;
import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import io.lumeo.testing.ScriptedCommands;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrefetchTest {
  private static final Command REPORT = Command.of("lvm", "fullreport");
  private static final Command STATUS = Command.of("dmsetup", "status");
  private static final Command COUNTERS = Command.of("cat", "/proc/diskstats");

  /// What was asked at each way to the host.
  private final List<List<Command>> ways = new ArrayList<>();

  private final Commands host =
      new InstrumentedCommands(new Far(new ArrayList<>()), TimeSource.system());

  /// Another host, with what it was asked ahead.
  private final class Far implements Commands {
    private final List<Command> answered;

    Far(List<Command> answered) {
      this.answered = answered;
    }

    @Override
    public String host() {
      return "far";
    }

    @Override
    public Commands ahead(List<Command> questions) {
      ways.add(questions);
      return new Far(new ArrayList<>(questions));
    }

    @Override
    public CommandResult run(Command command) {
      if (!answered.remove(command)) {
        ways.add(List.of(command));
      }
      return ScriptedCommands.success(command.program());
    }
  }

  private void ask(Commands commands, Command command) {
    try {
      assertThat(commands.run(command).stdout()).isEqualTo(command.program());
    } catch (CommandFailure | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void whatIsAskedWithALookTakesNoWayOfItsOwn() throws Exception {
    var prefetch = new InstrumentedCommands.Prefetch(List.of(COUNTERS));
    var looking = prefetch.during(() -> host.ahead(List.of(REPORT, STATUS)));
    ask(looking, REPORT);
    ask(looking, STATUS);
    prefetch.then(() -> ask(host, COUNTERS));
    assertThat(ways).containsExactly(List.of(REPORT, STATUS, COUNTERS));

    // Who asks again is to hear how it is then.
    prefetch.then(() -> ask(host, COUNTERS));
    assertThat(ways).hasSize(2);
  }

  @Test
  void othersWhoGoThereTakeNothingAlong() throws Exception {
    var prefetch = new InstrumentedCommands.Prefetch(List.of(COUNTERS));
    ask(host.ahead(List.of(REPORT, STATUS)), REPORT);
    prefetch.then(() -> ask(host, COUNTERS));
    assertThat(ways).containsExactly(List.of(REPORT, STATUS), List.of(COUNTERS));
  }
}
