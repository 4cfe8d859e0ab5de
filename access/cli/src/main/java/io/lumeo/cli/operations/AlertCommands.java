package io.lumeo.cli.operations;

import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.alerts.Delivery;
import io.lumeo.alerts.Notice;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.SystemOptions;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo alerts …`
@Command(name = "alerts", synopsisSubcommandLabel = "COMMAND")
record AlertCommands(OperationsSession session) {
  private static final List<Column<Line>> COLUMNS =
      List.of(
          Column.text("SEVERITY", Line::severity),
          Column.text("ALERT", Line::alert),
          Column.text("SINCE", line -> line.since().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("WHAT", Line::title),
          Column.text("MEANS", Line::meaning).ifWide());

  private static final List<Column<Tested>> TESTED =
      List.of(
          Column.text("CHANNEL", Tested::channel),
          Column.text("RESULT", Tested::result),
          Column.text("REASON", Tested::reason));

  /// An alert that fires.
  public record Line(
      String alert,
      String severity,
      Instant since,
      String title,
      String meaning,
      List<String> next,
      Map<String, String> labels,
      String fingerprint) {

    static Line of(Notice notice) {
      return new Line(
          notice.alert().rule(),
          Records.word(notice.severity()),
          notice.begunAt(),
          notice.text().title(),
          notice.text().meaning(),
          notice.text().next(),
          notice.alert().labels(),
          notice.alert().fingerprint());
    }
  }

  @Command(
      name = "list",
      description =
          "Lists what fires and is not silenced, as the agent saw it last, gravest first.")
  void list(
      @Mixin ConfigurationOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "SYSTEM",
              description = "Only of this system (default: of all).")
          @Nullable String system)
      throws StorageFailure, IOException {
    var only = system == null ? null : session.covered(new SystemOptions(options), system);
    var configuration = only == null ? session.configuration(options) : only.configuration();
    var state = session.environment().stateOf(configuration, "alerts");
    if (state.isEmpty()) {
      throw new StorageException.NotFound(
          "no agent has ever looked, so nothing is known to fire; 'lumeo doctor' looks now");
    }
    try (var database = state.get()) {
      var firing =
          new OnDemandMonitoring(configuration, database, List.of())
              .standing(session.now()).stream()
                  .filter(one -> only == null || one.alert().system().equals(only.host()))
                  .toList();
      var changed = firing.stream().map(one -> one.alert().changedAt()).max(Instant::compareTo);
      if (changed.isPresent() && !session.isAgentRunning(configuration)) {
        session
            .console()
            .warn(
                "no agent runs, so these alerts are from its last run and last changed at %s; 'lumeo doctor' looks now"
                    .formatted(changed.get().truncatedTo(ChronoUnit.SECONDS)));
      }
      var lines = firing.stream().map(Line::of).toList();
      var printer = session.printer(options);
      printer.document(
          lines,
          () -> {
            printer.table(lines, COLUMNS);
            lines.forEach(line -> printer.steps(line.title() + ":", line.next()));
          });
    }
  }

  // --- silences

  @Command(
      name = "silence",
      description = {
        "Announces nothing that matches for a while: somebody works on it, or knows.",
        "The silence is written to conf.d/silences.yaml beside the configuration, and put in force."
      })
  int silence(
      @Mixin EditOptions options,
      @Option(
              names = "--for",
              required = true,
              paramLabel = "TIME",
              description = "How long: 2h, 3d.")
          Duration length,
      @Mixin SilenceOptions which)
      throws IOException {
    if (which.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "a silence over everything hides everything; say --on, --object or --rule");
    }
    if (options.reason.isBlank()) {
      throw new StorageException.InvalidArgument("say why, for whoever wonders: --reason TEXT");
    }
    var activation = session.activation(options);
    var from = session.now().truncatedTo(ChronoUnit.SECONDS);
    var until = from.plus(length);
    var silence = new ArrayList<>(which.lines());
    silence.add(SilenceFile.line("from", from.toString()));
    silence.add(SilenceFile.line("until", until.toString()));
    silence.add(SilenceFile.line("author", session.environment().author()));
    silence.add(SilenceFile.line("reason", options.reason));
    var now = activation.file().sources();
    var sources = SilenceFile.in(now).with(silence).replacedIn(now);
    activation.file().parse(sources);
    if (options.dryRun) {
      return session.printer(options).would("be silent until " + until);
    }
    session
        .printer(options)
        .done(
            "silent until " + until,
            activation.replace(now, sources, "silence: " + options.reason));
    return ExitCode.OK.code();
  }

  @Command(
      name = "unsilence",
      description = {
        "Ends the silences that 'lumeo alerts silence' began with the same --on, --object and"
            + " --rule."
      })
  int unsilence(@Mixin EditOptions options, @Mixin SilenceOptions which) throws IOException {
    var activation = session.activation(options);
    var now = activation.file().sources();
    var silences = SilenceFile.in(now);
    var left = silences.without(which.lines());
    var ended = silences.silences().size() - left.silences().size();
    if (ended == 0) {
      throw new StorageException.NotFound(
          silences.silences().isEmpty()
              ? "'lumeo alerts silence' has silenced nothing; others stand in the configuration"
              : "there is no silence for just that; those there are: " + silences.selections());
    }
    var what = ended == 1 ? "1 silence" : ended + " silences";
    if (options.dryRun) {
      return session.printer(options).would("end " + what);
    }
    session
        .printer(options)
        .done(
            what + " ended",
            activation.replace(
                now,
                left.replacedIn(now),
                options.reason.isBlank() ? "silence ended" : "silence ended: " + options.reason));
    return ExitCode.OK.code();
  }

  // --- channels

  /// How a test message went.
  public record Tested(String channel, String result, String reason) {
    static Tested of(Delivery delivery) {
      return new Tested(delivery.channel(), Records.word(delivery.result()), delivery.reason());
    }

    private boolean isDelivered() {
      return result.equals("delivered");
    }
  }

  @Command(
      name = "test",
      description = "Sends a message that says it is a test, to one channel or to all, now.")
  int test(
      @Mixin ConfigurationOptions options,
      @Parameters(arity = "0..1", paramLabel = "CHANNEL", description = "Only to this one.")
          @Nullable String channel)
      throws IOException {
    var configuration = session.configuration(options);
    var chosen =
        configuration.channels().stream()
            .filter(any -> channel == null || any.name().equals(channel))
            .toList();
    if (chosen.isEmpty()) {
      throw new StorageException.NotFound(
          channel == null
              ? "the configuration has no channels"
              : "the configuration has no channel '%s'".formatted(channel));
    }
    var environment = session.environment();
    var tested = new ArrayList<Tested>();
    for (var one : chosen) {
      tested.add(
          Tested.of(
              OnDemandMonitoring.test(
                  one,
                  environment.secrets(),
                  environment.connections().local(false),
                  environment.time())));
    }
    session.printer(options).list(tested, TESTED);
    if (tested.stream().allMatch(Tested::isDelivered)) {
      return ExitCode.OK.code();
    }
    boolean some = tested.stream().anyMatch(Tested::isDelivered);
    return (some ? ExitCode.HALF_DONE : ExitCode.UNEXPECTED).code();
  }
}
