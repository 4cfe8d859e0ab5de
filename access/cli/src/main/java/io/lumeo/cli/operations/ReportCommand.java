package io.lumeo.cli.operations;

import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.SystemOptions;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.Glob;
import io.lumeo.configuration.ReportSettings;
import io.lumeo.configuration.ReportSettings.Content;
import io.lumeo.configuration.ReportSettings.Format;
import io.lumeo.configuration.TimetableSettings;
import io.lumeo.reports.HtmlReport;
import io.lumeo.reports.MarkdownReport;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo report`: everything of every host on one page, now.
@Command(name = "report")
final class ReportCommand implements Callable<Integer> {
  private final OperationsSession session;

  @Parameters(
      arity = "0..1",
      paramLabel = "REPORT",
      description =
          "A report of the configuration, or SYSTEM: for all of one system (default: all of everything).")
  private @Nullable String name;

  // Not ConfigurationOptions: a report has its own formats.
  @Option(names = "--config", paramLabel = "FILE", description = ConfigurationOptions.FILE)
  private @Nullable Path file;

  @Option(names = "--dir", paramLabel = "DIR", description = PoolLocation.DIRECTORY)
  private @Nullable Path directory;

  @Option(
      names = "--html",
      description =
          "As a page of HTML that holds all it needs (default: as the report says, else Markdown).")
  private boolean html;

  @Option(
      names = "--period",
      paramLabel = "TIME",
      defaultValue = "7d",
      description = "How far back what was done goes (default: 7d).")
  private Duration period = Duration.ofDays(7);

  @Option(
      names = "--to",
      paramLabel = "FILE",
      description = "Write it there (default: to standard output).")
  private @Nullable Path target;

  @Option(names = "--sudo", description = "Run the hosts' commands through 'sudo -n'.")
  private boolean sudo;

  ReportCommand(OperationsSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    if (name != null && (name.endsWith(":") || name.contains("/"))) {
      var covered = session.covered(new SystemOptions(directory, file), name);
      return report(covered.configuration(), allOf(new Glob(covered.host())));
    }
    var read =
        ConfigurationFile.chosen(file, Optional.ofNullable(directory), session.environment())
            .read();
    return report(read, name == null ? allOf(Glob.ANY) : configured(read));
  }

  private int report(Configuration read, ReportSettings settings)
      throws StorageFailure, IOException {
    var environment = session.environment();
    var state = environment.stateOf(read, "samples");
    if (state.isEmpty()) {
      throw new StorageException.NotFound(
          "nothing was measured yet, so there is nothing to report; see 'lumeo host show'");
    }
    try (var database = state.get()) {
      var hosts = session.open(read, read.hosts(), sudo);
      var polls = HostPoll.all(hosts, environment.time()).stream().map(HostPoll::result).toList();
      var data =
          new OnDemandMonitoring(read, database, polls).report(settings, period, session.now());
      if (!session.isAgentRunning(read)) {
        session
            .console()
            .warn(
                "no agent runs, so the alerts in this report are from its last run; 'lumeo doctor' looks now");
      }
      boolean asHtml = html || settings.format() == Format.HTML;
      write(asHtml ? HtmlReport.of(data) : MarkdownReport.of(data));
    }
    return 0;
  }

  private static ReportSettings allOf(Glob hosts) {
    return new ReportSettings(
        "now",
        new TimetableSettings("@daily", ZoneOffset.UTC, Duration.ZERO, Optional.empty()),
        Format.MARKDOWN,
        EnumSet.allOf(Content.class),
        List.of(hosts),
        List.of());
  }

  private ReportSettings configured(Configuration read) throws StorageException {
    return read.reports().stream()
        .filter(report -> report.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound("the configuration has no report '%s'".formatted(name)));
  }

  private void write(String text) throws IOException {
    if (target != null) {
      Files.writeString(target, text);
    }
    session.console().print(target == null ? text : "written to %s%n".formatted(target));
  }
}
