package io.lumeo.cli.operations;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.OutputOption;
import io.lumeo.cli.PoolLocationOptions;
import io.lumeo.common.DurableFiles;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.monitoring.ReportService;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo report`: generates a report of all hosts.
@Command(name = "report")
final class ReportCommand implements Callable<Integer> {
  private final CliSession session;

  @Parameters(
      arity = "0..1",
      paramLabel = "REPORT",
      description =
          "Name of a configured report, or 'SYSTEM:' to report on one system (default: a"
              + " full report).")
  private @Nullable String name;

  // Not CliConfigurationOptions: a report has its own formats.
  @Option(names = "--config", paramLabel = "FILE", description = CliConfigurationOptions.FILE)
  private @Nullable Path file;

  @Option(names = "--dir", paramLabel = "DIR", description = PoolLocationOptions.DIRECTORY)
  private @Nullable Path directory;

  @Option(
      names = "--html",
      description = "Write self-contained HTML (default: the configured format, or Markdown).")
  private boolean html;

  @Option(
      names = "--period",
      paramLabel = "TIME",
      defaultValue = "7d",
      description = "Period of activity to include (default: 7d).")
  private Duration period = Duration.ofDays(7);

  @Option(
      names = "--to",
      paramLabel = "FILE",
      description = "Output file (default: standard output).")
  private @Nullable Path target;

  @Option(names = "--sudo", description = "Run the hosts' commands through 'sudo -n'.")
  private boolean sudo;

  ReportCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    var selector = StorageSystemSelector.of(directory, file).withHost(null, sudo);
    write(
        new ReportService(session.context(selector, new OutputOption(), false, false))
            .create(name, period, html));
    return 0;
  }

  private void write(String text) throws IOException {
    if (target != null) {
      DurableFiles.export(
          Files.isRegularFile(target) ? target.toRealPath() : target, // a link stays
          out -> out.write(text.getBytes(StandardCharsets.UTF_8)));
    }
    session.console().print(target == null ? text : "written to %s%n".formatted(target));
  }
}
