package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/// Measures a master's heap, restart time and Raft snapshot time for a given amount of metadata.
record MetadataSizeBenchmark(Path root, Path scratch) {
  private static final int DATANODES = 12;
  private static final double MIB = 1 << 20;

  List<BenchmarkResult> empty() throws IOException, InterruptedException {
    return measure("no metadata", UnaryOperator.identity());
  }

  List<BenchmarkResult> snapshots(int count) throws IOException, InterruptedException {
    return measure(
        "%,d volumes and as many snapshots".formatted(count),
        metadata -> metadata.addVolumes(count, 1).addSnapshots(count));
  }

  List<BenchmarkResult> extents(int count) throws IOException, InterruptedException {
    return measure("%,d extents".formatted(count), metadata -> metadata.addWrittenExtents(count));
  }

  /// The datanodes do not run, so the master stays in safe mode and does no other work.
  private List<BenchmarkResult> measure(String name, UnaryOperator<SyntheticMetadata> fill)
      throws IOException, InterruptedException {
    try (var master = new MasterProcess(root, scratch)) {
      long estimateBytes = seed(master, fill);
      long startNanos = System.nanoTime();
      master.start("-Xmx" + Math.max(2L << 30, 3 * estimateBytes));
      var restart = time(name + ": restart", startNanos, master.cpuTime());

      var cpuBefore = master.cpuTime();
      startNanos = System.nanoTime();
      long snapshotBytes = master.snapshot();
      var snapshot = time(name + ": snapshot", startNanos, master.cpuTime().minus(cpuBefore));

      var sizes =
          "estimate %.0f MiB, snapshot %.0f MiB"
              .formatted(estimateBytes / MIB, snapshotBytes / MIB);
      var heap =
          ScaleBenchmark.result(name + ": heap", sizes, master.liveHeapBytes() / MIB, " MiB");
      return List.of(heap, snapshot, restart);
    }
  }

  /// Returns the estimated heap usage of the state.
  private static long seed(MasterProcess master, UnaryOperator<SyntheticMetadata> fill)
      throws IOException {
    var metadata = new SyntheticMetadata();
    for (int number = 1; number <= DATANODES; number++) {
      metadata.addDatanode(SyntheticMetadata.datanode(number, "127.0.0.1:" + number, 1));
    }
    var state = fill.apply(metadata).state();
    master.seed(state);
    return state.memory().usedBytes();
  }

  private static BenchmarkResult time(String what, long startNanos, Duration cpuTime) {
    var elapsed = "%.1f s elapsed".formatted((System.nanoTime() - startNanos) / 1e9);
    return ScaleBenchmark.result(what, elapsed, cpuTime.toNanos() / 1e9, " s of CPU time");
  }
}
