package io.lumeo.benchmarks;

import io.lumeo.benchmarks.measurement.BenchmarkSample.Work;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Runs fio and parses its results.
public final class FioProcess {
  /// The indexes of read and write IOPS in fio's terse output, version 3. Each is followed by the
  /// run time in milliseconds.
  private static final int READ_IOPS = 7;

  private static final int WRITE_IOPS = 48;

  /// The index of the maximum write latency, in microseconds.
  private static final int SLOWEST_WRITE = 79;

  private FioProcess() {}

  /// Returns the combined read and write IOPS of one job or job group.
  public static double requestsPerSecond(List<String> options)
      throws IOException, InterruptedException {
    return run(Stream.concat(Stream.of("fio"), options.stream()).toList()).perSecond();
  }

  /// Runs a full command line that invokes `fio`, and returns its reads and writes.
  public static Work run(List<String> command) throws IOException, InterruptedException {
    var fields = fields(command);
    double rate = Double.parseDouble(fields[READ_IOPS]) + Double.parseDouble(fields[WRITE_IOPS]);
    double seconds =
        Math.max(Long.parseLong(fields[READ_IOPS + 1]), Long.parseLong(fields[WRITE_IOPS + 1]))
            / 1e3;
    return new Work(rate * seconds, seconds);
  }

  /// Returns the command's maximum write latency.
  public static double slowestWriteMillis(List<String> command)
      throws IOException, InterruptedException {
    return Double.parseDouble(fields(command)[SLOWEST_WRITE]) / 1000;
  }

  private static String[] fields(List<String> command) throws IOException, InterruptedException {
    var terse = new ArrayList<>(command);
    terse.addAll(
        command.indexOf("fio") + 1,
        List.of("--output-format=terse", "--terse-version=3", "--randrepeat=0"));
    return BenchmarkSubprocess.run(terse)
        .lines()
        .filter(line -> line.startsWith("3;"))
        .findFirst()
        .orElseThrow()
        .split(";", -1);
  }
}
