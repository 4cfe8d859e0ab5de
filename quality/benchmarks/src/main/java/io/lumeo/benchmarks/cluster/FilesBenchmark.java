package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.DirectoryCleaner;
import java.io.IOException;
import java.nio.file.Files;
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
    var directory = within(scratch, "files");
    try (var ours = new FileWorkloadRunner(new LumeoFileCluster(root, within(directory, "lumeo")));
        var hdfs = new HdfsCluster(root, within(directory, "hdfs"));
        var moose =
            new FileWorkloadRunner(new MooseFsCluster(root, within(directory, "moosefs")))) {
      for (var row : rows) {
        var rounds = ClusterMeasurements.of(row, List.of(ours, hdfs, moose));
        figures.add(rounds.beside(hdfs));
        figures.add(rounds.beside(moose));
      }
    }
    DirectoryCleaner.delete(directory);
    return figures;
  }

  private static Path within(Path directory, String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }
}
