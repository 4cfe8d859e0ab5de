package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ProgressBar;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.node.MasterRestorer;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster restore-master`: unpacks a backup in the `data_dir` of a stopped master.
@Command(
    footer = {
      "",
      "Stop all masters. On each, move the raft directory away and run this command as the"
          + " master's user. Then start all masters."
    })
public final class ClusterRestoreMasterCommand implements Callable<Integer> {
  private final ProcessEnvironment environment;
  private final CliConsole console;

  @Parameters(
      paramLabel = "BACKUP",
      description =
          "Metadata or data backup to restore. If this is a directory or"
              + " s3://BUCKET/PREFIX of backups, the latest is used.")
  private String backup = "";

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The configuration of the master.")
  private Path file = Path.of("");

  public ClusterRestoreMasterCommand(ProcessEnvironment environment, CliConsole console) {
    this.environment = environment;
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var node = NodeConfiguration.read(file, PeerIdentity.Role.MASTER);
    try (var place = ClusterBackupLocation.of(backup, environment.environment())) {
      place.reportRetriesTo(new ProgressBar(console.err(), false));
      var saved = place.readMetadata();
      MasterRestorer.install(saved, node);
      console.print(
          ("restored %s to the state of the backup taken at %s; start it when all masters"
                  + " are restored\n")
              .formatted(node.id(), saved.description().takenAt()));
    }
    return ExitCode.OK.code();
  }
}
