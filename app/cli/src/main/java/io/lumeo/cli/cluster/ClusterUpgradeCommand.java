package io.lumeo.cli.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.service.cluster.NodeRestartCommand;
import io.lumeo.service.cluster.SelectedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster upgrade`: a [RollingUpgrade] by a [NodeRestartCommand].
@CommandLine.Command(
    footer = {
      "",
      "First install the new version on every machine. This command restarts the"
          + " datanodes, gateways, followers and finally the leader, and proceeds only while the"
          + " cluster is healthy. After Ctrl-C, run it again to resume."
    })
public final class ClusterUpgradeCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Parameters(
      paramLabel = "COMMAND",
      description =
          "Restart command, after '--'; {node}, {role} and {address} are substituted (default: "
              + NodeRestartCommand.DEFAULT
              + ").")
  private List<String> restartCommand = new ArrayList<>();

  @Option(
      names = "--all",
      description = "Also restart up-to-date nodes, for example to apply new settings.")
  private boolean all;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Timeout for each step (default: 10m).")
  private Duration timeout = Duration.ofMinutes(10);

  @Option(names = "--dry-run", description = "Print the restart commands without running them.")
  private boolean dryRun;

  /// The structured output.
  record UpgradeResult(String version, List<RollingUpgrade.UpgradeStep> steps, boolean dryRun) {}

  private ClusterUpgradeCommand(CliSession session) {
    this.session = session;
  }

  /// Returns the definition of this command.
  public static SubcommandDefinition entry(CliSession session) {
    return new SubcommandDefinition(
        "cluster upgrade",
        "Upgrade a running cluster to this version, one node at a time.",
        () -> new ClusterUpgradeCommand(session));
  }

  @Override
  public Integer call() throws IOException {
    if (!timeout.isPositive()) {
      throw new StorageException.InvalidArgument("--timeout must be positive, for example 10m");
    }
    var printer = session.printer(options);
    var cluster =
        SelectedCluster.of(
            session.context(options.selector(), options.output(), dryRun, false),
            options.credentials);
    var restart =
        new NodeRestartCommand(
            restartCommand.isEmpty()
                ? List.of(NodeRestartCommand.DEFAULT.split(" "))
                : restartCommand,
            timeout);
    var upgrade = new ClusterService(cluster).upgrade(restart, all, this::printProgress);
    var result = new UpgradeResult(upgrade.version(), upgrade.steps(), dryRun);
    if (!upgrade.steps().isEmpty() && dryRun) {
      printer.document(
          result, () -> printer.steps("The upgrade would run, one at a time:", upgrade.commands()));
      return ExitCode.WOULD_CHANGE.code();
    }

    printer.done("every node runs " + result.version(), result);
    return ExitCode.OK.code();
  }

  private void printProgress(String progress) {
    if (options.output().isHumanReadable()) {
      session.console().print(ResultPrinter.oneLine(progress) + "\n");
    }
  }
}
