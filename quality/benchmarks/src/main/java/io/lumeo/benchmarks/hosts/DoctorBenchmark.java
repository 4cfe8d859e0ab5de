package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.Medians;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Measures the run time of a `lumeo doctor` process.
public final class DoctorBenchmark {
  private static final int VOLUMES = 200;
  private static final int STARTS = 11;

  /// The exit code for detected problems.
  private static final int BITES = 14;

  private DoctorBenchmark() {}

  public static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var host = RecordedHost.create(scratch.resolve("doctor"), VOLUMES);
    host.check(lumeo);
    var command = host.on(lumeo.toString(), "doctor");
    var seconds = new ArrayList<Double>();
    for (int i = 0; i < STARTS; i++) {
      var began = System.nanoTime();
      BenchmarkSubprocess.run(Set.of(0, BITES), command);
      seconds.add((System.nanoTime() - began) / 1e9);
    }
    return List.of(
        BenchmarkProgressLog.logged(
            new BenchmarkResult(
                "`lumeo doctor`, 200 volumes",
                "median of " + STARTS,
                Medians.median(seconds),
                " s",
                new Target.AtMost(2))));
  }
}
