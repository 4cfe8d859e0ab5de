package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/// Measures the time to scan many SSH hosts: for a starting agent, and for a command over existing
/// connections. Clients and servers share this machine's CPUs.
public final class SshBenchmark {
  private static final int HOSTS = 100;
  private static final int VOLUMES = 20;
  private static final String EACH = "20 volumes each, 10 servers on loopback";
  private static final Target TARGET = new Target.AtMost(30);

  private SshBenchmark() {}

  public static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var host = RecordedHost.create(scratch.resolve("ssh"), VOLUMES);
    try (var servers = SshServers.start(host, HOSTS)) {
      host.check(lumeo);
      var began = System.nanoTime();
      Path configuration;
      double byTheAgent;
      try (var agent = AgentUnderTest.start(lumeo, host, settings(servers.names()))) {
        agent.awaitHosts(HOSTS);
        byTheAgent = secondsSince(began) - agent.secondsSinceNewestInventory();
        configuration = agent.configuration();
      }
      return List.of(
          BenchmarkProgressLog.logged(
              new BenchmarkResult(
                  "100 hosts behind ssh known to an agent that starts",
                  EACH,
                  byTheAgent,
                  " s",
                  TARGET)),
          BenchmarkProgressLog.logged(
              new BenchmarkResult(
                  "`lumeo report` on 100 hosts behind ssh",
                  EACH,
                  byReport(lumeo, host, configuration),
                  " s",
                  TARGET)));
    }
  }

  private static double byReport(Path lumeo, RecordedHost host, Path configuration)
      throws IOException, InterruptedException {
    var began = System.nanoTime();
    var report =
        BenchmarkSubprocess.run(host.on(lumeo.toString(), "report", "--config=" + configuration));
    var seconds = secondsSince(began);
    var named = report.lines().filter(line -> line.matches("#+ .*host-\\d+.*")).count();
    if (named < HOSTS) {
      throw new IOException("the report names %d hosts of %d".formatted(named, HOSTS));
    }
    return seconds;
  }

  private static double secondsSince(long began) {
    return (System.nanoTime() - began) / 1e9;
  }

  /// Uses the default poll interval, because polling known hosts delays the discovery of the
  /// others.
  private static String settings(List<String> hosts) {
    return hosts.stream()
        .map("  - name: %1$s\n    kind: lvm\n    ssh: %1$s\n"::formatted)
        .collect(Collectors.joining("", "hosts:\n", ""));
  }
}
