package io.lumeo.cli.operations;

import io.lumeo.agent.migration.MigrationResult;
import io.lumeo.agent.migration.MigrationStatus;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.replica.ReplicaCommands;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.backup.MigrationLocator;
import io.lumeo.service.backup.MigrationService;
import io.lumeo.storage.naming.StorageAddress;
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

/// `lumeo migration`: moves volumes between pools and systems.
@Command(name = "migration", synopsisSubcommandLabel = "COMMAND")
record MigrationCommands(CliSession session) {
  private static final String MIGRATION_HELP =
      "Source [SYSTEM:][POOL/]VOLUME, or the migration ID.";

  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(10);

  /// Some systems take a while to notice that a client has gone.
  private static final Duration AFTER_STOP = Duration.ofMinutes(1);

  private static final List<Column<MigrationStatus>> COLUMNS =
      List.of(
          Column.text("MIGRATION", MigrationStatus::id),
          Column.system("FROM", MigrationStatus::from),
          Column.text("TO", MigrationStatus::to),
          Column.text("STATE", line -> JsonRecordMapper.enumName(line.state())),
          Column.text("COPIED UP TO", MigrationStatus::copiedUpTo),
          Column.number(
              "REMAINING",
              line -> line.pendingBytes() == null ? null : HumanFormat.bytes(line.pendingBytes())));

  @Command(
      name = "start",
      description = {
        "Start migrating a volume; new writes are copied until you finish the migration.",
        "Without a running agent, this command copies the data itself; run it again to"
            + " copy newer changes."
      })
  int start(
      @Mixin ConfigEditOptions options,
      @Parameters(index = "0", paramLabel = "VOLUME", description = "[SYSTEM:][POOL/]VOLUME.")
          StorageAddress volume,
      @Parameters(
              index = "1",
              paramLabel = "TARGET",
              description =
                  "Destination: a configured system, a directory (a pool is created if"
                      + " needed), or HOST:/DIRECTORY or HOST:[POOL] over SSH.")
          String target,
      @Option(
              names = "--as",
              paramLabel = "NAME",
              description = "Volume name on the target (default: the same name).")
          @Nullable String name,
      @Option(
              names = "--schedule",
              paramLabel = "CRON",
              defaultValue = MigrationService.DEFAULT_SCHEDULE,
              description = "Schedule for copying changes (default: every 15 minutes).")
          String schedule,
      @Option(names = "--bandwidth", paramLabel = "LIMIT", description = ReplicaCommands.BANDWIDTH)
          @Nullable String bandwidth)
      throws IOException, InterruptedException {
    var started = locator(options, volume, false).start(volume, target, name, schedule, bandwidth);
    var printer = session.printer(options);
    var status = started.status();
    if (status == null) {
      return printer.dryRun(started.action());
    }
    var state =
        started.transferredBytes() == null
            ? agentProgress(status.pendingBytes())
            : ("%s transferred, up to date as of %s; no agent is running, so later"
                    + " changes are copied only when you repeat this command or finish the"
                    + " migration")
                .formatted(HumanFormat.bytes(started.transferredBytes()), status.copiedUpTo());
    printer.document(
        status,
        () -> {
          printer.line("%s moves to %s: %s".formatted(volume, status.to(), state));
          printer.steps(
              "You can keep using the volume. When you are ready to switch:",
              List.of(options.command(RemedyAction.FINISH_MIGRATION.of(volume))));
        });
    return ExitCode.OK.code();
  }

  @Command(name = "list", description = "List migrations and their progress.")
  int list(@Mixin CliConfigurationOptions options) throws IOException {
    var all = MigrationService.of(session.context(options), "", "").list();
    session.printer(options).list(all.rows(), COLUMNS);
    return (all.failures().isEmpty() ? ExitCode.OK : ExitCode.of(all.failures().getLast())).code();
  }

  @Command(
      name = "finish",
      description = {
        "Copy the final changes of an idle volume, and switch to the target.",
        "The old volume is kept under another name. If the command is interrupted, run it again."
      })
  int finish(
      @Mixin ConfigEditOptions options,
      @Parameters(index = "0", paramLabel = "VOLUME", description = MIGRATION_HELP)
          StorageAddress volume,
      @Parameters(
              index = "1..*",
              paramLabel = "COMMAND",
              description =
                  "Command that stops writes to the volume, given after --. It runs on the"
                      + " volume's host when the copy has caught up.")
          @Nullable List<String> stop,
      @Option(
              names = "--wait",
              paramLabel = "TIME",
              converter = DurationConverter.class,
              description =
                  "Time to wait for the volume to be idle (default: 1m with COMMAND,"
                      + " otherwise 0).")
          @Nullable Duration wait)
      throws IOException, InterruptedException {
    var hook = Optional.ofNullable(stop).map(arguments -> new CommandHook(arguments, STOP_TIMEOUT));
    var timeout = wait != null ? wait : hook.isPresent() ? AFTER_STOP : Duration.ZERO;
    var locator = locator(options, volume, false);
    var migration = locator.find(volume);
    var moved = locator.migrations().finish(migration, hook, timeout);
    if (moved.isEmpty()) {
      return session.printer(options).dryRun("finish: " + migration.policy().title());
    }
    print(options, volume, moved.get());
    return ExitCode.OK.code();
  }

  @Command(name = "cancel", description = "Cancel a migration and delete its copies and snapshots.")
  int cancel(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "VOLUME", description = MIGRATION_HELP) StorageAddress volume,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException, InterruptedException {
    var locator = locator(options, volume, yes);
    var migration = locator.find(volume);
    var cancelled = locator.migrations().cancel(migration, volume.toString());
    var printer = session.printer(options);
    if (options.dryRun) {
      return printer.dryRun("cancel: " + migration.policy().title());
    }
    printer.document(
        cancelled,
        () -> {
          printer.line("the migration of %s is cancelled".formatted(volume));
          cancelled.notes().forEach(printer::line);
        });
    return ExitCode.OK.code();
  }

  /// The agent starts at once, and may have finished before the status is read.
  static String agentProgress(@Nullable Long pendingBytes) {
    if (pendingBytes != null && pendingBytes == 0) {
      return "the copy is up to date, and the agent will transfer later changes";
    }
    return "the agent will transfer %s, and then keep copying changes"
        .formatted(pendingBytes == null ? "its data" : HumanFormat.bytes(pendingBytes));
  }

  private MigrationLocator locator(ConfigEditOptions options, StorageAddress volume, boolean yes)
      throws IOException {
    var context = session.context(options, yes);
    return new MigrationLocator(
        context, MigrationService.of(context, volume.system(), options.reason));
  }

  private void print(ConfigEditOptions options, StorageAddress address, MigrationResult moved) {
    var printer = session.printer(options);
    printer.document(
        moved,
        () -> {
          printer.line(
              "%s is now %s%s; %s transferred during cutover"
                  .formatted(
                      address,
                      moved.volume(),
                      moved.address() == null ? "" : ", at " + moved.address(),
                      HumanFormat.bytes(moved.transferredBytes())));
          moved.notes().forEach(printer::line);
          printer.steps(
              "The old volume is kept as %s. To delete it:".formatted(moved.old()),
              deletion(options, moved));
        });
  }

  private static List<String> deletion(ConfigEditOptions options, MigrationResult moved) {
    var steps = new ArrayList<String>();
    if (moved.old() != null) {
      if (moved.oldSnapshot() != null) {
        steps.add(
            options.command(RemedyAction.TRASH_SNAPSHOT.of(moved.oldSnapshot()))
                + " # moving back then needs a full copy");
      }
      steps.add(
          moved.canDeleteOld()
              ? options.command(RemedyAction.TRASH_VOLUME.of(moved.old()))
              : "# Lumeo did not create %s: delete it with the tool that created it"
                  .formatted(moved.old()));
    }
    return steps;
  }
}
