package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Measures the start-up time, memory and REST latency under load of `lumeo up`.
final class ServerBenchmark {
  private static final int STARTS = 9;
  private static final Duration AT_REST = Duration.ofSeconds(5);
  private static final int VOLUMES = 200;
  private static final String BUSY = "busy";
  private static final long BUSY_BYTES = 1L << 30;

  /// Long enough for JIT compilation of the hot paths.
  private static final Duration WARM_UP = Duration.ofSeconds(20);

  private static final Duration MEASURED = Duration.ofMinutes(2);
  private static final Target SOON = new Target.AtMost(100);

  private ServerBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var directory = scratch.resolve("server");
    var figures = new ArrayList<>(starts(lumeo, directory));
    try (var server = LumeoUpTarget.start(lumeo, directory)) {
      figures.add(atRest(server));
      figures.addAll(load(server));
    }
    DirectoryCleaner.delete(directory);
    return figures;
  }

  /// The first start creates the pool and is not counted.
  private static List<BenchmarkResult> starts(Path lumeo, Path directory)
      throws IOException, InterruptedException {
    var wall = new ArrayList<Double>();
    var processor = new ArrayList<Double>();
    for (int start = 0; start <= STARTS; start++) {
      var began = System.nanoTime();
      try (var server = LumeoUpTarget.start(lumeo, directory)) {
        server.api().get("/health/ready");
        wall.add((System.nanoTime() - began) / 1e6);
        processor.add((double) ProcessStats.times(server.pid()).own().toMillis());
      }
    }
    var what = "median of " + STARTS;
    return List.of(
        BenchmarkProgressLog.logged(
            new BenchmarkResult(
                "`lumeo up` until it is ready",
                what,
                Medians.median(wall.subList(1, wall.size())),
                " ms",
                new Target.AtMost(1500))),
        BenchmarkProgressLog.logged(
            new BenchmarkResult(
                "CPU time until then",
                what,
                Medians.median(processor.subList(1, processor.size())),
                " ms",
                new Target.None())));
  }

  private static BenchmarkResult atRest(LumeoUpTarget server)
      throws IOException, InterruptedException {
    server.runFor(AT_REST);
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            "resident at most, with one pool and nothing to do",
            AT_REST.toSeconds() + " s after the start",
            mebibytes(ProcessStats.peakResidentBytes(server.pid())),
            " MiB",
            new Target.None()));
  }

  private static List<BenchmarkResult> load(LumeoUpTarget server)
      throws IOException, InterruptedException {
    var api = server.api();
    for (int i = 0; i < VOLUMES; i++) {
      api.post(
          "/api/v1/systems/local/volumes",
          "{\"name\": \"v%d\", \"sizeBytes\": %d}".formatted(i, 10L << 30));
    }
    api.post(
        "/api/v1/systems/local/volumes",
        "{\"name\": \"%s\", \"sizeBytes\": %d}".formatted(BUSY, BUSY_BYTES));
    VolumeFiller.all(server.uri(BUSY), BUSY_BYTES);
    try (var crowd = RestLoadGenerator.gather(api);
        var _ = NbdBackgroundLoad.begin(server.uri(BUSY), BUSY_BYTES, WARM_UP.plus(MEASURED))) {
      crowd.ask(WARM_UP);
      var begin = mebibytes(ProcessStats.residentBytes(server.pid()));
      var asked = crowd.ask(MEASURED.dividedBy(2));
      var middle = mebibytes(ProcessStats.residentBytes(server.pid()));
      asked.add(crowd.ask(MEASURED.dividedBy(2)));
      var end = mebibytes(ProcessStats.residentBytes(server.pid()));
      var figures = new ArrayList<BenchmarkResult>();
      asked
          .kinds()
          .forEach(kind -> figures.add(BenchmarkProgressLog.logged(latency(kind, asked.of(kind)))));
      figures.add(BenchmarkProgressLog.logged(latency("all of them", asked.all())));
      figures.add(BenchmarkProgressLog.logged(failures(asked, crowd)));
      figures.add(
          BenchmarkProgressLog.logged(
              new BenchmarkResult(
                  "resident at most under this load",
                  "%.0f MiB at its beginning, %.0f in the middle, %.0f at its end"
                      .formatted(begin, middle, end),
                  mebibytes(ProcessStats.peakResidentBytes(server.pid())),
                  " MiB",
                  new Target.None())));
      return figures;
    }
  }

  private static BenchmarkResult latency(String what, LatencyDistribution latencies) {
    return new BenchmarkResult(
        what,
        "%,d, of which half took %.1f ms at most".formatted(latencies.count(), latencies.part(0.5)),
        latencies.part(0.99),
        " ms",
        SOON);
  }

  private static BenchmarkResult failures(
      RestLoadGenerator.LoadResult asked, RestLoadGenerator crowd)
      throws IOException, InterruptedException {
    var failures = asked.failures();
    failures.addAll(crowd.missed());
    failures.stream()
        .distinct()
        .limit(10)
        .forEach(failure -> BenchmarkProgressLog.print("failed: " + failure));
    int all = asked.all().count() + RestLoadGenerator.WATCHERS;
    return new BenchmarkResult(
        "requests and watchers that failed",
        "%,d of %,d".formatted(failures.size(), all),
        100.0 * failures.size() / all,
        " %",
        new Target.AtMost(0));
  }

  private static double mebibytes(long bytes) {
    return bytes / (double) (1 << 20);
  }
}
