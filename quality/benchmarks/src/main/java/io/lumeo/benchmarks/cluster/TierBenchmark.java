package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.FioProcess;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Compares the hot set of a thin volume with a pinned volume. Each of two datanodes has a modeled
/// SSD and a modeled hard disk. The hot set is half the tier, and starts on the hard disks. Needs
/// root and 10 GiB of memory.
public final class TierBenchmark implements AutoCloseable {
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

  private final Path root;
  private final Path directory = Files.createTempDirectory(Path.of("/dev/shm"), "lumeo-tiers");
  private final LocalCluster layout =
      LocalCluster.create(
          new ClusterAdminDirectory(directory),
          new LocalCluster.ClusterTopology(1, 2, 1, LocalCluster.randomLoopback()));
  private final List<Path> disks = new ArrayList<>();
  private final List<BenchmarkSubprocess> nodes = new ArrayList<>();

  private TierBenchmark(Path root) throws IOException {
    this.root = root;
  }

  /// Takes about 18 minutes, of which 11 are idle.
  public static List<BenchmarkResult> run(Path root) throws IOException, InterruptedException {
    try (var benchmark = new TierBenchmark(root)) {
      benchmark.start();
      return benchmark.measure();
    }
  }

  @Override
  public void close() throws IOException {
    for (var node : nodes) {
      node.close();
    }
    try {
      for (var disk : disks) {
        BenchmarkSubprocess.run(rig(), "down", disk.toString());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted; remove the modeled disks in " + directory, e);
    }
    DirectoryCleaner.delete(directory);
  }

  private void start() throws IOException, InterruptedException {
    for (var node : layout.nodes()) {
      if (node.role() instanceof NodeConfiguration.DatanodeConfig) {
        var file = Path.of(layout.arguments(node).getLast());
        var keys =
            new LinkedHashMap<Object, Object>(
                (Map<?, ?>) requireNonNull(Json.read(Files.readAllBytes(file))));
        keys.put("disks", List.of(disk(node, "ssd", TIER_MIB), disk(node, "hdd", HARD_DISK_MIB)));
        Files.writeString(file, Json.writePretty(keys));
      }
      var command = Stream.concat(Stream.of(lumeo()), layout.arguments(node).stream()).toList();
      nodes.add(BenchmarkSubprocess.launch(directory.resolve(node.id() + ".log"), command));
    }
    layout.awaitReady(Duration.ofMinutes(3), () -> true);
  }

  private Map<String, Object> disk(NodeConfiguration node, String profile, long mib)
      throws IOException, InterruptedException {
    var model = directory.resolve(node.id() + "-" + profile);
    disks.add(model);
    BenchmarkSubprocess.run(rig(), "up", model.toString(), profile, "ext4", "2");
    return Map.of(
        "name",
        profile,
        "path",
        model.resolve("mnt/store").toString(),
        "capacity",
        mib + "MiB",
        "performance",
        profile.equals("ssd"));
  }

  private List<BenchmarkResult> measure() throws IOException, InterruptedException {
    create("pinned", PINNED_MIB, "replicas=2,pinned");
    create("thin", VOLUME_MIB, "replicas=2");
    var yesterday = new ArrayList<>(WRITES);
    yesterday.add("--offset=%dM".formatted(VOLUME_MIB - HOT_MIB));
    runUntilSettled(yesterday);
    nodes.getFirst().runFor(IDLE);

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
      BenchmarkSubprocess.run(
          lumeo(), "snapshot", "create", volume + "@hourly", "--dir=" + directory);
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
    BenchmarkSubprocess.run(
        lumeo(), "volume", "create", volume, mib + "M", "-O", options, "--dir=" + directory);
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

  private String lumeo() {
    return root.resolve("bin/lumeo").toString();
  }

  private String rig() {
    return root.resolve("quality/rig/modeled-disk").toString();
  }
}
