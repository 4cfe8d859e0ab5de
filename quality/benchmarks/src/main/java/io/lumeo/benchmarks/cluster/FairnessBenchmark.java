package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.FioProcess;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import io.lumeo.benchmarks.measurement.JitWarmUp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Measures how flushed 4 KiB writes and a stream on another volume slow each other down, in Lumeo
/// and Ceph. All data is on tmpfs, because a shared disk would starve the small writes by itself.
public final class FairnessBenchmark {
  private static final boolean SMOKE = Boolean.getBoolean("smoke");
  private static final int ROUNDS = Integer.getInteger("rounds", SMOKE ? 1 : 3);
  private static final long VOLUME_BYTES = (SMOKE ? 64L : 512L) << 20;

  /// The head start of the competing workload.
  private static final Duration HEAD_START = Duration.ofSeconds(1);

  private static final String STREAM = "stream";
  private static final String SMALL = "small";

  private final VolumeClusterUnderTest cluster;
  private final Path competitorLog;
  private final List<Double> smallAlone = new ArrayList<>();
  private final List<Double> smallShared = new ArrayList<>();
  private final List<Double> streamAlone = new ArrayList<>();
  private final List<Double> streamShared = new ArrayList<>();

  private FairnessBenchmark(VolumeClusterUnderTest cluster, Path scratch) {
    this.cluster = cluster;
    this.competitorLog = scratch.resolve("fio.log");
  }

  /// Runs both clusters throughout, and alternates between them.
  public static List<BenchmarkResult> run(Path root) throws IOException, InterruptedException {
    var scratch = Files.createTempDirectory(Path.of("/dev/shm"), "lumeo-bench");
    try (var lumeo = new LumeoBenchmarkCluster(root, scratch);
        var ceph =
            new CephBenchmarkCluster(
                root,
                Files.createDirectory(scratch.resolve("ceph")),
                CephBenchmarkCluster.Mode.SECURE)) {
      return compare(new FairnessBenchmark(lumeo, scratch), new FairnessBenchmark(ceph, scratch));
    } finally {
      DirectoryCleaner.delete(scratch);
    }
  }

  private static List<BenchmarkResult> compare(FairnessBenchmark ours, FairnessBenchmark peer)
      throws IOException, InterruptedException {
    var systems = ClusterSelection.includes("ceph") ? List.of(ours, peer) : List.of(ours);
    for (var system : systems) {
      system.prepare();
    }
    for (int round = 0; round < ROUNDS; round++) {
      for (var system : systems) {
        system.measureRound();
      }
    }
    var results = new ArrayList<>(ours.slowdowns(new Target.AtLeast(0.7)));
    if (systems.contains(peer)) {
      results.addAll(peer.slowdowns(new Target.None()));
      results.addFirst(
          BenchmarkResult.ratio(
              "Flushed 4 KiB writes beside a stream : " + peer.cluster.name(),
              ours.smallShared,
              peer.smallShared,
              "%,.0f IOPS"::formatted,
              new Target.AtLeast(3)));
    }
    return results;
  }

  private void prepare() throws IOException, InterruptedException {
    cluster.start();
    for (var volume : List.of(STREAM, SMALL)) {
      cluster.create(volume, VOLUME_BYTES);
      FioProcess.run(with(stream(volume), "--end_fsync=1"));
    }
    if (!SMOKE) {
      JitWarmUp.run(() -> rate(smallWrites()) + rate(stream(STREAM)));
    }
  }

  private void measureRound() throws IOException, InterruptedException {
    smallAlone.add(rate(smallWrites()));
    smallShared.add(rateBeside(smallWrites(), stream(STREAM)));
    streamAlone.add(rate(stream(STREAM)));
    streamShared.add(rateBeside(stream(STREAM), smallWrites()));
  }

  private List<BenchmarkResult> slowdowns(Target ofStream) {
    return List.of(
        BenchmarkResult.ratio(
            cluster.name() + ", flushed 4 KiB writes beside a stream : alone",
            smallShared,
            smallAlone,
            "%,.0f IOPS"::formatted,
            new Target.None()),
        BenchmarkResult.ratio(
            cluster.name() + ", a stream beside flushed 4 KiB writes : alone",
            streamShared,
            streamAlone,
            "%,.0f MiB/s"::formatted,
            ofStream));
  }

  /// The competitor starts earlier and ends later: a moment alone would multiply a starved rate.
  private double rateBeside(List<String> job, List<String> competitor)
      throws IOException, InterruptedException {
    try (var other =
        BenchmarkSubprocess.launch(
            competitorLog, with(competitor, "--time_based", "--runtime=1h"))) {
      other.runFor(HEAD_START);
      double rate = rate(job);
      other.runFor(Duration.ZERO); // fails if it has exited
      return rate;
    }
  }

  private static double rate(List<String> job) throws IOException, InterruptedException {
    return FioProcess.run(with(job, "--time_based", "--runtime=3")).perSecond();
  }

  private List<String> stream(String volume) {
    return with(
        cluster.fio(volume), "--name=job", "--thread", "--rw=write", "--bs=1M", "--iodepth=32");
  }

  private List<String> smallWrites() {
    var job = with(cluster.fio(SMALL), "--name=job", "--thread", "--rw=randwrite", "--bs=4096");
    return with(job, cluster.durableWrites(1).toArray(String[]::new));
  }

  private static List<String> with(List<String> command, String... options) {
    return Stream.concat(command.stream(), Stream.of(options)).toList();
  }
}
