package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.monitoring.IoStatService;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/// `lumeo iostat`: shows the I/O rates and latencies of a system.
@Command(
    name = "iostat",
    footer = {
      "",
      "Every report covers its own interval, never the time since a start. R, W and F are reads,"
          + " writes and flushes. WAIT is the mean latency, and P99 an upper bound of the 99th"
          + " percentile. LIMIT is the share of the time spent waiting for an I/O limit. STALL is"
          + " how long a request has been hanging. '-' means that there was no such request, and"
          + " 'n/a' that the figure is not known."
    })
final class IoStatCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private StorageSystemOptions options = new StorageSystemOptions();

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "INTERVAL",
      converter = IntervalConverter.class,
      description =
          "Seconds between reports, or a duration such as 5m (default: one report of one second).")
  private @Nullable Duration interval;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "COUNT",
      description = "Number of reports (default: until interrupted).")
  private @Nullable Long count;

  IoStatCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageSystemException, IOException {
    long reports = Objects.requireNonNullElse(count, interval == null ? 1L : Long.MAX_VALUE);
    if (reports < 1) {
      throw new StorageException.InvalidArgument(
          "invalid count %d: must be at least 1".formatted(reports));
    }
    var service = new IoStatService(session.context(options), "");
    var printer = session.printer(options);
    var formatter = new IoStatFormatter(printer);
    // The output fails when the reader of a pipe has gone.
    for (long i = 0; i < reports && !session.console().out().checkError(); i++) {
      var report = service.next(Objects.requireNonNullElse(interval, Duration.ofSeconds(1)));
      printer.document(report, () -> formatter.print(report));
    }
    return ExitCode.OK.code();
  }

  /// Parses a number of seconds, as `iostat` takes it, or a duration.
  static final class IntervalConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      var interval = new DurationConverter().convert(text.matches("\\d+") ? text + "s" : text);
      if (interval.isZero()) {
        throw new TypeConversionException("the interval must be at least one second");
      }
      return interval;
    }
  }
}
