package io.lumeo.cli.operations;

import io.lumeo.agent.RunHistory;
import io.lumeo.agent.runs.NextRun;
import io.lumeo.agent.runs.PolicyStatus;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RunNow;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicySettings;
import io.lumeo.configuration.Selector;
import io.lumeo.state.Database;
import io.lumeo.storage.Address;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo policy …`
@Command(name = "policy", synopsisSubcommandLabel = "COMMAND")
record PolicyCommands(OperationsSession session) {
  private static final String VOLUMES = "[SYSTEM:][POOL/]VOLUME, or a pattern such as 'db-*'.";

  private static final List<Column<Line>> COLUMNS =
      List.of(
          Column.text("POLICY", Line::id),
          Column.text("TITLE", Line::title),
          Column.text("SCHEDULE", Line::schedule),
          Column.text("ZONE", Line::zone),
          Column.text("VOLUMES", Line::volumes),
          Column.text("NEXT", line -> line.enabled() ? line.next() : "paused"),
          Column.text("LAST", Line::last),
          Column.text("RESULT", Line::lastResult),
          Column.text("COPIED UP TO", Line::copied));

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
    return new PolicyEditing(session, options).add(name, volumes, options);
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
    return new PolicyEditing(session, options)
        .set(id, volumes == null ? List.of() : volumes, options);
  }

  @Command(name = "pause", description = "Stops a policy from taking and deleting snapshots.")
  int pause(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException {
    return new PolicyEditing(session, options).pause(id, true);
  }

  @Command(name = "resume", description = "Lets a paused policy run again.")
  int resume(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException {
    return new PolicyEditing(session, options).pause(id, false);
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
    return new PolicyEditing(session, options).remove(id, yes);
  }

  /// A policy at a glance.
  ///
  /// @param volumes how many it selects, on all hosts together, when they were last looked at for
  ///   it; null when none was
  /// @param next when its next run is due
  /// @param last when its last run began, on any host; null when none has
  /// @param copied up to when all that other hosts are to have too is there; null when nothing is
  public record Line(
      String id,
      String title,
      boolean enabled,
      String schedule,
      String zone,
      @Nullable Integer volumes,
      Instant next,
      @Nullable Instant last,
      @Nullable String lastResult,
      @Nullable Instant copied) {}

  @Command(name = "list", description = "Lists the policies, their next run and how the last went.")
  void list(@Mixin ConfigurationOptions options) throws IOException {
    var configuration = session.configuration(options);
    var lines = new ArrayList<Line>();
    try (var state = session.environment().stateOf(configuration, "runs").orElse(null)) {
      for (var policy : configuration.policies()) {
        lines.add(line(policy, status(state, configuration, policy)));
      }
    }
    session.printer(options).list(lines, COLUMNS);
  }

  private static PolicyStatus status(
      @Nullable Database state, Configuration configuration, PolicySettings policy) {
    return state == null
        ? PolicyStatus.NONE
        : PolicyStatus.of(RunHistory.view(state), configuration, policy);
  }

  private Line line(PolicySettings policy, PolicyStatus status) {
    var last = status.lastRun();
    return new Line(
        policy.id(),
        policy.title(),
        policy.enabled(),
        policy.timetable().schedule(),
        policy.timetable().zone().getId(),
        status.volumes(),
        nextRun(ResolvedPolicy.of(policy)).truncatedTo(ChronoUnit.SECONDS),
        last == null ? null : last.at().truncatedTo(ChronoUnit.SECONDS),
        last == null ? null : last.result() == null ? "under way" : Records.word(last.result()),
        status.copiedUpTo().map(upTo -> upTo.truncatedTo(ChronoUnit.SECONDS)).orElse(null));
  }

  private Instant nextRun(ResolvedPolicy terms) {
    return NextRun.of(terms.id(), terms.timetable(), session.now(), 1).getFirst().due();
  }

  /// All of a policy.
  public record Shown(
      String id,
      String title,
      boolean enabled,
      String schedule,
      String zone,
      long jitterSeconds,
      @Nullable Long catchUpSeconds,
      List<String> volumes,
      List<String> except,
      boolean together,
      List<String> keeps,
      String snapshots,
      @Nullable String minimumFree,
      List<String> hooks,
      @Nullable String verification,
      List<String> copies,
      Instant next) {}

  @Command(name = "show", description = "Shows what a policy says.")
  void show(
      @Mixin ConfigurationOptions options,
      @Parameters(paramLabel = "POLICY", description = "Its id.") String id)
      throws StorageFailure, IOException {
    var configuration = session.configuration(options);
    var terms = find(configuration, id);
    var settings = terms.settings();
    try (var state = session.environment().stateOf(configuration, "runs").orElse(null)) {
      var shown =
          new Shown(
              settings.id(),
              settings.title(),
              settings.enabled(),
              settings.timetable().schedule(),
              settings.timetable().zone().getId(),
              settings.timetable().jitter().toSeconds(),
              settings.timetable().catchUp().map(Duration::toSeconds).orElse(null),
              words(settings.volumes()),
              words(settings.except()),
              settings.together(),
              PolicyWords.keeps(terms),
              Records.word(settings.snapshot().kind()),
              settings.minimumFree().map(PolicyWords::minimumFree).orElse(null),
              PolicyWords.hooks(settings),
              settings.verification().map(PolicyWords::verification).orElse(null),
              PolicyWords.copies(settings, status(state, configuration, settings).copies()),
              nextRun(terms));
      session.printer(options).show(shown);
    }
  }

  private static List<String> words(List<Selector> selectors) {
    return selectors.stream().map(Selector::toString).toList();
  }

  private static ResolvedPolicy find(Configuration configuration, String id) throws StorageFailure {
    return ResolvedPolicy.of(configuration.policy(id));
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
    var configuration = session.configuration(options);
    var all =
        id == null
            ? configuration.policies().stream()
                .filter(policy -> policy.enabled())
                .map(ResolvedPolicy::of)
                .toList()
            : List.of(find(configuration, id));
    var now = session.now();
    var runs = new ArrayList<NextRun>();
    all.forEach(terms -> runs.addAll(NextRun.of(terms.id(), terms.timetable(), now, count)));
    runs.sort(Comparator.comparing(NextRun::due).thenComparing(NextRun::policy));
    session.printer(options).list(runs, NEXT);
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
    var configuration = session.configuration(options);
    var terms = find(configuration, id);
    try (var place = session.operations(configuration, options)) {

      var selected = new AtomicInteger();
      var exitCode =
          session.forEach(
              options,
              configuration,
              host -> {
                var inventory = host.system().outline();
                var forecasts = place.forecasts(host, inventory, session.now());
                var ended = RunNow.run(place.on(host, forecasts, () -> false), terms, inventory);
                selected.addAndGet(ended.selected());
                return RunLine.of(host.name(), ended.report());
              });
      if (ExitCode.isSuccess(exitCode) && selected.get() == 0) {
        throw new StorageException.NotFound(
            "policy '%s' selects no volume, so it protects nothing; correct what 'lumeo policy show %s' lists as its volumes"
                .formatted(id, id));
      }
      return exitCode;
    }
  }
}
