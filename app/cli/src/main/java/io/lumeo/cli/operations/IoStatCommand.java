package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.monitoring.IoStatService;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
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
          + " how long a request has been hanging. '-' means none: no such request, no wait for a"
          + " limit, or no stall. 'n/a' means that the figure is not known.",
      "",
      "Volumes and jobs are listed while they have I/O, the busiest first. An idle volume is listed"
          + " only if a client has it open; that can take a minute or two to show."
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
      converter = CountConverter.class,
      description = "Number of reports (default: until interrupted).")
  private @Nullable Long count;

  @Option(
      names = "--volume",
      paramLabel = "NAME",
      description = "Hide all volumes but this one; repeatable.")
  private List<String> volumes = new ArrayList<>();

  IoStatCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    long reports = Objects.requireNonNullElse(count, interval == null ? 1L : Long.MAX_VALUE);
    var service = new IoStatService(session.context(options), "");
    for (var volume : volumes) {
      service.selectVolume(volume);
    }
    var formatter = new IoStatFormatter(session.printer(options));
    // The output fails when the reader of a pipe has gone.
    for (long i = 0; i < reports && !session.console().out().checkError(); i++) {
      formatter.print(service.next(Objects.requireNonNullElse(interval, Duration.ofSeconds(1))));
    }
    return ExitCode.OK.code();
  }

  /// Parses a number of seconds, as `iostat` takes it, or a duration.
  static final class IntervalConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      var interval = parse(text);
      if (interval.isZero()) {
        throw new TypeConversionException("the interval must be at least one second");
      }
      return interval;
    }

    private static Duration parse(String text) {
      try {
        return new DurationConverter().convert(text.matches("\\d+") ? text + "s" : text);
      } catch (TypeConversionException _) {
        throw new TypeConversionException(
            ("'%s' is not whole seconds or a duration such as 5m; to select a volume, use"
                    + " --volume NAME")
                .formatted(text));
      }
    }
  }

  /// Parses a positive number of reports.
  static final class CountConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      if (!text.matches("0*[1-9]\\d{0,17}")) {
        throw new TypeConversionException(
            ("'%s' is not a number of reports; specify 1 or more, or omit it to run until"
                    + " interrupted")
                .formatted(text));
      }
      return Long.valueOf(text);
    }
  }
}
