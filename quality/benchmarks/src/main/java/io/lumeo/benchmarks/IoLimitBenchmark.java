package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.measurement.JitWarmUp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Measures how closely four connections together meet a volume's limits, and what the accounting
/// costs. A volume without limits skips even that.
final class IoLimitBenchmark {
  private static final long SIZE_BYTES = 1L << 30;
  private static final int ROUNDS = 5;
  private static final int SECONDS = 5;

  private IoLimitBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    try (var pool = LumeoUpTarget.start(lumeo, scratch.resolve("limits"))) {
      pool.lumeo("volume", "create", "data", Long.toString(SIZE_BYTES));
      VolumeFiller.all(pool.uri("data"), SIZE_BYTES);
      return List.of(
          cost(pool),
          accuracy(pool, NbdWorkload.RANDOM_WRITE, 1000, 0, 1000),
          accuracy(pool, NbdWorkload.RANDOM_READ, 20_000, 0, 20_000),
          accuracy(pool, NbdWorkload.SEQUENTIAL_WRITE, 0, 100, 400),
          accuracy(pool, NbdWorkload.SEQUENTIAL_READ, 0, 500, 2000));
    }
  }

  private static BenchmarkResult accuracy(
      LumeoUpTarget pool, NbdWorkload workload, long iops, long mibPerSecond, double expectedRate)
      throws IOException, InterruptedException {
    limit(pool, iops, mibPerSecond);
    var options = new ArrayList<>(workload.options(pool.uri("data"), SIZE_BYTES, SECONDS));
    options.addAll(
        List.of(
            "--thread",
            "--numjobs=4",
            "--iodepth=4",
            "--group_reporting",
            "--ramp_time=1")); // after the burst
    double rate = FioProcess.requestsPerSecond(options);
    return new BenchmarkResult(
        "%s at %s, deviation"
            .formatted(workload.title, iops > 0 ? iops + " IOPS" : mibPerSecond + " MiB/s"),
        "%,.0f/s beside %,.0f/s".formatted(rate, expectedRate),
        100 * Math.abs(rate / expectedRate - 1),
        "%",
        new Target.AtMost(10));
  }

  private static BenchmarkResult cost(LumeoUpTarget pool) throws IOException, InterruptedException {
    JitWarmUp.run(() -> readRate(pool, 0) + readRate(pool, 1_000_000_000));
    var limited = new ArrayList<Double>();
    var unlimited = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      limited.add(readRate(pool, 1_000_000_000));
      unlimited.add(readRate(pool, 0));
    }
    return BenchmarkResult.ratio(
        "4 KiB random read below its limit : without a limit",
        limited,
        unlimited,
        "%,.0f/s"::formatted,
        new Target.None());
  }

  private static double readRate(LumeoUpTarget pool, long maxIops)
      throws IOException, InterruptedException {
    limit(pool, maxIops, 0);
    return NbdWorkload.RANDOM_READ.run(pool.uri("data"), SIZE_BYTES, 2);
  }

  private static void limit(LumeoUpTarget pool, long iops, long mibPerSecond)
      throws IOException, InterruptedException {
    pool.lumeo("volume", "set", "data", "max-iops=" + iops, "max-bandwidth=" + mibPerSecond + "M");
  }
}
