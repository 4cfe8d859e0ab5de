package io.lumeo.cli.operations;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.local.LocalConfigAndStateService;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo state`: backs up and restores the state database.
@Command(
    name = "state",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "The state consists of the configuration and its history, samples, forecasts, runs,"
          + " alerts, accounts and the audit log. It does not include volume data or external"
          + " secret files."
    })
record StateBackupCommands(CliSession session) {

  @Command(
      name = "backup",
      description = "Back up the state to a new file, without stopping the server.")
  void backup(
      @Mixin CliConfigurationOptions options,
      @Parameters(paramLabel = "FILE", description = "Archive to create.") Path file)
      throws IOException {
    var backup = new LocalConfigAndStateService(session.context(options)).backUp(file);
    session
        .printer(options)
        .done(
            "%s backed up to %s, %s"
                .formatted(
                    HumanFormat.count(backup.files(), "file"),
                    file,
                    ByteSize.format(backup.sizeBytes())),
            backup);
  }

  @Command(
      name = "restore",
      description = {
        "Restore the state from a backup.",
        "Stop the agent and the server first. The current files are renamed, not deleted."
      })
  void restore(
      @Mixin CliConfigurationOptions options,
      @Option(
              names = "--keep-configuration",
              description =
                  "Keep the current configuration, and restore into the database that it"
                      + " specifies. Use this to move to PostgreSQL, for example.")
          boolean keep,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes,
      @Parameters(paramLabel = "FILE", description = "The archive.") Path file)
      throws IOException {
    var done = new LocalConfigAndStateService(session.context(options, yes)).restore(file, keep);
    var aside =
        done.replacedFiles().isEmpty() ? "" : "; the previous files were renamed to *.replaced-*";
    session
        .printer(options)
        .done("%s restored%s".formatted(HumanFormat.count(done.files(), "file"), aside), done);
  }
}
