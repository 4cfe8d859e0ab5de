package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.testing.ScriptedCommandRunner;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `iostat` on an LVM host whose disk serves 100 reads of 5 ms between two readings.
class IoStatCommandTest {
  @TempDir Path directory;
  private final SimulatedHost host = HostFixture.example();
  private final AtomicLong readings = new AtomicLong();

  private HostFixture lumeo() {
    return new HostFixture(directory, ScriptedCommandRunner.answering(this::answer));
  }

  private CommandResult answer(HostCommand command)
      throws HostCommandException, InterruptedException {
    if (!command.toString().contains("/proc/diskstats")) {
      return host.run(command);
    }
    long reads = 100 * readings.incrementAndGet();
    return ScriptedCommandRunner.success(
        "8 16 sdb %d 0 %d %d 0 0 0 0 0 0 0\n".formatted(reads, 8 * reads, 5 * reads));
  }

  @Test
  void printsOneReportForEachIntervalAndSaysWhatTheKernelLacks() {
    var output = lumeo().ok("iostat 2 3");

    assertThat(output.lines().map(line -> line.strip().replaceAll(" +", " ")))
        .filteredOn("disk /dev/sdb 50 0 n/a 200 KiB 0 B 5.0ms - n/a n/a - n/a - -"::equals)
        .as(output)
        .hasSize(3);
    assertThat(output).containsOnlyOnce("note: the kernel has no percentiles");
    assertThat(readings).hasValue(4);
  }

  @Test
  void rejectsAnEmptyIntervalAndCount() {
    lumeo().fails(2, "at least one second", "iostat 0");
    lumeo().fails(2, "'0' is not a number of reports", "iostat 1 0");
  }

  @Test
  void rejectsAnUnknownVolume() {
    lumeo().fails(3, "did you mean home?", "iostat --volume hone");
  }

  @Test
  void saysWhatItExpectsInsteadOfAWord() {
    lumeo().fails(2, "to select a volume, use --volume NAME", "iostat busy");
    lumeo().fails(2, "'x' is not a number of reports", "iostat 1 x");
  }

  @Test
  void keepsMeasuringWhenTheInventoryFails() {
    var lumeo =
        new HostFixture(
            directory,
            ScriptedCommandRunner.answering(command ->
                readings.get() > 1 && command.toString().contains("fullreport")
                    ? ScriptedCommandRunner.success("garbage")
                    : answer(command)));

    assertThat(lumeo.ok("iostat 50 2").lines().map(line -> line.strip().replaceAll(" +", " ")))
        .filteredOn(line -> line.startsWith("disk /dev/sdb 2"))
        .hasSize(2);
  }
}
