package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The entry point of `./dev bench scale` and `scale-volumes`, which measure the figures of
/// `docs/how-to/cluster-capacity.md`.
public final class ScaleBenchmark {
  private ScaleBenchmark() {}

  /// Measures files.
  public static List<BenchmarkResult> files(Path root, Path scratch)
      throws IOException, InterruptedException {
    return FileScaleBenchmark.run(root, scratch);
  }

  /// Measures volumes, extents and datanodes.
  ///
  /// @param root the repository, which provides a master's JVM options
  public static List<BenchmarkResult> volumes(Path root, Path scratch)
      throws IOException, InterruptedException {
    var results = new ArrayList<>(RequestCostBenchmark.run());
    var sizes = new MetadataSizeBenchmark(root, scratch);
    results.addAll(sizes.empty());
    results.addAll(sizes.snapshots(100_000));
    for (int count : List.of(1_000_000, 10_000_000)) {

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
