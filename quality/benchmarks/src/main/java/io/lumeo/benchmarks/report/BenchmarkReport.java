package io.lumeo.benchmarks.report;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Records runs in `benchmarks.tsv`, and renders `benchmarks.md` from it. Each chart and table
/// names its build, because a release reruns only the parts whose code has changed.
///
/// @param docs the directory of both files
public record BenchmarkReport(Path docs) {
  private static final List<BenchmarkChart> CHARTS =
      List.of(
          new BenchmarkChart("peers", "qemu-nbd qcow2", "A pool, compared with qemu-nbd on qcow2"),
          new BenchmarkChart(
              "cluster-volumes", "Ceph, secure", "Cluster volumes, compared with encrypted Ceph"),
          new BenchmarkChart("cluster-s3", "MinIO", "S3, compared with MinIO"),
          new BenchmarkChart(
              "cluster-s3", "SeaweedFS", "S3, compared with SeaweedFS", "cluster-s3-seaweedfs"),
          new BenchmarkChart("cluster-files", "HDFS", "Files, compared with HDFS"));

  private record Table(String part, String title) {}

  /// The tables that follow the charts.
  private static final List<Table> TABLES =
      List.of(
          new Table(
              "cluster-clients", "The upload command and the mount, compared with rclone on MinIO"),
          new Table("cluster-scaling", "Six datanodes, compared with three"),
          new Table("cluster-commits", "A volume beside uploads"),
          new Table("cluster-fill", "A bucket that fills"),
          new Table("replication", "Replication over SSH"),
          new Table("mounted", "Mounted volumes"),
          new Table("process", "The start of a command, and a server's memory"));

  /// A comparison with an earlier release finds regressions, and stays in the raw results.
  private static final Pattern EARLIER_RELEASE = Pattern.compile(" : \\d+\\.\\d+\\.\\d+$");

  private static final String INTRODUCTION =
      """
      # Benchmarks

      `./dev bench` generates this page from the [raw results](benchmarks.tsv), which also have other peers, CPU time, memory and recovery times.
      See the [methods](design/benchmark-methods.md), and the [measurements by script](reference/measurements.md).

      A bar is Lumeo's rate divided by the peer's, so right of 1× is faster. A black mark is the target. Both systems run alternately, with all nodes on
      one machine. The result is the median of the rounds' ratios, so it can differ from the ratio of the medians in parentheses.
      """;

  /// Replaces the earlier results of the run's part, and renders the page.
  public void add(BenchmarkRun run) throws IOException {
    var runs = new ArrayList<>(resultFile().read());
    runs.removeIf(earlier -> earlier.part().equals(run.part()));
    runs.add(run);
    resultFile().write(runs);
    render();
  }

  /// Writes the page and its charts, and deletes the charts that have no results.
  public void render() throws IOException {
    var runs = resultFile().read();
    var page = new StringBuilder(INTRODUCTION);
    runs.stream()
        .filter(run -> run.part().equals("disk"))
        .forEach(run -> page.append(table("A pool on a disk, with a cold cache", run)));
    Files.createDirectories(docs.resolve("images"));
    for (var chart : CHARTS) {
      page.append(writeChart(chart, runs));
    }
    for (var table : TABLES) {
      runs.stream()
          .filter(run -> run.part().equals(table.part()))
          .forEach(run -> page.append(table(table.title(), run)));
    }
    page.append(index(runs));
    Files.writeString(docs.resolve("benchmarks.md"), page);
  }

  /// Returns the chart's section, which is empty if none of the runs has its results.
  private String writeChart(BenchmarkChart chart, List<BenchmarkRun> runs) throws IOException {
    var file = docs.resolve(chart.file());
    var run = runs.stream().filter(it -> !chart.rates(it).isEmpty()).findFirst().orElse(null);
    if (run == null) {
      Files.deleteIfExists(file);
      return "";
    }
    Files.writeString(file, chart.svg(run));
    return "\n## %1$s\n\n![%1$s](%2$s)\n\n%3$s\n"
        .formatted(chart.title(), chart.file(), provenance(run));
  }

  private static String provenance(BenchmarkRun run) {
    return "Measured with build %s on %s; %s."
        .formatted(run.build(), run.date(), run.environment());
  }

  /// For a part with several peers.
  private static String table(String title, BenchmarkRun run) {
    var table = new StringBuilder("\n## %s\n\n%s\n\n".formatted(title, provenance(run)));
    table.append(
        "| measurement : peer | medians | result | target | |\n| --- | --- | --- | --- | --- |\n");
    run.results().stream()
        .filter(result -> !EARLIER_RELEASE.matcher(result.what()).find())
        .forEach(result -> table.append(result.row()).append('\n'));
    return table.toString();
  }

  private static String index(List<BenchmarkRun> runs) {
    var table = new StringBuilder("\n## All parts\n\n");
    table.append("| part | build | date | targets reached |\n| --- | --- | --- | --- |\n");
    for (var run : runs) {
      var targeted =
          run.results().stream().filter(it -> !(it.target() instanceof Target.None)).toList();
      long reached = targeted.stream().filter(BenchmarkResult::reached).count();
      table.append(
          "| `%s` | %s | %s | %s |\n"
              .formatted(
                  run.part(),
                  run.build(),
                  run.date(),
                  targeted.isEmpty() ? "–" : reached + " of " + targeted.size()));
    }
    return table.toString();
  }

  private BenchmarkResultFile resultFile() {
    return new BenchmarkResultFile(docs.resolve("benchmarks.tsv"));
  }
}
