package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The entry point of `./dev bench scale`, which measures the figures of
/// `docs/how-to/cluster-capacity.md`.
public final class ScaleBenchmark {
  private ScaleBenchmark() {}

  /// Runs all measurements.
  ///
  /// @param root the repository, which provides a master's JVM options
  /// @throws IOException if a master fails
  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var results = new ArrayList<>(RequestCostBenchmark.run());
    var sizes = new MetadataSizeBenchmark(root, scratch);
    results.addAll(sizes.empty());
    results.addAll(sizes.snapshots(100_000));
    for (int count : List.of(1_000_000, 10_000_000)) {
      results.addAll(sizes.files(count));
      results.addAll(sizes.extents(count));
    }
    for (int datanodes : List.of(100, 1000)) {
      results.addAll(HeartbeatBenchmark.run(new MasterProcess(root, scratch), datanodes));
    }
    return results;
  }

  static BenchmarkResult result(String what, String measured, double value, String unit) {
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(what, measured, value, unit, new BenchmarkResult.Target.None()));
  }
}
