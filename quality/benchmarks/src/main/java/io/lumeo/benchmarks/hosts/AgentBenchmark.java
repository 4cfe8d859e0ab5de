package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.ProcessStats;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Measures the agent's memory and CPU usage.
public final class AgentBenchmark {
  private static final int VOLUMES = 1000;

  /// Long enough for startup work and JIT compilation of the hot paths.
  private static final Duration WARM_UP = Duration.ofSeconds(75);

  /// Long enough for twenty polls and a full inventory, which is refreshed every five minutes.
  private static final Duration MEASURED = Duration.ofMinutes(5);

  private AgentBenchmark() {}

  public static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var host = RecordedHost.create(scratch.resolve("agent"), VOLUMES);
    host.check(lumeo);
    var settings =
        """
        hosts:
          - name: here
            kind: lvm
        monitors:
          pollInterval: 15s
          maxPollInterval: 15s
        growth:
          - name: pools
            pool: "*/*"
            threshold: 80%
            step: 20%
        """;
    try (var agent = AgentUnderTest.start(lumeo, host, settings)) {
      agent.awaitHosts(1);
      agent.runFor(WARM_UP);
      var before = ProcessStats.times(agent.pid());
      agent.runFor(MEASURED);
      var spent = ProcessStats.times(agent.pid()).minus(before);
      var resident = ProcessStats.peakResidentBytes(agent.pid()) / (double) (1 << 20);
      var what = "1,000 volumes, a poll every 15 s";
      return List.of(
          BenchmarkProgressLog.logged(
              new BenchmarkResult(
                  "the agent's resident memory at most",
                  what,
                  resident,
                  " MiB",
                  new Target.None())),
          BenchmarkProgressLog.logged(
              new BenchmarkResult(
                  "the agent's use of a processor",
                  what + ", 5 min",
                  percent(spent.own()),
                  " %",
                  new Target.AtMost(1))),
          BenchmarkProgressLog.logged(
              new BenchmarkResult(
                  "the programs it runs, of a processor",
                  "the same, recorded answers",
                  percent(spent.children()),
                  " %",
                  new Target.None())));
    }
  }

  private static double percent(Duration spent) {
    return 100.0 * spent.toNanos() / MEASURED.toNanos();
  }
}
