package io.lumeo.cli.cluster;

import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.protocol.Software;
import io.lumeo.commands.Command;
import io.lumeo.service.StopSignal;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster upgrade`: a [RollingUpgrade] by a [RestartCommand].
@CommandLine.Command(
    footer = {
      "",
      "Install the new program on every machine first, and run this with it. It restarts datanodes,"
          + " gateways, followers and last the leader, and goes on only while the whole cluster is"
          + " well. Ctrl-C stops it; run again, it goes on with the nodes that are left."
    })
public final class UpgradeCommand implements Callable<Integer> {
  private final StorageSystems systems;
  private final Console console;
  private final StopSignal stop;

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Parameters(
      paramLabel = "COMMAND",
      description =
          "After '--': what restarts a node; {node}, {role} and {address} stand for its own"
              + " (default: "
              + RestartCommand.DEFAULT
              + ").")
  private List<String> words = new ArrayList<>();

  @Option(
      names = "--all",
      description = "Also restart the nodes that run this version, as after a change of settings.")
  private boolean all;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Stop if one thing, such as a node's return, takes longer (default: 10m).")
  private Duration timeout = Duration.ofMinutes(10);

  @Option(names = "--dry-run", description = "Only check, and say what would be run.")
  private boolean dryRun;

  /// What it prints for programs.
  record Upgrade(String version, List<RollingUpgrade.Step> steps, boolean dryRun) {}

  private UpgradeCommand(StorageSystems systems, Console console, StopSignal stop) {
    this.systems = systems;
    this.console = console;
    this.stop = stop;
  }

  /// Its entry among the commands.
  public static Entry entry(StorageSystems systems, Console console, StopSignal stop) {
    return new Entry(
        "cluster upgrade",
        "Brings a running cluster to this version, one node at a time.",
        () -> new UpgradeCommand(systems, console, stop));
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    if (!timeout.isPositive()) {
      throw new StorageFailure.InvalidArgument("the timeout is 0; give one such as 10m");
    }
    var printer = options.output().to(console);
    var cluster = ChosenCluster.of(options, systems, console);
    var restart =
        new RestartCommand(
            words.isEmpty() ? List.of(RestartCommand.DEFAULT.split(" ")) : words, timeout);
    var upgrade =
        cluster
            .administration()
            .upgrade(new RollingUpgrade.Settings(restart, timeout, this::tell, stop::isAsked));
    var plan = upgrade.plan(all);
    var lines = new ArrayList<String>();
    for (var step : plan) {
      lines.add("%s # runs %s".formatted(Command.of(restart.wordsFor(step)), step.runs()));
    }
    var result = new Upgrade(Software.CURRENT.toString(), plan, dryRun);
    if (!plan.isEmpty() && dryRun) {
      printer.document(result, () -> printer.steps("It would run, one at a time:", lines));
      return ExitCode.WOULD_CHANGE.code();
    }
    if (!plan.isEmpty()) {
      stop.arm();
      cluster.change(
          "cluster.change",
          "cluster",
          "upgrade to " + result.version(),
          () -> {
            upgrade.run(plan);
            return result;
          });
    }
    printer.done("every node runs " + result.version(), result);
    return ExitCode.OK.code();
  }

  private void tell(String progress) {
    if (options.output().isForPeople()) {
      console.print(Printer.oneLine(progress) + "\n");
    }
  }
}
