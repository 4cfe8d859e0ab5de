package io.lumeo.cli.operations;

import io.lumeo.agent.runs.NextRun;
import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.service.policy.PolicyService.Summary;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo policy …`
@Command(name = "policy", synopsisSubcommandLabel = "COMMAND")
record PolicyCommands(CliSession session) {
  private static final String VOLUMES = "[SYSTEM:][POOL/]VOLUME, or a pattern such as 'db-*'.";

  private static final List<Column<Summary>> COLUMNS =
      List.of(
          Column.text("POLICY", Summary::id),
          Column.text("TITLE", Summary::title),
          Column.text("SCHEDULE", Summary::schedule),
          Column.text("ZONE", Summary::zone),
          Column.text("VOLUMES", Summary::volumes),
          Column.text("NEXT", line -> line.enabled() ? line.next() : "paused"),
          Column.text("LAST", Summary::last),
          Column.text("RESULT", Summary::lastResult),
          Column.text("COPIED UP TO", Summary::copied));

  private static final List<Column<NextRun>> NEXT =
      List.of(
          Column.text("POLICY", NextRun::policy),
          Column.text("DUE", NextRun::due),
          Column.text("BY ITS CLOCKS", NextRun::local));

  @Command(
      name = "add",
      description = {
        "Takes snapshots of volumes by a schedule: 'lumeo policy add photos --hourly --keep 24'.",
        "The policy is written to conf.d/policies.yaml beside the configuration."
      })
  int add(
      @Mixin PolicyOptions options,
      @Parameters(arity = "1..*", paramLabel = "VOLUME", description = VOLUMES)
          List<Address> volumes,
      @Option(
              names = "--name",
              paramLabel = "POLICY",
              description = "What the policy is called (default: as its first volume).")
          @Nullable String name)
      throws StorageFailure, IOException {
    var settings = options.change();
    if (settings.schedule() == null) {
      throw new StorageException.InvalidArgument(
          "say when with --hourly, --daily, --weekly or --schedule CRON");
    }
    return print(options, policies(options).add(name, volumes, settings, options.reason));
  }

  @Command(
      name = "set",
      description = "Changes the schedule of a policy, what it keeps, or its volumes.")
  int set(
      @Mixin PolicyOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id,
      @Option(
              names = "--volume",
              paramLabel = "VOLUME",
              description = "A volume in place of those it has; may be repeated.")
          @Nullable List<Address> volumes)
      throws StorageFailure, IOException {
    var settings = options.change();
    if (volumes == null
        && settings.schedule() == null
        && settings.zone() == null
        && settings.keep() == null) {
      throw new StorageException.InvalidArgument(
          "say what is to change, such as --daily or --keep 48");
    }
    var selected = Objects.requireNonNullElse(volumes, List.<Address>of());
    return print(options, policies(options).change(id, selected, settings, true, options.reason));
  }

  @Command(name = "pause", description = "Stops a policy from taking and deleting snapshots.")
  int pause(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException {
    return print(options, policies(options).pause(id, true, options.reason));
  }

  @Command(name = "resume", description = "Lets a paused policy run again.")
  int resume(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException {
    return print(options, policies(options).pause(id, false, options.reason));
  }

  @Command(name = "remove", description = "Removes a policy. The snapshots it has taken stay.")
  int remove(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    return print(
        options, new PolicyService(session.context(options, yes)).remove(id, options.reason));
  }

  @Command(name = "list", description = "Lists the policies, their next run and how the last went.")
  void list(@Mixin ConfigurationOptions options) throws StorageFailure, IOException {
    session.printer(options).list(policies(options).list(), COLUMNS);
  }

  @Command(name = "show", description = "Shows what a policy says.")
  void show(
      @Mixin ConfigurationOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException {
    session.printer(options).show(policies(options).details(id));
  }

  @Command(name = "next", description = "Lists the next runs of the policies, soonest first.")
  void next(
      @Mixin ConfigurationOptions options,
      @Parameters(arity = "0..1", paramLabel = "POLICY", description = "Only of this one.")
          @Nullable String id,
      @Option(
              names = "--count",
              paramLabel = "N",
              defaultValue = "5",
              description = "So many of each policy (default: 5).")
          int count)
      throws StorageFailure, IOException {
    session.printer(options).list(policies(options).nextRuns(id, count), NEXT);
  }

  @Command(
      name = "run",
      description = {
        "Runs a policy now: its hooks and snapshots, and then its retention.",
        "With --dry-run exactly the same is decided, and nothing is done."
      })
  int run(
      @Mixin RunOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException, InterruptedException {
    var run = new PolicyRunService(session.context(options)).run(id);
    int exitCode = session.print(options, run.results());
    if (ExitCode.isSuccess(exitCode) && run.selected() == 0) {
      throw new StorageException.NotFound(
          "policy '%s' selects no volume, so it protects nothing; correct what 'lumeo policy show %s' lists as its volumes"
              .formatted(id, id));
    }
    return exitCode;
  }

  /// The result of a change, for programs.
  ///
  /// @param version of the configuration that is in force now
  public record Changed(String policy, int version) {}

  private PolicyService policies(ConfigurationOptions options) {
    return new PolicyService(session.context(options));
  }

  private int print(EditOptions options, PolicyService.Edited edited) {
    var sentence = sentence(edited, options instanceof PolicyOptions);
    return session.finish(
        options, edited.action(), sentence, new Changed(edited.policy(), edited.version()));
  }

  private static String sentence(PolicyService.Edited edited, boolean hasNewSettings) {
    var id = edited.policy();
    var policy = edited.details();
    if (policy == null) {
      return "policy '%s' is removed; %s".formatted(id, PolicyService.leftBehind(id).text());
    }
    var schedule = policy.schedule().replaceFirst("^@", "");
    var keeps = String.join(", ", policy.keeps());
    if (!policy.enabled()) {
      return hasNewSettings
          ? "policy '%s' is changed and stays paused; once resumed it takes snapshots %s and keeps %s"
              .formatted(id, schedule, keeps)
          : "policy '%s' is paused: it takes and deletes no snapshots".formatted(id);
    }
    var next =
        edited.hasAgent()
            ? "the next at " + policy.next().truncatedTo(ChronoUnit.SECONDS)
            : "it begins when 'lumeo up', 'lumeo serve' or 'lumeo agent' runs";
    return "policy '%s' takes snapshots %s and keeps %s; %s".formatted(id, schedule, keeps, next);
  }
}
