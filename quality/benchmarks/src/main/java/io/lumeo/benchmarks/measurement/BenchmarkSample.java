package io.lumeo.benchmarks.measurement;

import io.lumeo.benchmarks.ProcessStats;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The outcome of one round on one system.
///
/// @param value in the unit of the case
/// @param cpuSeconds the CPU time per operation or MiB; NaN if it was not measured
public record BenchmarkSample(double value, double cpuSeconds) {
  /// The work of a round.
  ///
  /// @param count the number of operations or MiB
  public record Work(double count, double seconds) {
    public double perSecond() {
      return count / seconds;
    }
  }

  /// Runs one round.
  public interface Load {
    Work run() throws IOException, InterruptedException;
  }

  /// Creates a sample without CPU time.
  public static BenchmarkSample of(double value) {
    return new BenchmarkSample(value, Double.NaN);
  }

  /// Measures the rate and CPU time of a load. The CPU time includes that of the commands that the
  /// load runs, because librbd does inside fio what Lumeo does in a gateway.
  ///
  /// @param pids all processes of the system
  public static BenchmarkSample of(List<Long> pids, Load load)
      throws IOException, InterruptedException {
    var before = cpuTime(pids);
    var work = load.run();
    var used = cpuTime(pids).minus(before);
    return new BenchmarkSample(work.perSecond(), used.toNanos() / 1e9 / work.count());
  }

  private static Duration cpuTime(List<Long> pids) throws IOException {
    var total = ProcessStats.times(ProcessHandle.current().pid()).children();
    for (long pid : pids) {
      total = total.plus(ProcessStats.times(pid).own());
    }
    return total;
  }
}
