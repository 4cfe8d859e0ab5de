package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Measures real commands on a served pool with 10,000 snapshots, beside one without snapshots, and
/// what the server of the large pool costs when it is idle.
final class CommandCostBenchmark {
  private static final int VOLUMES = 100;
  private static final int SNAPSHOTS_PER_VOLUME = 100;
  private static final String LARGE = "100 volumes with 100 snapshots each";
  private static final int ROUNDS = Integer.getInteger("rounds", 5);
  private static final Duration WARM_UP = Duration.ofSeconds(Integer.getInteger("warmup", 120));
  private static final Duration IDLE = Duration.ofSeconds(Integer.getInteger("idle", 120));

  /// One round, in which `#` stands for its number. It leaves one volume and one snapshot in the
  /// trash.
  private static final List<String> COMMANDS =
      List.of(
          "status",
          "snapshot create vm0 s#",
          "snapshot hold vm0@s#",
          "snapshot release vm0@s#",
          "snapshot list vm0",
          "snapshot rollback vm0@s# --yes",
          "volume show vm0",
          "volume clone vm0@s# clone#",
          "volume resize clone# 128M",
          "volume delete clone#",
          "snapshot delete vm0@s#",
          "volume create new# 64M");

  private CommandCostBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var largePool = scratch.resolve("many-snapshots");
    var emptyPool = scratch.resolve("no-snapshots");
    SnapshotHistoryPool.create(lumeo, largePool, VOLUMES, SNAPSHOTS_PER_VOLUME);
    SnapshotHistoryPool.create(lumeo, emptyPool, 1, 0);
    var results = new ArrayList<BenchmarkResult>();
    try (var large = LumeoUpTarget.start(lumeo, largePool)) {
      large.runFor(WARM_UP);
      results.add(idle(large));
      try (var empty = LumeoUpTarget.start(lumeo, emptyPool)) {
        results.addAll(commands(large, empty));
      }
      results.addAll(policyRun(large));
    } finally {
      DirectoryCleaner.delete(largePool);
      DirectoryCleaner.delete(emptyPool);
    }
    return results;
  }

  private static BenchmarkResult idle(LumeoUpTarget server)
      throws IOException, InterruptedException {
    var before = ProcessStats.times(server.pid());
    server.runFor(IDLE);
    var spent = ProcessStats.times(server.pid()).minus(before).own();
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            "the idle server's use of a processor",
            "%s, for %d s after %d s".formatted(LARGE, IDLE.toSeconds(), WARM_UP.toSeconds()),
            100.0 * spent.toNanos() / IDLE.toNanos(),
            " %",
            new Target.AtMost(2)));
  }

  /// The first round warms both servers up, and is not counted.
  private static List<BenchmarkResult> commands(LumeoUpTarget large, LumeoUpTarget empty)
      throws IOException, InterruptedException {
    var onLarge = new LinkedHashMap<String, List<Cost>>();
    var onEmpty = new LinkedHashMap<String, List<Cost>>();
    for (int round = 0; round <= ROUNDS; round++) {
      for (var command : COMMANDS) {
        var numbered = command.replace("#", Integer.toString(round));
        var withSnapshots = Cost.of(large, numbered);
        var without = Cost.of(empty, numbered);
        if (round > 0) {
          onLarge.computeIfAbsent(command, _ -> new ArrayList<>()).add(withSnapshots);
          onEmpty.computeIfAbsent(command, _ -> new ArrayList<>()).add(without);
        }
      }
    }
    var results = new ArrayList<BenchmarkResult>();
    for (var command : COMMANDS) {
      var name = command.replaceFirst("^(\\w+ \\w+) .*", "$1");
      results.add(
          ratio(
              "`%s` with 10,000 snapshots : with none".formatted(name),
              onLarge.getOrDefault(command, List.of()).stream().map(Cost::wall).toList(),
              onEmpty.getOrDefault(command, List.of()).stream().map(Cost::wall).toList(),
              new Target.AtMost(1.5)));
    }
    results.add(
        ratio(
            "CPU time of these commands and their server : with no snapshots",
            processorTimes(onLarge),
            processorTimes(onEmpty),
            new Target.None()));
    return results;
  }

  private static List<Duration> processorTimes(Map<String, List<Cost>> costs) {
    return costs.values().stream()
        .flatMap(List::stream)
        .map(cost -> cost.command().plus(cost.server()))
        .toList();
  }

  private static BenchmarkResult ratio(
      String what, List<Duration> large, List<Duration> empty, Target target) {
    return BenchmarkProgressLog.logged(
        BenchmarkResult.ratio(
            what,
            large.stream().map(CommandCostBenchmark::seconds).toList(),
            empty.stream().map(CommandCostBenchmark::seconds).toList(),
            "%.2f s"::formatted,
            target));
  }

  /// The run takes a snapshot of each volume, and moves its oldest to the trash.
  private static List<BenchmarkResult> policyRun(LumeoUpTarget server)
      throws IOException, InterruptedException {
    var cost = Cost.of(server, "policy run " + SnapshotHistoryPool.POLICY);
    var what = LARGE + "; takes 100 snapshots and deletes 100";
    return List.of(
        time("`policy run`", what, cost.wall()),
        time("its CPU time in the command", "the same", cost.command()),
        time("its CPU time in the server", "the same", cost.server()));
  }

  private static BenchmarkResult time(String what, String measured, Duration time) {
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(what, measured, seconds(time), " s", new Target.None()));
  }

  private static double seconds(Duration time) {
    return time.toNanos() / 1e9;
  }

  /// The elapsed time of a command, its CPU time, and that of its server meanwhile.
  private record Cost(Duration wall, Duration command, Duration server) {
    static Cost of(LumeoUpTarget server, String command) throws IOException, InterruptedException {
      long self = ProcessHandle.current().pid();
      var ownBefore = ProcessStats.times(self);
      var serverBefore = ProcessStats.times(server.pid());
      long beganNanos = System.nanoTime();
      server.lumeo(command.split(" ", -1));
      return new Cost(
          Duration.ofNanos(System.nanoTime() - beganNanos),
          ProcessStats.times(self).minus(ownBefore).children(),
          ProcessStats.times(server.pid()).minus(serverBefore).own());
    }
  }
}
