package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.FioProcess;
import io.lumeo.benchmarks.cluster.ModeledDiskCluster.ModeledDisk;
import io.lumeo.cluster.node.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Compares the hot set of a thin volume with a pinned volume. Each of two datanodes has a modeled
/// SSD and a modeled hard disk. The hot set is half the tier, and starts on the hard disks. Needs
/// root and 10 GiB of memory.
public final class TierBenchmark {
  private static final int ROUNDS = Integer.getInteger("rounds", 3);
  private static final Duration IDLE = Duration.ofSeconds(Long.getLong("idleSeconds", 660));
  private static final int TIER_MIB = 1024;
  private static final int HOT_MIB = TIER_MIB / 2;
  private static final int PINNED_MIB = 256;
  private static final int VOLUME_MIB = 1280;
  private static final int HARD_DISK_MIB = 1600;
  private static final String RATE = "%,.0f IOPS";

  /// A workload has settled when nothing has moved in so many runs.
  private static final int SETTLED_RUNS = 3;

  private static final int RUN_SECONDS = 10;

  private static final List<String> READS = List.of("--rw=randread", "--iodepth=8");
  private static final List<String> WRITES =
      List.of("--rw=randwrite", "--fsync=1", "--numjobs=8", "--group_reporting");

  private final ModeledDiskCluster cluster;
  private final LocalCluster layout;

  private TierBenchmark(ModeledDiskCluster cluster) {
    this.cluster = cluster;
    this.layout = cluster.layout();
  }

  /// Takes about 18 minutes, of which 11 are idle.
  public static List<BenchmarkResult> run(Path root) throws IOException, InterruptedException {
    try (var cluster = new ModeledDiskCluster(root, 2)) {
      cluster.start(
          List.of(new ModeledDisk("ssd", 2, TIER_MIB), new ModeledDisk("hdd", 2, HARD_DISK_MIB)));
      return new TierBenchmark(cluster).measure();
    }
  }

  private List<BenchmarkResult> measure() throws IOException, InterruptedException {
    create("pinned", PINNED_MIB, "replicas=2,pinned");
    create("thin", VOLUME_MIB, "replicas=2");
    var yesterday = new ArrayList<>(WRITES);
    yesterday.add("--offset=%dM".formatted(VOLUME_MIB - HOT_MIB));
    runUntilSettled(yesterday);
    cluster.runFor(IDLE);

    long began = System.nanoTime();
    double slow = rate("thin", HOT_MIB, WRITES, 2);
    runUntilSettled(WRITES);
    var results = new ArrayList<BenchmarkResult>();
    results.add(
        new BenchmarkResult(
            "Replacing the hot set after an idle period, under flushed 4 KiB writes",
            "from " + RATE.formatted(slow),
            (System.nanoTime() - began) / 1e9 - RUN_SECONDS * SETTLED_RUNS,
            " s",
            new Target.None()));
    results.add(compare("flushed 4 KiB writes", WRITES));
    results.add(compare("4 KiB reads, cold cache", READS));
    for (var volume : List.of("thin", "pinned")) {
      cluster.run("snapshot", "create", volume + "@hourly");
    }
    results.add(compare("4 KiB reads after a snapshot, cold cache", READS));
    return results;
  }

  private BenchmarkResult compare(String title, List<String> job)
      throws IOException, InterruptedException {
    var thin = new ArrayList<Double>();
    var pinned = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      thin.add(rate("thin", HOT_MIB, job, 4));
      pinned.add(rate("pinned", PINNED_MIB, job, 4));
    }
    return BenchmarkResult.ratio(
        "Hot set, %s : pinned".formatted(title),
        thin,
        pinned,
        RATE::formatted,
        new Target.AtLeast(0.8));
  }

  private void create(String volume, int mib, String options)
      throws IOException, InterruptedException {
    cluster.run("volume", "create", volume, mib + "M", "-O", options);
    var fill = fio(volume, List.of("--rw=write", "--bs=1M", "--iodepth=8", "--end_fsync=1"));
    BenchmarkProgressLog.print(
        "%s: %,.0f MiB/s".formatted(volume, FioProcess.run(fill).perSecond()));
  }

  private void runUntilSettled(List<String> job) throws IOException, InterruptedException {
    var before = movedBytes();
    for (int unchanged = 0; unchanged < SETTLED_RUNS; ) {
      BenchmarkProgressLog.print(RATE.formatted(rate("thin", HOT_MIB, job, RUN_SECONDS)));
      var after = movedBytes();
      unchanged = after.equals(before) ? unchanged + 1 : 0;
      before = after;
    }
  }

  /// Returns the datanodes' counters of promoted and demoted bytes, as lines of their metrics.
  private List<String> movedBytes() throws IOException {
    var lines = new ArrayList<String>();
    for (var node : layout.nodes()) {
      try (var body = URI.create("http://" + node.endpoint() + "/metrics").toURL().openStream()) {
        new String(body.readAllBytes(), StandardCharsets.UTF_8)
            .lines()
            .filter(line -> line.matches("lumeofs_tier_(pro|de)moted_bytes_total.*"))
            .forEach(lines::add);
      }
    }
    return lines;
  }

  private double rate(String volume, int mib, List<String> job, int seconds)
      throws IOException, InterruptedException {
    Files.writeString(Path.of("/proc/sys/vm/drop_caches"), "1");
    var options = new ArrayList<>(job);
    options.addAll(List.of("--bs=4k", "--size=%dM".formatted(mib), "--randrepeat=0"));
    options.addAll(List.of("--time_based", "--runtime=" + seconds));
    return FioProcess.run(fio(volume, options)).perSecond();
  }

  private List<String> fio(String volume, List<String> options) {
    var uri = LocalCluster.nbdUri(layout.nbdSockets().firstEntry().getValue(), volume);
    var command = Stream.of("fio", "--ioengine=nbd", "--uri=" + uri, "--name=job", "--thread");
    return Stream.concat(command, options.stream()).toList();
  }
}
