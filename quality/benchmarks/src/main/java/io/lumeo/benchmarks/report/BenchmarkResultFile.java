package io.lumeo.benchmarks.report;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The raw results as tab-separated values, one result per line. The latest run comes last.
record BenchmarkResultFile(Path path) {
  private static final List<String> COLUMNS =
      List.of(
          "part",
          "measurement : peer",
          "medians",
          "result",
          "unit",
          "target",
          "build",
          "date",
          "environment");

  List<BenchmarkRun> read() throws IOException {
    if (Files.notExists(path)) {
      return List.of();
    }
    var runs = new LinkedHashMap<List<String>, BenchmarkRun>();
    for (var line : Files.readString(path).lines().skip(1).toList()) {
      var cells = line.split("\t", -1);
      if (cells.length != COLUMNS.size()) {
        throw new IOException(
            "%s has a line without %d columns; correct it: %s"
                .formatted(path, COLUMNS.size(), line));
      }
      var run =
          runs.computeIfAbsent(
              List.of(cells[0], cells[6], cells[7], cells[8]),
              _ ->
                  new BenchmarkRun(
                      cells[0], cells[6], LocalDate.parse(cells[7]), cells[8], new ArrayList<>()));
      run.results()
          .add(
              new BenchmarkResult(
                  cells[1], cells[2], Double.parseDouble(cells[3]), cells[4], parse(cells[5])));
    }
    return List.copyOf(runs.values());
  }

  void write(List<BenchmarkRun> runs) throws IOException {
    var lines = new ArrayList<>(List.of(String.join("\t", COLUMNS)));
    runs.forEach(run -> run.results().forEach(result -> lines.add(line(run, result))));
    Files.write(path, lines);
  }

  private static String line(BenchmarkRun run, BenchmarkResult result) {
    return Stream.of(
            run.part(),
            result.what(),
            result.measured(),
            Double.toString(result.value()),
            result.unit(),
            format(result.target()),
            run.build(),
            run.date().toString(),
            run.environment())
        .map(cell -> cell.replaceAll("\\s", " "))
        .collect(Collectors.joining("\t"));
  }

  private static String format(Target target) {
    return switch (target) {
      case Target.AtLeast(double least) -> "≥ " + least;
      case Target.AtMost(double most) -> "≤ " + most;
      case Target.None() -> "";
    };
  }

  private static Target parse(String target) {
    if (target.isEmpty()) {
      return new Target.None();
    }
    double value = Double.parseDouble(target.substring(1));
    return target.startsWith("≥") ? new Target.AtLeast(value) : new Target.AtMost(value);
  }
}
