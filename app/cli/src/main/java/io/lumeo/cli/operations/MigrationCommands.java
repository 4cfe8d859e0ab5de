package io.lumeo.cli.operations;

import io.lumeo.agent.migration.MigrationStatus;
import io.lumeo.agent.migration.MovedVolume;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.DurationOption;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.common.json.Records;
import io.lumeo.common.text.Words;
import io.lumeo.configuration.settings.Hook;
import io.lumeo.service.backup.MigrationLocator;
import io.lumeo.service.backup.MigrationService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo migration …`
@Command(name = "migration", synopsisSubcommandLabel = "COMMAND")
record MigrationCommands(CliSession session) {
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
                  "A configured host, a directory (which gets a pool if it has none), or HOST:[POOL]"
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
              defaultValue = MigrationService.DEFAULT_SCHEDULE,
              description = "When the agent carries what has changed (default: every 15 minutes).")
          String schedule)
      throws StorageFailure, IOException, InterruptedException {
    var started = locator(options, volume, false).start(volume, target, name, schedule);
    var printer = session.printer(options);
    var status = started.status();
    if (status == null) {
      return printer.would(started.action());
    }
    var state =
        started.carriedBytes() == null
            ? "the agent has %s to carry, and goes on with what changes"
                .formatted(Words.bytes(status.toCarryBytes() == null ? 0 : status.toCarryBytes()))
            : "%s carried, all that was written up to %s; no agent runs, so the copy falls behind until you start again or finish"
                .formatted(Words.bytes(started.carriedBytes()), status.copiedUpTo());
    printer.document(
        status,
        () -> {
          printer.line("%s moves to %s: %s".formatted(volume, status.to(), state));
          printer.steps(
              "Go on using it. When its writer can stop:",
              List.of(command(options, "migration", "finish", volume.toString())));
        });
    return ExitCode.OK.code();
  }

  @Command(name = "list", description = "Lists the migrations, and how far behind each copy is.")
  int list(@Mixin ConfigurationOptions options) throws IOException {
    var all = MigrationService.of(session.context(options), "", "").list();
    session.printer(options).list(all.rows(), COLUMNS);
    return (all.failures().isEmpty() ? ExitCode.OK : ExitCode.of(all.failures().getLast())).code();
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
    var locator = locator(options, volume, false);
    var migration = locator.find(volume);
    var moved = locator.migrations().finish(migration, hook, patience);
    if (moved.isEmpty()) {
      return session.printer(options).would("finish: " + migration.policy().title());
    }
    print(options, volume, moved.get());
    return ExitCode.OK.code();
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
    var locator = locator(options, volume, yes);
    var migration = locator.find(volume);
    var cancelled = locator.migrations().cancel(migration, volume.toString());
    var printer = session.printer(options);
    if (options.dryRun) {
      return printer.would("cancel: " + migration.policy().title());
    }
    printer.document(
        cancelled,
        () -> {
          printer.line("the migration of %s is cancelled".formatted(volume));
          cancelled.notes().forEach(printer::line);
        });
    return ExitCode.OK.code();
  }

  private MigrationLocator locator(EditOptions options, Address volume, boolean yes)
      throws IOException {
    var context = session.context(options, yes);
    return new MigrationLocator(
        context, MigrationService.of(context, volume.system(), options.reason));
  }

  private void print(EditOptions options, Address address, MovedVolume moved) {
    var printer = session.printer(options);
    printer.document(
        moved,
        () -> {
          printer.line(
              "%s is now %s%s; %s carried at the end"
                  .formatted(
                      address,
                      moved.volume(),
                      moved.address() == null ? "" : ", at " + moved.address(),
                      Words.bytes(moved.carriedBytes())));
          moved.notes().forEach(printer::line);
          printer.steps(
              "The old volume stays as %s. When you need it no more:".formatted(moved.old()),
              deletion(options, moved));
        });
  }

  private static List<String> deletion(EditOptions options, MovedVolume moved) {
    var steps = new ArrayList<String>();
    if (moved.old() != null) {
      if (moved.oldSnapshot() != null) {
        steps.add(
            command(options, "snapshot", "delete", moved.oldSnapshot())
                + " # moving back then carries everything");
      }
      steps.add(
          moved.canDeleteOld()
              ? command(options, "volume", "delete", moved.old())
              : "# Lumeo did not make %s: delete it with the tool that did".formatted(moved.old()));
    }
    return steps;
  }

  /// A command line that finds the same configuration.
  private static String command(EditOptions options, String... words) {
    var all = new ArrayList<>(List.of(words));
    all.addAll(options.selector().hostWords(""));
    options
        .selector()
        .directory()
        .ifPresent(directory -> all.addAll(List.of("--dir", directory.toString())));
    return all.stream().map(Words::quoted).collect(Collectors.joining(" ", "lumeo ", ""));
  }
}
