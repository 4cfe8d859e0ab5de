package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ProgressBar;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.node.MasterStateExporter;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster export-master`: makes a backup from the directory of one stopped master.
@Command(
    footer = {
      "",
      "Use this command if the masters were reverted to older data, or if most masters"
          + " have lost their data directories:",
      "  1. Stop all masters. Leave the datanodes and their disks as they are.",
      "  2. On a master with an intact directory, run this as the master's user.",
      "  3. On every master, move the 'raft' directory out of its data_dir, and run",
      "     'lumeo cluster restore-master TARGET -config FILE'.",
      "  4. Start the masters and all datanodes, and run 'lumeo cluster restore'.",
      "",
      "The restore recovers newer data from the datanodes. If you have a backup that is newer than the master's directory, skip step 2 and restore that backup.",
      "",
      "If the other masters have also lost their certificates, add --single-master and do"
          + " steps 3 and 4 on this master only. Then join the other masters again, with empty"
          + " directories and new join tokens."
    })
public final class ClusterExportMasterCommand implements Callable<Integer> {
  private final ProcessEnvironment environment;
  private final CliConsole console;

  @Parameters(
      paramLabel = "TARGET",
      description =
          "Repository for the archive, separate from regular backups; set RESTIC_PASSWORD_FILE.")
  private String target = "";

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The configuration of the master.")
  private Path file = Path.of("");

  @Option(
      names = "--single-master",
      description = "Make this master the cluster's only master after the restore.")
  private boolean singleMaster;

  @Option(
      names = "--include-unconfirmed",
      description = "Include log entries that this master did not know to be committed.")
  private boolean includeUnconfirmed;

  public ClusterExportMasterCommand(ProcessEnvironment environment, CliConsole console) {
    this.environment = environment;
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    MasterStateExporter.export(
        NodeConfiguration.read(file, PeerIdentity.Role.MASTER),
        Path.of(
            environment.environment().apply("TMPDIR").orElse(System.getProperty("java.io.tmpdir"))),
        singleMaster,
        includeUnconfirmed,
        this::write);
    return ExitCode.OK.code();
  }

  private void write(MasterBackupContents saved, long unconfirmedEntries) throws IOException {
    try (var place = ClusterBackupLocation.of(target, environment.environment())) {
      place.reportRetriesTo(new ProgressBar(console.err(), false));

      place.prepare(null, console::warn);
      console.print(place.write(saved).path() + "\n");
    }
    if (unconfirmedEntries > 0 && !includeUnconfirmed) {
      console.warn(
          ("the export omits the last %d of the log's entries, which may have been acknowledged but are not known to be committed;"
                  + " if the other masters did not continue without this one, export again with --include-unconfirmed")
              .formatted(unconfirmedEntries));
    }
  }
}
