package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.changes.InstrumentedCommandRunner;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.process.TimeSource;
import io.lumeo.testing.ScriptedCommandRunner;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrefetchTest {
  private static final HostCommand REPORT = HostCommand.of("lvm", "fullreport");
  private static final HostCommand STATUS = HostCommand.of("dmsetup", "status");
  private static final HostCommand COUNTERS = HostCommand.of("cat", "/proc/diskstats");

  /// The commands sent in each round trip.
  private final List<List<HostCommand>> ways = new ArrayList<>();

  private final CommandRunner host =
      new InstrumentedCommandRunner(new Far(new ArrayList<>()), TimeSource.system());

  /// A remote host with its prefetched commands.
  private final class Far implements CommandRunner {
    private final List<HostCommand> answered;

    Far(List<HostCommand> answered) {
      this.answered = answered;
    }

    @Override
    public String host() {
      return "far";
    }

    @Override
    public CommandRunner prefetch(List<HostCommand> questions) {
      ways.add(questions);
      return new Far(new ArrayList<>(questions));
    }

    @Override
    public CommandResult run(HostCommand command) {
      if (!answered.remove(command)) {
        ways.add(List.of(command));
      }
      return ScriptedCommandRunner.success(command.program());
    }
  }

  private void ask(CommandRunner commands, HostCommand command) {
    try {
      assertThat(commands.run(command).stdout()).isEqualTo(command.program());
    } catch (HostCommandException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void requestPrefetchedWithPollNeedsNoExtraRoundTrip() throws Exception {
    var prefetch = new InstrumentedCommandRunner.Prefetch(List.of(COUNTERS));
    var looking = prefetch.during(() -> host.prefetch(List.of(REPORT, STATUS)));
    ask(looking, REPORT);
    ask(looking, STATUS);
    prefetch.then(() -> ask(host, COUNTERS));
    assertThat(ways).containsExactly(List.of(REPORT, STATUS, COUNTERS));

    // A repeated command must return fresh results.
    prefetch.then(() -> ask(host, COUNTERS));
    assertThat(ways).hasSize(2);
  }

  @Test
  void otherCallersDoNotPrefetch() throws Exception {
    var prefetch = new InstrumentedCommandRunner.Prefetch(List.of(COUNTERS));
    ask(host.prefetch(List.of(REPORT, STATUS)), REPORT);
    prefetch.then(() -> ask(host, COUNTERS));
    assertThat(ways).containsExactly(List.of(REPORT, STATUS), List.of(COUNTERS));
  }
}
