package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.service.monitoring.AlertService;
import io.lumeo.service.monitoring.AlertService.Line;
import io.lumeo.service.monitoring.AlertService.Tested;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo alerts …`
@Command(name = "alerts", synopsisSubcommandLabel = "COMMAND")
record AlertCommands(CliSession session) {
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
    var lines = new AlertService(session.context(options)).firing(system);
    var printer = session.printer(options);
    printer.document(
        lines,
        () -> {
          printer.table(lines, COLUMNS);
          lines.forEach(line -> printer.steps(line.title() + ":", line.next()));
        });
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
    var silenced =
        new AlertService(session.context(options)).silence(which.scope(), length, options.reason);
    var until = "silent until " + silenced.until();
    return session.finish(options, "be " + until, until, silenced.version());
  }

  @Command(
      name = "unsilence",
      description = {
        "Ends the silences that 'lumeo alerts silence' began with the same --on, --object and"
            + " --rule."
      })
  int unsilence(@Mixin EditOptions options, @Mixin SilenceOptions which) throws IOException {
    var ended = new AlertService(session.context(options)).unsilence(which.scope(), options.reason);
    var what = ended.count() == 1 ? "1 silence" : ended.count() + " silences";
    return session.finish(options, "end " + what, what + " ended", ended.version());
  }

  @Command(
      name = "test",
      description = "Sends a message that says it is a test, to one channel or to all, now.")
  int test(
      @Mixin ConfigurationOptions options,
      @Parameters(arity = "0..1", paramLabel = "CHANNEL", description = "Only to this one.")
          @Nullable String channel)
      throws IOException {
    var tested = new AlertService(session.context(options)).test(channel);
    session.printer(options).list(tested, TESTED);
    if (tested.stream().allMatch(Tested::isDelivered)) {
      return ExitCode.OK.code();
    }
    return (tested.stream().anyMatch(Tested::isDelivered)
            ? ExitCode.HALF_DONE
            : ExitCode.UNEXPECTED)
        .code();
  }
}
