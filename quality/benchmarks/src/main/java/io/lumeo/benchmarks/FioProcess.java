package io.lumeo.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Runs fio and reads what it measured.
public final class FioProcess {
  /// Where fio's terse output, version 3, has the requests per second of reads and of writes.
  private static final int READ_IOPS = 7;

  private static final int WRITE_IOPS = 48;

  /// Where it has the longest time that a write took, in microseconds.
  private static final int SLOWEST_WRITE = 79;

  private FioProcess() {}

  /// Reads and writes together, of one job or one group of jobs.
  public static double requestsPerSecond(List<String> options)
      throws IOException, InterruptedException {
    return rateOf(Stream.concat(Stream.of("fio"), options.stream()).toList());
  }

  /// The same of a whole command, in which `fio` is a word.
  public static double rateOf(List<String> command) throws IOException, InterruptedException {
    var fields = fields(command);
    return Double.parseDouble(fields[READ_IOPS]) + Double.parseDouble(fields[WRITE_IOPS]);
  }

  /// The longest time that a write of this command took.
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
