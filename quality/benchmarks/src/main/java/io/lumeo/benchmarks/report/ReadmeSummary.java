package io.lumeo.benchmarks.report;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.Medians;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The table of headline figures in both READMEs. A row covers all rates that one part has against
/// one peer, so it cannot omit the worst.
///
/// @param root the repository
public record ReadmeSummary(Path root) {
  private record Row(String part, String peer, String english, String chinese) {}

  private static final List<Row> ROWS =
      List.of(
          new Row(
              "disk",
              "qcow2",
              "A pool with a cold cache, to `qemu-nbd` with qcow2",
              "冷缓存的存储池，对比 `qemu-nbd`（qcow2）"),
          new Row(
              "peers",
              "qemu-nbd qcow2",
              "One volume, to `qemu-nbd` with a cached qcow2",
              "单个卷，对比 `qemu-nbd`（已缓存的 qcow2）"),
          new Row("mounted", "dm-thin", "A mounted volume, to dm-thin", "已挂载的卷，对比 dm-thin"),
          new Row("mounted", "loop file", "A mounted volume, to a loop file", "已挂载的卷，对比 loop 文件"),
          new Row(
              "cluster-volumes",
              "Ceph, secure",
              "Cluster volumes, to encrypted Ceph",
              "集群卷，对比加密的 Ceph"),
          new Row("cluster-s3", "MinIO", "S3, to MinIO", "S3，对比 MinIO"),
          new Row("cluster-s3", "SeaweedFS", "S3, to SeaweedFS", "S3，对比 SeaweedFS"));

  /// The results for which less is better.
  private static final Pattern COST = Pattern.compile("CPU time|memory|written to disk");

  /// The rows below the table's head, which follows the marker.
  private static final Pattern BODY =
      Pattern.compile("(<!-- \\./dev bench page -->\n\\|.*\n\\|.*\n)(?:\\|.*\n)*");

  /// Replaces the rows of both tables with those of the recorded results.
  public void render() throws IOException {
    var runs = new BenchmarkResultFile(root.resolve("docs/benchmarks.tsv")).read();
    replace(root.resolve("README.md"), rows(runs, Row::english));
    replace(root.resolve("README.zh-CN.md"), rows(runs, Row::chinese));
  }

  private static void replace(Path readme, String rows) throws IOException {
    var body = BODY.matcher(Files.readString(readme));
    if (!body.find()) {
      throw new IOException(readme + " has no table of benchmark results");
    }
    Files.writeString(readme, body.replaceFirst("$1" + Matcher.quoteReplacement(rows)));
  }

  private static String rows(List<BenchmarkRun> runs, Function<Row, String> title) {
    var table = new StringBuilder();
    for (var row : ROWS) {
      var ratios = sortedRatios(runs, row);
      if (!ratios.isEmpty()) {
        table.append(
            String.format(
                Locale.ROOT,
                "| %s | %.2f | %.2f | %.2f |\n",
                title.apply(row),
                ratios.getFirst(),
                Medians.median(ratios),
                ratios.getLast()));
      }
    }
    return table.toString();
  }

  private static List<Double> sortedRatios(List<BenchmarkRun> runs, Row row) {
    return runs.stream()
        .filter(run -> run.part().equals(row.part()))
        .flatMap(run -> run.results().stream())
        .filter(it -> it.what().endsWith(" : " + row.peer()) && !COST.matcher(it.what()).find())
        .map(BenchmarkResult::value)
        .filter(ratio -> !ratio.isNaN())
        .sorted()
        .toList();
  }
}
