package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.Size;
import io.lumeo.service.config.StateService;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo state …`
@Command(
    name = "state",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "The configuration with its history, samples, forecasts, runs, alerts, accounts and the"
          + " record of what was done. Pools and volumes are not in it, nor are passwords that the"
          + " configuration only names."
    })
record StateCommands(CliSession session) {

  @Command(
      name = "backup",
      description = "Writes all of it to a new file. The agent and the server go on meanwhile.")
  void backup(
      @Mixin ConfigurationOptions options,
      @Parameters(paramLabel = "FILE", description = "The archive to make.") Path file)
      throws IOException {
    var made = new StateService(session.context(options)).backUp(file);
    session
        .printer(options)
        .done(
            "%d files are in %s, %s".formatted(made.files(), file, Size.human(made.sizeBytes())),
            made);
  }

  @Command(
      name = "restore",
      description = {
        "Brings back what 'lumeo state backup' wrote, on this machine or a new one.",
        "What is there now is put aside and not deleted. The agent and the server must be stopped."
      })
  void restore(
      @Mixin ConfigurationOptions options,
      @Option(
              names = "--keep-configuration",
              description =
                  "Leave the configuration as it is, and bring the rest to where that says: from a"
                      + " file to PostgreSQL, say, or back.")
          boolean keep,
      @Option(names = "--yes", description = "Do not ask.") boolean yes,
      @Parameters(paramLabel = "FILE", description = "The archive.") Path file)
      throws IOException {
    var done = new StateService(session.context(options, yes)).restore(file, keep);
    var aside = done.putAside().isEmpty() ? "" : "; what was there is beside them, as *.replaced-*";
    session.printer(options).done("%d files are back%s".formatted(done.files(), aside), done);
  }
}
