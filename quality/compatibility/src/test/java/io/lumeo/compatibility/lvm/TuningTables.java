package io.lumeo.compatibility.lvm;

import io.lumeo.forecasts.TuningResult;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.tuning.TuningReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Renders the tables of `docs/how-to/tuning.md`. Values are relative to the first in each column,
/// and followed by their confidence interval.
final class TuningTables {
  private static final Path PAGE = Path.of("docs/how-to/tuning.md");

  private TuningTables() {}

  /// Writes a table and the verdicts of its benchmark between their markers in the page.
  static void write(String mark, String table, TuningReport study) throws IOException {
    var verdicts = new StringBuilder("\n`lumeo tune %s` concluded:\n\n".formatted(mark));
    study
        .recommendations()
        .forEach(one -> verdicts.append("- for %s: %s\n".formatted(one.use(), one.choice())));
    study
        .inconclusive()
        .forEach(one -> verdicts.append("- for %s: no conclusion\n".formatted(one.use())));
    var file = RepositoryPaths.path(PAGE);
    Files.writeString(file, between(Files.readString(file), mark, table + verdicts));
  }

  private static String between(String page, String mark, String table) {
    var begin = "<!-- " + mark + " -->\n";
    int from = page.indexOf(begin) + begin.length();
    int to = page.indexOf("<!-- end -->", from);
    if (from < begin.length() || to < 0) {
      throw new AssertionError("docs/how-to/tuning.md has no place for " + mark);
    }
    return page.substring(0, from) + "\n" + table + "\n" + page.substring(to);
  }

  static String chunks(TuningReport study) {
    var chunks = study.results().stream().map(r -> r.parameters().get("chunk")).distinct().toList();
    var columns =
        List.of(
            new Column("first random writes", "first-write-random"),
            new Column("first sequential writes", "first-write-sequential"),
            new Column("random reads", "read-random"),
            new Column("random overwrites", "overwrite-random"),
            new Column("random writes after a snapshot", "write-after-snapshot"));
    return head("chunks", columns, "taken of the pool per byte of scattered 4 KiB writes")
        + chunks.stream()
            .sorted((a, b) -> Long.compare(kib(a), kib(b)))
            .map(chunk ->
                row(chunk, columns, study, is("chunk", chunk), is("chunk", "64k"))
                    + " %s |\n"
                        .formatted(
                            number(
                                figure(
                                    study,
                                    is("chunk", chunk).and(is("workload", "first-write-random")),
                                    "space_ratio"))))
            .collect(Collectors.joining());
  }

  private static long kib(String chunk) {
    long number = Long.parseLong(chunk.substring(0, chunk.length() - 1));
    return chunk.endsWith("m") ? number * 1024 : number;
  }

  static String snapshots(TuningReport study) {
    var columns =
        List.of(
            new Column("random writes to new places", "write-after-snapshot"),
            new Column("the same places again", "write-again"));
    var table = new StringBuilder(head("snapshots", columns));
    for (var kind : List.of("classic", "thin")) {
      for (var count : List.of("0", "1", "2")) {
        table
            .append(
                row(
                    kind + ", " + count,
                    columns,
                    study,
                    is("snapshot", kind).and(is("snapshots", count)),
                    is("snapshot", kind).and(is("snapshots", "0"))))
            .append("\n");
      }
    }
    return table.toString();
  }

  static String layouts(TuningReport study) {
    var columns =
        List.of(
            new Column("sequential writes", "write-sequential"),
            new Column("sequential reads", "read-sequential"),
            new Column("random writes", "overwrite-random"),
            new Column("random reads", "read-random"));
    var table = new StringBuilder(head("layout", columns));
    for (var layout : List.of("linear", "striped", "mirrored", "thin", "thin-fast-metadata")) {
      table
          .append(row(layout, columns, study, is("layout", layout), is("layout", "linear")))
          .append("\n");
    }
    return table.toString();
  }

  private record Column(String title, String workload) {}

  private static Predicate<TuningResult> is(String parameter, String value) {
    return result -> value.equals(result.parameters().get(parameter));
  }

  private static String head(String first, List<Column> columns, String... more) {
    var titles = columns.stream().map(Column::title).collect(Collectors.joining(" | "));
    var all = first + " | " + titles + (more.length == 0 ? "" : " | " + String.join(" | ", more));
    return "| %s |\n|%s\n".formatted(all, " --- |".repeat(1 + columns.size() + more.length));
  }

  private static String row(
      String name,
      List<Column> columns,
      TuningReport study,
      Predicate<TuningResult> which,
      Predicate<TuningResult> first) {
    return columns.stream()
        .map(column -> {
          var workload = is("workload", column.workload());
          var result = find(study, which.and(workload));
          var interval = result.iopsInterval().orElseThrow();
          double reference = find(study, first.and(workload)).iops();
          return String.format(
              Locale.ROOT,
              "%.2f× (%.2f–%.2f)",
              result.iops() / reference,
              interval.low() / reference,
              interval.high() / reference);
        })
        .collect(Collectors.joining(" | ", "| " + name + " | ", " |"));
  }

  private static double figure(TuningReport study, Predicate<TuningResult> which, String figure) {
    return find(study, which).figures().getOrDefault(figure, 0.0);
  }

  private static TuningResult find(TuningReport study, Predicate<TuningResult> which) {
    return study.results().stream().filter(which).findFirst().orElseThrow();
  }

  private static String number(double value) {
    return String.format(Locale.ROOT, "%.1f", value);
  }
}
