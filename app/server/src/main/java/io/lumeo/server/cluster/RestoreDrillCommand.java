package io.lumeo.server.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ProgressBar;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.node.RestoreDrill;
import io.lumeo.common.DurableFiles;
import io.lumeo.server.ServerLog;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster drill`: restores a backup into a second cluster, verifies it, and reports.
@Command(
    footer = {
      "",
      "The temporary cluster runs in this process, has its own certificates, and cannot"
          + " contact the original cluster. It is deleted afterwards."
    })
public final class RestoreDrillCommand implements Callable<Integer> {
  private final ProcessEnvironment environment;
  private final CliConsole console;
  private final StringBuilder text = new StringBuilder();

  @Parameters(
      paramLabel = "BACKUP",
      description =
          "Data backup to test. If this is a directory or s3://BUCKET/PREFIX of backups,"
              + " the latest is used.")
  private String backup = "";

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Report file (default: dr_report.txt).")
  private Path report = Path.of("dr_report.txt");

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Scratch directory, large enough for one copy of all data (default: the report's"
              + " directory).")
  private @Nullable Path scratch;

  public RestoreDrillCommand(ProcessEnvironment environment, CliConsole console) {
    this.environment = environment;
    this.console = console;
  }

  /// First marks the report as unfinished, so that an earlier success is never mistaken for this
  /// drill's result.
  @Override
  public Integer call() throws IOException {
    long began = System.nanoTime();
    var file = report.toAbsolutePath();
    print("drill:   " + Instant.now().truncatedTo(ChronoUnit.SECONDS));
    write(file, "result:  NOT FINISHED\n");
    var directory = scratch != null ? scratch : requireNonNull(file.getParent());
    try (var _ = ServerLog.begin(directory);
        var place = ClusterBackupLocation.of(backup, environment.environment());
        var bar = new ProgressBar(console.err(), console.interactive())) {
      place.reportRetriesTo(bar);
      var opened = place.openData();
      print("backup:  " + opened.location());
      RestoreDrill.run(opened, directory, step -> print(step, bar), bar);
    } catch (IOException e) {
      write(file, "result:  FAILED: %s\n".formatted(e.getMessage()));
      throw e;
    }
    print("result:  passed in " + seconds(Duration.ofNanos(System.nanoTime() - began)));
    write(file, "");
    return ExitCode.OK.code();
  }

  /// Closing takes the bar off the line; it is drawn again at its next report.
  private void print(RestoreDrill.DrillStep step, ProgressBar bar) {
    bar.close();
    print("%7s  %s".formatted(seconds(step.duration()), step.description()));
  }

  private void print(String line) {
    text.append(line).append('\n');
    console.print(line + "\n");
  }

  private void write(Path file, String end) throws IOException {
    DurableFiles.export(file, out -> out.write((text + end).getBytes(StandardCharsets.UTF_8)));
  }

  private static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f s", time.toMillis() / 1e3);
  }
}
