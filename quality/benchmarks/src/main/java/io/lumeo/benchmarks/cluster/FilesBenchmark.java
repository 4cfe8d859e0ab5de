package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.measurement.ClusterMeasurements;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// Compares Lumeo's file storage with HDFS and MooseFS. All three start empty, run throughout and
/// alternate on each case.
public record FilesBenchmark(Path root, Path scratch) {
  public List<BenchmarkResult> transfers() throws IOException, InterruptedException {
    return run(EnumSet.complementOf(EnumSet.of(FileBenchmarkCase.LISTING)));
  }

  public List<BenchmarkResult> listing() throws IOException, InterruptedException {
    return run(EnumSet.of(FileBenchmarkCase.LISTING));
  }

  private List<BenchmarkResult> run(Set<FileBenchmarkCase> rows)
      throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    try (var clusters = new ClusterSelection<FileBenchmarkCase>(scratch)) {
      clusters.add("lumeo", home -> new FileWorkloadRunner(new LumeoFileCluster(root, home)));
      clusters.add("hdfs", home -> new HdfsCluster(root, home));
      clusters.add("moosefs", home -> new FileWorkloadRunner(new MooseFsCluster(root, home)));
      for (var row : ClusterSelection.cases(rows)) {
        var rounds = new ClusterMeasurements<>(row, clusters.targets());
        figures.addAll(
            rounds.measure(peer ->
                row == FileBenchmarkCase.LISTING && peer.equals(HdfsCluster.NAME)
                    ? new Target.AtMost(1.5)
                    : row.kind().parity()));
      }
    }
    return figures;
  }
}
