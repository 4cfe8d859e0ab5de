package io.lumeo.benchmarks.mounted;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.testing.rig.LastRelease;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Runs fio and pgbench on ext4 on a mounted volume, beside the last release and a plain loop file:
/// on this machine, and in a guest with kernel NBD and dm-thin. The commands are in
/// `quality/benchmarks/mounted`. Needs root.
public final class MountedVolumeBenchmark {
  private static final boolean SMOKE = Boolean.getBoolean("smoke");
  private static final int WARM_UP_ROUNDS = SMOKE ? 0 : 2;
  private static final int ROUNDS = SMOKE ? 1 : 3;
  private static final String SECONDS = SMOKE ? "1" : "2";

  /// The rounds together are the minute between two snapshots.
  private static final String PGBENCH_SECONDS = SMOKE ? "1" : "20";

  private static final String RELEASE = LastRelease.VERSION;

  /// The least share of the last release's rate, for every workload.
  private static final double OF_RELEASE = 0.9;

  private static final String LOOP = "loop file";
  private static final String THROUGHPUT = "%,.0f MiB/s";
  private static final String RATE = "%,.0f/s";
  private static final Target NONE = new Target.None();

  private static final List<Workload> ON_HOST =
      List.of(
          new Workload("write", "write 512 MiB and sync", THROUGHPUT, Map.of(LOOP, 0.8)),
          new Workload("unpack", "unpack a source tree and sync", RATE, Map.of(LOOP, 0.8)),
          new Workload("scattered", "scattered 4 KiB first writes", RATE, Map.of(LOOP, 0.5)),
          new Workload("read", "sequential read", THROUGHPUT, Map.of()),
          new Workload("append", "4 KiB flushed append", RATE, Map.of()));
  private static final List<Workload> IN_GUEST =
      List.of(
          new Workload("direct-write", "1 MiB first writes", THROUGHPUT, Map.of()),
          new Workload("scattered", "4 KiB first writes", RATE, Map.of()),
          new Workload("cached-read", "1 MiB cached reads", THROUGHPUT, Map.of()),
          new Workload("cached-random-read", "4 KiB cached reads", RATE, Map.of()));

  private final Path script;
  private final Machine machine;
  private final Path directory;
  private final String path;

  /// This build is the first.
  private final List<Candidate> candidates;

  private final List<BenchmarkResult> results = new ArrayList<>();

  /// @param targets the least ratios, by the names of peers
  private record Workload(String step, String title, String format, Map<String, Double> targets) {}

  private record Candidate(String name, List<String> setup) {}

  private interface Machine {
    String run(List<String> command) throws IOException, InterruptedException;
  }

  private MountedVolumeBenchmark(
      Path root, Machine machine, Path directory, String path, List<Candidate> candidates) {
    this.script = root.resolve("quality/benchmarks/mounted");
    this.machine = machine;
    this.directory = directory;
    this.path = path;
    this.candidates = candidates;
  }

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    // PostgreSQL runs as its own user.
    Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwx--x--x"));
    var release = LastRelease.launcher();
    var candidates =
        List.of(
            new Candidate(
                "this build", List.of("up", "lumeo", root.resolve("bin/lumeo").toString())),
            new Candidate(RELEASE, List.of("up", "lumeo", release)),
            new Candidate(LOOP, List.of("up", "loop")));
    var results = new ArrayList<>(inGuest(root, scratch, candidates));
    results.addAll(
        new MountedVolumeBenchmark(
                root, BenchmarkSubprocess::run, scratch, "on the host", candidates)
            .compare(ON_HOST, false));
    return results;
  }

  private static List<BenchmarkResult> inGuest(Path root, Path scratch, List<Candidate> common)
      throws IOException, InterruptedException {
    var disks = List.of(disk(scratch, 16_384), disk(scratch, 64), disk(scratch, 4096));
    try (var guest = UserModeLinuxGuest.boot(disks, 4096)) {
      guest.loadLoop();
      guest.run("busybox", "ifconfig", "lo", "up").expectSuccess();
      guest
          .run("mkfs.ext4", "-q", "-N", "4096", "-E", "lazy_itable_init=0", guest.disk(0))
          .expectSuccess();
      guest.run("mount", guest.disk(0), "/mnt").expectSuccess();
      Machine machine =
          command ->
              guest
                  .shell("'" + String.join("' '", command) + "'", Duration.ofMinutes(30))
                  .expectSuccess()
                  .stdout();
      var candidates = new ArrayList<>(common);
      candidates.add(new Candidate("dm-thin", List.of("up", "thin", guest.disk(1), guest.disk(2))));
      return new MountedVolumeBenchmark(root, machine, Path.of("/mnt"), "kernel NBD", candidates)
          .compare(IN_GUEST, true);
    }
  }

  private static Path disk(Path scratch, long sizeMib) throws IOException {
    var path = Files.createTempFile(scratch, "disk", "");
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(sizeMib << 20);
    }
    return path;
  }

  private List<BenchmarkResult> compare(List<Workload> workloads, boolean isDirect)
      throws IOException, InterruptedException {
    try {
      for (var candidate : candidates) {
        step(candidate, candidate.setup.toArray(String[]::new));
      }
      for (var workload : workloads) {
        measure(workload, SECONDS, WARM_UP_ROUNDS);
        report(workload, measure(workload, SECONDS, ROUNDS));
      }
      measureDatabase();
      for (var peer : candidates.subList(1, candidates.size())) {
        step(peer, "down");
      }
      measureAlone(
          "memory", "memory for each of 50 mounts", " MiB", isDirect ? new Target.AtMost(2) : NONE);
      if (isDirect) {
        measureAlone("growth", "slowest read during growth", " s", NONE);
        measureAlone("restart", "pause after the server has restarted", " s", new Target.AtMost(3));
      }
      return results;
    } finally {
      for (var candidate : candidates.reversed()) {
        step(candidate, "down");
      }
    }
  }

  /// Takes the mean, because the first round pays for most of the copies.
  private void measureDatabase() throws IOException, InterruptedException {
    var workload = new Workload("pgbench", "pgbench with a snapshot each minute", RATE, Map.of());
    for (var candidate : candidates) {
      step(candidate, "snapshot");
    }
    var rates = measure(workload, PGBENCH_SECONDS, ROUNDS);
    rates.replaceAll(
        (_, rounds) -> List.of(rounds.stream().mapToDouble(it -> it).average().orElseThrow()));
    report(workload, rates);
  }

  private Map<Candidate, List<Double>> measure(Workload workload, String seconds, int rounds)
      throws IOException, InterruptedException {
    var rates = new HashMap<Candidate, List<Double>>();
    for (int round = 0; round < rounds; round++) {
      var line = new StringBuilder("%-56s".formatted(path + ", " + workload.title));
      for (var candidate : candidates) {
        double rate = Double.parseDouble(step(candidate, workload.step, seconds));
        rates.computeIfAbsent(candidate, _ -> new ArrayList<>()).add(rate);
        line.append("%,10.0f".formatted(rate));
      }
      BenchmarkProgressLog.print(line.toString());
    }
    return rates;
  }

  private void report(Workload workload, Map<Candidate, List<Double>> rates) {
    for (var peer : candidates.subList(1, candidates.size())) {
      var least =
          peer.name.equals(RELEASE) ? Double.valueOf(OF_RELEASE) : workload.targets.get(peer.name);
      results.add(
          BenchmarkResult.ratio(
              "%s, %s : %s".formatted(path, workload.title, peer.name),
              Objects.requireNonNull(rates.get(candidates.getFirst())),
              Objects.requireNonNull(rates.get(peer)),
              workload.format::formatted,
              least == null ? NONE : new Target.AtLeast(least)));
    }
  }

  private void measureAlone(String step, String title, String unit, Target target)
      throws IOException, InterruptedException {
    double value = Double.parseDouble(step(candidates.getFirst(), step));
    results.add(new BenchmarkResult(path + ", " + title, "once", value, unit, target));
    BenchmarkProgressLog.print(results.getLast().row());
  }

  private String step(Candidate candidate, String... arguments)
      throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of(
                script.toString(),
                directory.resolve("mounted-" + candidates.indexOf(candidate)).toString()));
    command.addAll(List.of(arguments));
    return machine.run(command);
  }
}
