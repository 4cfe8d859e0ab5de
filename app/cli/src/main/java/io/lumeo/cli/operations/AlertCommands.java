package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.monitoring.AlertRow;
import io.lumeo.service.monitoring.AlertService;
import io.lumeo.service.monitoring.ChannelTestService;
import io.lumeo.service.monitoring.ChannelTestService.ChannelTestResult;
import io.lumeo.service.monitoring.SilenceService;
import io.lumeo.service.monitoring.SilenceService.SilenceView;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo alerts`: lists and silences alerts, and tests channels.
@Command(name = "alerts", synopsisSubcommandLabel = "COMMAND")
record AlertCommands(CliSession session) {
  private static final List<Column<AlertRow>> COLUMNS =
      List.of(
          Column.text("SEVERITY", AlertRow::severity),
          Column.text("ALERT", AlertRow::alert),
          Column.text("SINCE", line -> line.since().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("SUMMARY", AlertRow::title),
          Column.text("IMPACT", AlertRow::meaning).ifWide());

  private static final List<Column<SilenceView>> SILENCES =
      List.of(
          Column.text("ID", SilenceView::id),
              Column.text("ACTIVE", line -> line.isActive() ? "yes" : "no"),
          Column.text("UNTIL", line -> line.until().truncatedTo(ChronoUnit.SECONDS)),
              Column.text("AUTHOR", SilenceView::author),
          Column.text("REASON", SilenceView::comment),
              Column.text("MATCHERS", line -> String.join(" ", line.matchers())));

  private static final List<Column<ChannelTestResult>> TESTED =
      List.of(
          Column.text("CHANNEL", ChannelTestResult::channel),
          Column.text("RESULT", ChannelTestResult::result),
          Column.text("RECEIVES", ChannelTestResult::receives),
          Column.text("REASON", ChannelTestResult::reason));

  @Command(
      name = "list",
      description = "List firing alerts that are not silenced, most severe first.")
  void list(
      @Mixin CliConfigurationOptions options,
      @Parameters(arity = "0..1", paramLabel = "SYSTEM", description = "Show only this system.")
          @Nullable String system)
      throws IOException {
    var lines = AlertRow.active(new AlertService(session.context(options)).list(system));
    var printer = session.printer(options);
    printer.document(
        lines,
        () -> {
          printer.table(lines, COLUMNS);
          lines.forEach(line -> printer.steps(line.title() + ":", explanation(line)));
        });
  }

  private static List<String> explanation(AlertRow alert) {
    var cause = Stream.of(alert.problem().detail()).filter(detail -> !detail.isEmpty());
    return Stream.concat(alert.next().stream(), cause.map("Cause: "::concat)).toList();
  }

  // --- silences

  @Command(name = "silence", description = "Silence matching alerts for a period.")
  int silence(
      @Mixin ConfigEditOptions options,
      @Option(
              names = "--for",
              required = true,
              paramLabel = "TIME",
              description = "Duration, such as 2h or 3d.")
          Duration length,
      @Mixin AlertSilenceOptions which)
      throws IOException {
    var silence =
        new SilenceService(session.context(options)).add(which.scope(), length, options.reason);
    return session.finish(
        options,
        "silence alerts until " + silence.until(),
        "silenced until " + silence.until(),
        Map.of("silences", List.of(silence)));
  }

  @Command(
      name = "silences",
      description = "List silences, including those created in the console.")
  void silences(@Mixin CliConfigurationOptions options) throws IOException {
    session.printer(options).list(new SilenceService(session.context(options)).list(), SILENCES);
  }

  @Command(
      name = "unsilence",
      description = "End a silence by its ID, or by its --on, --object and --rule values.")
  int unsilence(
      @Mixin ConfigEditOptions options,
      @Mixin AlertSilenceOptions which,
      @Parameters(arity = "0..1", paramLabel = "ID", description = "ID of the silence.")
          @Nullable String id)
      throws IOException {
    if ((id == null) == which.scope().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "specify either the ID of a silence, or at least one of --on, --object and --rule");
    }
    var service = new SilenceService(session.context(options));
    var ended =
        id == null ? service.end(which.scope(), options.reason) : service.end(id, options.reason);
    var what = HumanFormat.count(ended.size(), "silence");
    return session.finish(options, "end " + what, what + " ended", Map.of("silences", ended));
  }

  @Command(name = "test", description = "Send a test notification.")
  int test(
      @Mixin CliConfigurationOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "CHANNEL",
              description = "Channel name (default: all).")
          @Nullable String channel)
      throws IOException {
    var tested = new ChannelTestService(session.context(options)).test(channel);
    session.printer(options).list(tested, TESTED);
    if (tested.stream().allMatch(ChannelTestResult::isDelivered)) {
      return ExitCode.OK.code();
    }
    return (tested.stream().anyMatch(ChannelTestResult::isDelivered)
            ? ExitCode.PARTIAL
            : ExitCode.UNEXPECTED)
        .code();
  }
}
