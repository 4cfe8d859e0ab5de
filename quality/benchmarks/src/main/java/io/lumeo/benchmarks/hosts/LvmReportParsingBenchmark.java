package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.Medians;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.testing.SyntheticLvmHost;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// Measures the CPU time to turn a large recorded LVM report into an inventory, after warm-up.
public final class LvmReportParsingBenchmark {
  private static final int VOLUMES = 10_000;
  private static final int WARM_UPS = 3;
  private static final int ROUNDS = 9;

  private LvmReportParsingBenchmark() {}

  public static List<BenchmarkResult> run(Path scratch) throws IOException {
    var system =
        new LvmStorageSystem(
            "many",
            new SyntheticLvmHost(VOLUMES),
            scratch.resolve("digest"),
            LvmDriverConfig.defaults(),
            InstantSource.system(),
            RandomGenerator.getDefault());
    var millis = new ArrayList<Double>();
    for (int round = -WARM_UPS; round < ROUNDS; round++) {
      var spent = digest(system);
      if (round >= 0) {
        millis.add(spent);
      }
    }
    var slowest = millis.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    return List.of(
        BenchmarkProgressLog.logged(
            new BenchmarkResult(
                "10,000 volumes digested, our own time",
                "%.0f ms, the slowest of %d %.0f ms"
                    .formatted(Medians.median(millis), ROUNDS, slowest),
                slowest,
                " ms",
                new Target.AtMost(1000))));
  }

  private static double digest(LvmStorageSystem system) throws IOException {
    var threads = ManagementFactory.getThreadMXBean();
    var began = threads.getCurrentThreadCpuTime();
    var volumes = system.inventory().volumes().size();
    var spent = threads.getCurrentThreadCpuTime() - began;
    if (volumes != VOLUMES) {
      throw new IOException("of %d volumes %d were seen".formatted(VOLUMES, volumes));
    }
    return spent / 1e6;
  }
}
