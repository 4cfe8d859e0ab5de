package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Compares a Lumeo cluster with Ceph, HDFS and three local writers. All systems run throughout and
/// alternate on each case.
public final class ClusterBenchmark {
  private static final double START_SECONDS = 10;
  private static final double REPAIR_SECONDS = 30;
  private static final double LEADER_PAUSE_MILLIS = 2_000;

  private final Path root;
  private final Path scratch;

  public ClusterBenchmark(Path root, Path scratch) {
    this.root = root;
    this.scratch = scratch;
  }

  public List<BenchmarkResult> run() throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    try (var ours = contestant("lumeo");
        var ceph = contestant("ceph");
        var hdfs = contestant("hdfs");
        var plain = contestant("plain")) {
      for (var row : VolumeBenchmarkCase.values()) {
        var rounds = ClusterMeasurements.of(row, List.of(ours, ceph, hdfs, plain));
        figures.add(rounds.beside(ceph));
        figures.add(rounds.beside(hdfs));
        if (plain.unsupportedReason(row).isEmpty()) {
          figures.add(rounds.beside(plain, new Target.None()));
        }
        promise(row, rounds.ourMedian()).ifPresent(figures::add);
      }
    }
    return figures;
  }

  /// Measures one system. Without a peer, nothing is added to the report.
  ///
  /// @param system `lumeo`, `ceph`, `hdfs` or `plain`
  public List<BenchmarkResult> alone(String system) throws IOException, InterruptedException {
    try (var one = contestant(system)) {
      for (var row : VolumeBenchmarkCase.values()) {
        ClusterMeasurements.of(row, List.of(one));
      }
    }
    return List.of();
  }

  private ClusterBenchmarkTarget<? super VolumeBenchmarkCase> contestant(String system)
      throws IOException {
    var directory = Files.createDirectory(scratch.resolve(system));
    return switch (system) {
      case "lumeo" ->
          new VolumeWorkloadRunner(new LumeoBenchmarkCluster(root.resolve("bin/lumeo"), directory));
      case "ceph" -> new VolumeWorkloadRunner(new CephBenchmarkCluster(root, directory));
      case "hdfs" -> new HdfsCluster(root, directory);
      case "plain" -> new LocalWriteBaseline(directory);
      default -> throw new IllegalArgumentException("no system " + system);
    };
  }

  /// Returns the result against an absolute time target, if the case has one.
  private static Optional<BenchmarkResult> promise(VolumeBenchmarkCase row, double value) {
    return switch (row) {
      case START ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " s", new Target.AtMost(START_SECONDS)));
      case REPAIR ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " s", new Target.AtMost(REPAIR_SECONDS)));
      case LEADER_KILLED_GROWING ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " ms", new Target.AtMost(LEADER_PAUSE_MILLIS)));
      default -> Optional.empty();
    };
  }
}
