package io.lumeo.cli.cluster;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Entry;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.service.cluster.ChosenCluster;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.service.cluster.RestartCommand;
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
  private final CliSession session;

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

  private UpgradeCommand(CliSession session) {
    this.session = session;
  }

  /// Its entry among the commands.
  public static Entry entry(CliSession session) {
    return new Entry(
        "cluster upgrade",
        "Brings a running cluster to this version, one node at a time.",
        () -> new UpgradeCommand(session));
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    if (!timeout.isPositive()) {
      throw new StorageFailure.InvalidArgument("the timeout is 0; give one such as 10m");
    }
    var printer = session.printer(options);
    var cluster =
        ChosenCluster.of(
            session.context(options.selector(), options.output(), dryRun, false),
            options.credentials);
    var restart =
        new RestartCommand(
            words.isEmpty() ? List.of(RestartCommand.DEFAULT.split(" ")) : words, timeout);
    var upgrade = new ClusterService(cluster).upgrade(restart, all, this::tell);
    var result = new Upgrade(upgrade.version(), upgrade.steps(), dryRun);
    if (!upgrade.steps().isEmpty() && dryRun) {
      printer.document(
          result, () -> printer.steps("It would run, one at a time:", upgrade.commands()));
      return ExitCode.WOULD_CHANGE.code();
    }

    printer.done("every node runs " + result.version(), result);
    return ExitCode.OK.code();
  }

  private void tell(String progress) {
    if (options.output().isForPeople()) {
      session.console().print(Printer.oneLine(progress) + "\n");
    }
  }
}
