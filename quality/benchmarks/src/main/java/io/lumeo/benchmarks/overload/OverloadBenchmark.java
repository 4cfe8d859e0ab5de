package io.lumeo.benchmarks.overload;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Measures the evictions and the longest request in each [OverloadScenario].
public final class OverloadBenchmark {
  private static final int SECONDS =
      Integer.getInteger("seconds", Boolean.getBoolean("smoke") ? 5 : 60);
  private static final Target LONGEST_REQUEST = new Target.AtMost(5);

  private OverloadBenchmark() {}

  /// Runs each scenario on a new cluster, and keeps the nodes' logs in `target/overload`.
  public static List<BenchmarkResult> run(Path root) throws IOException {
    var results = new ArrayList<BenchmarkResult>();
    for (var scenario : OverloadScenario.values()) {
      var logs = root.resolve("target/overload").resolve(JsonRecordMapper.enumName(scenario));
      try (var cluster = new ThreeHostCluster(logs)) {
        cluster.start();
        results.addAll(measure(scenario, cluster));
      }
    }
    return results;
  }

  private static List<BenchmarkResult> measure(OverloadScenario scenario, ThreeHostCluster cluster)
      throws IOException {
    var results = new ArrayList<BenchmarkResult>();
    try (var load = scenario.start(cluster)) {
      load.runFor(Duration.ofSeconds(SECONDS));
      for (var each : load.stop()) {
        var title = "%s, longest of the %s".formatted(scenario.title(), each.workload().title());
        results.add(
            new BenchmarkResult(title, each.rates(), each.longestSeconds(), " s", LONGEST_REQUEST));
      }
    }
    results.add(
        new BenchmarkResult(
            scenario.title() + ", evictions",
            "once, in %d s".formatted(SECONDS),
            cluster.evictions().size(),
            "",
            new Target.AtMost(0)));
    return results;
  }
}
