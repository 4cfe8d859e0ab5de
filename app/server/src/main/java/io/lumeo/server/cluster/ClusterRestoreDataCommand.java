package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ProgressBar;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.node.DatanodeRestorer;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster restore-data`: fills the disks of a stopped datanode from a backup.
@Command(
    footer = {
      "",
      "A restore is unnecessary while other replicas exist. Newer data is never replaced,"
          + " and the command is safe to repeat."
    })
public final class ClusterRestoreDataCommand implements Callable<Integer> {
  private final ProcessEnvironment environment;
  private final CliConsole console;

  @Parameters(
      paramLabel = "BACKUP",
      description =
          "Data backup to restore. If this is a directory or s3://BUCKET/PREFIX of"
              + " backups, the latest is used.")
  private String backup = "";

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The configuration of the datanode.")
  private Path file = Path.of("");

  @Option(
      names = "--all",
      description = "Restore all extents, not only those that this datanode held.")
  private boolean all;

  @Option(
      names = "--salvage",
      description = "Skip and list the extents that are damaged in the backup.")
  private boolean salvage;

  public ClusterRestoreDataCommand(ProcessEnvironment environment, CliConsole console) {
    this.environment = environment;
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var node = NodeConfiguration.read(file, PeerIdentity.Role.DATANODE);
    DatanodeRestorer.Result result;
    try (var place = ClusterBackupLocation.of(backup, environment.environment());
        var bar = new ProgressBar(console.err(), console.interactive())) {
      place.reportRetriesTo(bar);
      result = DatanodeRestorer.run(place.openData(), node, all, salvage, bar);
    }
    console.print(
        "restored %s to %s from %s (%d already present); start the datanode\n"
            .formatted(
                HumanFormat.count(result.restored(), "replica"),
                node.id(),
                result.backup(),
                result.kept()));
    result
        .lost()
        .forEach((pid, error) -> console.print("skipped extent %d: %s\n".formatted(pid, error)));
    return (result.lost().isEmpty() ? ExitCode.OK : ExitCode.DAMAGED).code();
  }
}
