package io.lumeo.cli.operations;

import io.lumeo.agent.StateArchive;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.Size;
import io.lumeo.state.Database;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
record StateCommands(OperationsSession session) {

  /// What was written.
  public record BackedUp(String archive, int files, long sizeBytes) {}

  /// What was brought back.
  ///
  /// @param putAside where the files are now that were in the way
  public record Restored(String configuration, int files, List<String> putAside) {}

  @Command(
      name = "backup",
      description = "Writes all of it to a new file. The agent and the server go on meanwhile.")
  void backup(
      @Mixin ConfigurationOptions options,
      @Parameters(paramLabel = "FILE", description = "The archive to make.") Path file)
      throws IOException {
    if (Files.exists(file)) {
      throw new StorageException.AlreadyExists(
          "there is a %s already; choose another name".formatted(file));
    }
    var source = session.file(options);
    var made =
        StateArchive.backUp(source.path(), source.read(), session.environment().secrets(), file);
    session
        .printer(options)
        .done(
            "%d files are in %s, %s".formatted(made.files(), file, Size.human(made.bytes())),
            new BackedUp(file.toString(), made.files(), made.bytes()));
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
    if (Files.notExists(file)) {
      throw new StorageException.NotFound("there is no %s; name an archive".formatted(file));
    }
    var archived = StateArchive.check(file);
    var checked = keep ? archived.into(session.configuration(options)) : archived;
    var state = session.environment().statePlace(checked.configuration());
    var writer = Database.writerOf(state);
    if (writer.isPresent()) {
      throw new StorageException.Busy(
          "%s is in use by process %d; stop that first".formatted(state, writer.getAsLong()));
    }
    var main = session.file(options).path();
    session.console().requireConsent(yes, "what Lumeo knows now is replaced by %s".formatted(file));
    var now = session.now();
    var done = StateArchive.restore(checked, main, session.environment().secrets(), now);
    var aside = done.putAside().stream().map(Path::toString).toList();
    session
        .printer(options)
        .done(
            "%d files are back%s"
                .formatted(
                    done.files(),
                    aside.isEmpty() ? "" : "; what was there is beside them, as *.replaced-*"),
            new Restored(main.toString(), done.files(), aside));
  }
}
