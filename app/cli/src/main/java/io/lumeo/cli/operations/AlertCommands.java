package io.lumeo.cli.operations;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.monitoring.AlertService;
import io.lumeo.service.monitoring.AlertService.AlertRow;
import io.lumeo.service.monitoring.AlertService.ChannelTestResult;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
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
      throws StorageSystemException, IOException {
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
        "Silence matching alerts for a period.",
        "The silence is written to conf.d/silences.yaml and applied."
      })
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
    var silenced =
        new AlertService(session.context(options)).silence(which.scope(), length, options.reason);
    var until = "silenced until " + silenced.until();
    return session.finish(
        options, "silence alerts until " + silenced.until(), until, silenced.version());
  }

  @Command(
      name = "unsilence",
      description = {"Remove the silences created with the same --on, --object and --rule values."})
  int unsilence(@Mixin ConfigEditOptions options, @Mixin AlertSilenceOptions which)
      throws IOException {
    var ended = new AlertService(session.context(options)).unsilence(which.scope(), options.reason);
    var what = HumanFormat.count(ended.count(), "silence");
    return session.finish(options, "end " + what, what + " ended", ended.version());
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
    var tested = new AlertService(session.context(options)).test(channel);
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
