package io.lumeo.cli.operations;

import io.lumeo.agent.runs.Migration;
import io.lumeo.agent.runs.MigrationStatus;
import io.lumeo.agent.runs.Migrator;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.DurationOption;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.Hook;
import io.lumeo.storage.Address;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo migration …`
@Command(name = "migration", synopsisSubcommandLabel = "COMMAND")
record MigrationCommands(OperationsSession session) {
  private static final String WHICH =
      "[SYSTEM:][POOL/]VOLUME as it was called at the start, or the id of the migration.";

  private static final Duration STOP_DEADLINE = Duration.ofMinutes(10);

  /// Some systems take a while to notice that a client has gone.
  private static final Duration AFTER_STOP = Duration.ofMinutes(1);

  private static final List<Column<MigrationStatus>> COLUMNS =
      List.of(
          Column.text("MIGRATION", MigrationStatus::id),
          Column.text("FROM", MigrationStatus::from),
          Column.text("TO", MigrationStatus::to),
          Column.text("STATE", line -> Records.word(line.state())),
          Column.text("COPIED UP TO", MigrationStatus::copiedUpTo),
          Column.number(
              "TO CARRY",
              line -> line.toCarryBytes() == null ? null : Words.bytes(line.toCarryBytes())));

  @Command(
      name = "start",
      description = {
        "Begins to move a volume: makes a policy that copies what changes, until you finish it.",
        "If no agent runs, this command carries the copy; run it again to catch up."
      })
  int start(
      @Mixin EditOptions options,
      @Parameters(index = "0", paramLabel = "VOLUME", description = "[SYSTEM:][POOL/]VOLUME.")
          Address volume,
      @Parameters(
              index = "1",
              paramLabel = "TARGET",
              description =
                  "A configured host, a folder (which gets a pool if it has none), or HOST:[POOL]"
                      + " of any host that your ssh reaches.")
          String target,
      @Option(
              names = "--as",
              paramLabel = "NAME",
              description = "What it is to be called there (default: as here).")
          @Nullable String name,
      @Option(
              names = "--schedule",
              paramLabel = "CRON",
              defaultValue = Migrator.USUAL_SCHEDULE,
              description = "When the agent carries what has changed (default: every 15 minutes).")
          String schedule)
      throws StorageFailure, IOException, InterruptedException {
    return new MigrationStart(Migrations.of(session, options, volume))
        .start(volume, target, name, schedule);
  }

  @Command(name = "list", description = "Lists the migrations, and how far behind each copy is.")
  int list(@Mixin ConfigurationOptions options) throws IOException {
    var migrations = new Migrations(session, new EditOptions(), session.file(options));
    var configuration = migrations.file().read();
    var lines = new ArrayList<MigrationStatus>();
    var exitCode = ExitCode.OK;
    for (var migration : Migration.allOf(configuration)) {
      try {
        lines.add(Migrator.Sides.of(migrations, configuration, migration).status());
      } catch (StorageFailure failure) {
        session.console().warn("%s: %s".formatted(migration.id(), failure.getMessage()));
        lines.add(MigrationStatus.of(migration, MigrationStatus.State.UNKNOWN));
        exitCode = ExitCode.of(failure);
      }
    }
    session.printer(options).list(lines, COLUMNS);
    return exitCode.code();
  }

  @Command(
      name = "finish",
      description = {
        "Carries the last difference once nothing uses the volume, and prints its new address.",
        "The old volume stays under another name. If this is cut short, run it again."
      })
  int finish(
      @Mixin EditOptions options,
      @Parameters(index = "0", paramLabel = "VOLUME", description = WHICH) Address volume,
      @Parameters(
              index = "1..*",
              paramLabel = "COMMAND",
              description =
                  "After --, a command that stops the writer. It is run on the volume's host when"
                      + " the copy has caught up.")
          @Nullable List<String> stop,
      @Option(
              names = "--wait",
              paramLabel = "TIME",
              converter = DurationOption.class,
              description =
                  "Wait so long until the volume is not in use (default: 1m after COMMAND, else"
                      + " not at all).")
          @Nullable Duration wait)
      throws StorageFailure, IOException, InterruptedException {
    var hook = Optional.ofNullable(stop).map(words -> new Hook(words, STOP_DEADLINE));
    var patience = wait != null ? wait : hook.isPresent() ? AFTER_STOP : Duration.ZERO;
    return new MigrationEnd(Migrations.of(session, options, volume)).finish(volume, hook, patience);
  }

  @Command(
      name = "cancel",
      description = "Gives up: deletes the migration's copies and snapshots. The volume stays.")
  int cancel(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "VOLUME", description = WHICH) Address volume,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException, InterruptedException {
    return new MigrationEnd(Migrations.of(session, options, volume)).cancel(volume, yes);
  }
}
