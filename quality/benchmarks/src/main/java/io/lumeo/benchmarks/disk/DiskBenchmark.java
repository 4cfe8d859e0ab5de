package io.lumeo.benchmarks.disk;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/// Measures a pool with a cold cache on modeled disks and on this machine's own, beside qemu-nbd
/// with a qcow2 file for each volume. The commands are in `quality/benchmarks/disk`. Needs root.
public final class DiskBenchmark {
  private static final int ROUNDS = Integer.getInteger("rounds", 3);
  private static final int VOLUME_MIB = 256;

  /// Large enough that starting a command does not dominate.
  private static final int JOB_MIB = 1024;

  private static final double CLOUD_MIB_PER_SECOND = 125;
  private static final String LUMEO = "lumeo";
  private static final String QCOW2 = "qcow2";
  private static final String THROUGHPUT = "%,.0f MiB/s";
  private static final String RATE = "%,.0f/s";
  private static final Target NONE = new Target.None();

  private static final Workload STREAM = new Workload("stream", "a stream at depth 4", THROUGHPUT);
  private static final Workload SNAPSHOT_STREAM =
      new Workload("snapshot-stream", "a stream with a snapshot", THROUGHPUT);
  private static final Workload SCATTER = new Workload("scatter", "4 KiB writes at depth 16", RATE);
  private static final Workload DEEP_STREAM =
      new Workload("deep-stream", "a stream at depth 128", THROUGHPUT);
  private static final Workload DEEP_READ =
      new Workload("deep-read", "256 KiB reads at depth 128", RATE);
  private static final Workload READ =
      new Workload("read", "1 MiB reads of a fragmented volume", THROUGHPUT);
  private static final Workload RANDOM_READ =
      new Workload("random-read", "random 128 KiB reads", RATE);
  private static final Workload SMALL_READ = new Workload("small-read", "random 4 KiB reads", RATE);
  private static final Workload AFTER_SNAPSHOT =
      new Workload("after-snapshot", "flushed 4 KiB writes after a snapshot", RATE);

  private final Path root;
  private final Path directory;
  private final String disk;
  private final int volumeMib;
  private final List<BenchmarkResult> results = new ArrayList<>();

  private record Workload(String step, String title, String format) {}

  /// The rounds of one system; each has the numbers that a step prints.
  private record Series(List<List<Double>> rounds) {
    List<Double> column(int index) {
      return rounds.stream().map(round -> round.get(index)).toList();
    }
  }

  private record Comparison(Series ours, Series theirs) {}

  private interface Suite {
    void run(DiskBenchmark on) throws IOException, InterruptedException;
  }

  private DiskBenchmark(Path root, Path directory, String disk, int volumeMib) {
    this.root = root;
    this.directory = directory;
    this.disk = disk;
    this.volumeMib = volumeMib;
  }

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var all = new ArrayList<BenchmarkResult>();
    all.addAll(onModel(root, scratch, "cloud", "ext4", VOLUME_MIB, DiskBenchmark::everything));
    all.addAll(onModel(root, scratch, "cloud", "ext4", JOB_MIB, DiskBenchmark::jobs));
    all.addAll(onModel(root, scratch, "cloud", "xfs", VOLUME_MIB, DiskBenchmark::neighbors));
    all.addAll(onModel(root, scratch, "hdd", "ext4", VOLUME_MIB, DiskBenchmark::overview));
    all.addAll(
        new DiskBenchmark(root, scratch, "the machine's disk", VOLUME_MIB)
            .measure(DiskBenchmark::overview));
    return all;
  }

  private static List<BenchmarkResult> onModel(
      Path root, Path scratch, String profile, String fileSystem, int volumeMib, Suite suite)
      throws IOException, InterruptedException {
    var rig = root.resolve("quality/rig/modeled-disk").toString();
    var model = Files.createTempDirectory(scratch, "disk");
    try {
      BenchmarkSubprocess.run(rig, "up", model.toString(), profile, fileSystem);
      var name = "%s disk, %s".formatted(profile, fileSystem);
      return new DiskBenchmark(root, model.resolve("mnt"), name, volumeMib).measure(suite);
    } finally {
      BenchmarkSubprocess.run(rig, "down", model.toString());
    }
  }

  private List<BenchmarkResult> measure(Suite suite) throws IOException, InterruptedException {
    try {
      step(LUMEO, "up", LUMEO, root.resolve("bin/lumeo").toString());
      step(QCOW2, "up", QCOW2);
      step(LUMEO, "beside", STREAM.step); // warms up the server
      suite.run(this);
      return results;
    } finally {
      step(QCOW2, "down");
      step(LUMEO, "down");
    }
  }

  private void everything() throws IOException, InterruptedException {
    neighbors();
    beside(DEEP_READ, new Target.AtMost(0.25), NONE, NONE);
    ofDisk(READ.title, alone(READ, NONE).column(0), 0.9);
    alone(RANDOM_READ, new Target.AtLeast(0.95));
    alone(SMALL_READ, NONE);
    longestCommit("beside the deletion of a snapshot", once("beside", "delete"), 0.25);
    alone(AFTER_SNAPSHOT, new Target.AtLeast(2));
    double mib = numbers(LUMEO, "memory").getFirst();
    add(
        new BenchmarkResult(
            disk + ", the server's memory", "peak", mib, " MiB", new Target.AtMost(400)));
  }

  private void neighbors() throws IOException, InterruptedException {
    for (var workload : List.of(STREAM, SNAPSHOT_STREAM, SCATTER)) {
      beside(workload, new Target.AtMost(0.1), new Target.AtLeast(0.9), new Target.AtLeast(0.9));
    }
    beside(DEEP_STREAM, new Target.AtMost(0.25), NONE, NONE);
  }

  private void overview() throws IOException, InterruptedException {
    beside(STREAM, NONE, NONE, NONE);
    beside(SCATTER, NONE, NONE, NONE);
    alone(READ, NONE);
  }

  private void jobs() throws IOException, InterruptedException {
    var backups = compare(List.of("backup"), List.of("restic"));
    ratio("first backup of 1 GiB : restic", backups, 0, THROUGHPUT, new Target.AtLeast(1));
    ofDisk("scrub of 1 GiB", once("scrub").column(0), 0.9);
    longestCommit("beside a scrub", once("beside", "scrub"), 0.25);
    longestCommit("beside a backup", once("beside", "backup"), 0.25);
    longestCommit("beside a move", once("beside", "move"), 0.25); // which leaves this disk
  }

  /// Runs a workload while a client of another volume commits.
  private void beside(Workload workload, Target longest, Target commits, Target throughput)
      throws IOException, InterruptedException {
    var step = List.of("beside", workload.step);
    var both = compare(step, step);
    add(
        new BenchmarkResult(
            "%s, longest commit beside %s".formatted(disk, workload.title),
            "qcow2: %.2f s".formatted(Collections.max(both.theirs.column(2))),
            Collections.max(both.ours.column(2)),
            " s",
            longest));
    ratio("commits beside " + workload.title + " : " + QCOW2, both, 1, RATE, commits);
    ratio(workload.title + " beside commits : " + QCOW2, both, 0, workload.format, throughput);
  }

  private Series alone(Workload workload, Target target) throws IOException, InterruptedException {
    var both = compare(List.of(workload.step), List.of(workload.step));
    ratio(workload.title + " : " + QCOW2, both, 0, workload.format, target);
    return both.ours;
  }

  private void longestCommit(String title, Series series, double mostSeconds) {
    add(
        new BenchmarkResult(
            disk + ", longest commit " + title,
            "once",
            Collections.max(series.column(2)),
            " s",
            new Target.AtMost(mostSeconds)));
  }

  private void ofDisk(String title, List<Double> rates, double least) {
    add(
        BenchmarkResult.ratio(
            "%s, %s : the disk".formatted(disk, title),
            rates,
            Collections.nCopies(rates.size(), CLOUD_MIB_PER_SECOND),
            THROUGHPUT::formatted,
            new Target.AtLeast(least)));
  }

  private void ratio(String title, Comparison both, int column, String format, Target target) {
    add(
        BenchmarkResult.ratio(
            disk + ", " + title,
            both.ours.column(column),
            both.theirs.column(column),
            format::formatted,
            target));
  }

  private void add(BenchmarkResult result) {
    results.add(result);
    BenchmarkProgressLog.print(result.row());
  }

  private Comparison compare(List<String> ours, List<String> theirs)
      throws IOException, InterruptedException {
    var both = new Comparison(new Series(new ArrayList<>()), new Series(new ArrayList<>()));
    for (int round = 0; round < ROUNDS; round++) {
      both.ours.rounds.add(numbers(LUMEO, ours.toArray(String[]::new)));
      both.theirs.rounds.add(numbers(QCOW2, theirs.toArray(String[]::new)));
    }
    return both;
  }

  private Series once(String... arguments) throws IOException, InterruptedException {
    return new Series(List.of(numbers(LUMEO, arguments)));
  }

  private List<Double> numbers(String system, String... arguments)
      throws IOException, InterruptedException {
    return Arrays.stream(step(system, arguments).strip().split("\\s+"))
        .map(Double::valueOf)
        .toList();
  }

  private String step(String system, String... arguments) throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of(
                "env",
                "VOLUME_MIB=" + volumeMib,
                root.resolve("quality/benchmarks/disk").toString(),
                directory.resolve(system).toString()));
    command.addAll(List.of(arguments));
    return BenchmarkSubprocess.run(command);
  }
}
