package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.Figure;
import io.lumeo.benchmarks.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// Lumeo's files beside those of HDFS and MooseFS. All three are new, run from the beginning to the
/// end, and take turns at each row.
public record FilesBenchmark(Path root, Path scratch) {
  public List<Figure> transfers() throws IOException, InterruptedException {
    return run(EnumSet.complementOf(EnumSet.of(FileRow.LISTING)));
  }

  public List<Figure> listing() throws IOException, InterruptedException {
    return run(EnumSet.of(FileRow.LISTING));
  }

  private List<Figure> run(Set<FileRow> rows) throws IOException, InterruptedException {
    var figures = new ArrayList<Figure>();
    var directory = within(scratch, "files");
    try (var ours = new FileJobs(new LumeoFiles(root, within(directory, "lumeo")));
        var hdfs = new HdfsCluster(root, within(directory, "hdfs"));
        var moose = new FileJobs(new MooseFiles(root, within(directory, "moosefs")))) {
      for (var row : rows) {
        var rounds = Rounds.of(row, List.of(ours, hdfs, moose));
        figures.add(rounds.beside(hdfs));
        figures.add(rounds.beside(moose));
      }
    }
    Trees.delete(directory);
    return figures;
  }

  private static Path within(Path directory, String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }
}
