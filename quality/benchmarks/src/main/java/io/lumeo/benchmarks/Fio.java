package io.lumeo.benchmarks;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/// Runs fio and reads what it measured.
final class Fio {
  /// Where fio's terse output, version 3, has the requests per second of reads and of writes.
  private static final int READ_IOPS = 7;

  private static final int WRITE_IOPS = 48;

  private Fio() {}

  /// Reads and writes together, of one job or one group of jobs.
  static double requestsPerSecond(List<String> options) throws IOException, InterruptedException {
    var fio = Stream.of("fio", "--output-format=terse", "--terse-version=3", "--randrepeat=0");
    var fields =
        Program.run(Stream.concat(fio, options.stream()).toArray(String[]::new))
            .lines()
            .filter(line -> line.startsWith("3;"))
            .findFirst()
            .orElseThrow()
            .split(";", -1);
    return Double.parseDouble(fields[READ_IOPS]) + Double.parseDouble(fields[WRITE_IOPS]);
  }
}
