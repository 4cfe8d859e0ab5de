package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.FioProcess;
import io.lumeo.benchmarks.ProcessStats;
import io.lumeo.benchmarks.measurement.BenchmarkSample;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Runs the volume benchmark cases as fio jobs, identically for every cluster.
final class VolumeWorkloadRunner implements ClusterBenchmarkTarget<VolumeBenchmarkCase> {
  static final long STREAM_BYTES = 512L << 20;
  static final long FULL_BYTES = 1L << 30;

  /// The duration of a round of random requests.
  static final String ROUND = "--runtime=2";

  /// A fully written volume, which is the cluster's only data in the repair case.
  private static final String FULL = "full";

  private static final String SNAPSHOTTED = "snapshotted";
  private static final long SMALL_BYTES = 32L << 20;
  private static final long SPARSE_BYTES = 16L << 30;
  private static final Duration UNTIL_KILL = Duration.ofSeconds(3);
  private static final String AROUND_KILL = "--runtime=7";

  private final VolumeClusterUnderTest cluster;
  private final List<String> streamed = new ArrayList<>();
  private final Set<String> filled = new HashSet<>();
  private boolean started;
  private int snapshots;
  private int clones;
  private double growingPauseMillis;
  private @Nullable RepairTime repairTime;

  private record RepairTime(double totalSeconds, double afterDetectionSeconds) {}

  VolumeWorkloadRunner(VolumeClusterUnderTest cluster) {
    this.cluster = cluster;
  }

  @Override
  public String name() {
    return cluster.name();
  }

  @Override
  public void prepare(VolumeBenchmarkCase row) throws IOException, InterruptedException {
    boolean isFirstGib = row == VolumeBenchmarkCase.FIRST_GIB;
    if (row == VolumeBenchmarkCase.START || (isFirstGib && !cluster.isPeer())) {
      return;
    }
    if (!started) {
      start();
    }
    if (isFirstGib) {
      streamToNewVolume(FULL_BYTES);
    } else if (row != VolumeBenchmarkCase.STREAM_WRITE) {
      while (!streamed.isEmpty()) {
        cluster.delete(streamed.removeFirst());
      }
      filled(FULL, FULL_BYTES);
    }
  }

  @Override
  public BenchmarkSample measure(VolumeBenchmarkCase row) throws IOException, InterruptedException {
    return switch (row) {
      case FIRST_GIB -> firstGib();
      case STREAM_WRITE -> streamToNewVolume();
      case STREAM_READ -> sample(stream(FULL, "read", STREAM_BYTES));
      case STREAM_OVERWRITE -> streamOverData();
      case READ_1 -> random(FULL, STREAM_BYTES, "randread", List.of("--iodepth=1"));
      case READ_16 -> random(FULL, STREAM_BYTES, "randread", List.of("--iodepth=16"));
      case WRITE_1 -> randomWrites(FULL, List.of("--iodepth=1", "--end_fsync=1"));
      case WRITE_16 -> randomWrites(FULL, List.of("--iodepth=16", "--end_fsync=1"));
      case FLUSHED_1 -> randomWrites(FULL, cluster.durableWrites(1));
      case FLUSHED_16 -> randomWrites(FULL, cluster.durableWrites(16));
      case AFTER_SNAPSHOT_1 -> writesAfterSnapshot(1);
      case AFTER_SNAPSHOT_16 -> writesAfterSnapshot(16);
      case DISK_BYTES_FIRST_WRITE -> writeAmplification(this::streamToNewVolume);
      case DISK_BYTES_OVERWRITE -> writeAmplification(this::streamOverData);
      case MEMORY_OF_DATANODE ->
          BenchmarkSample.of(residentMebibytes(cluster.datanodes()).getMax());
      case MEMORY_OF_MASTER -> BenchmarkSample.of(residentMebibytes(cluster.masters()).getMax());
      case MEMORY_OF_ALL -> BenchmarkSample.of(residentMebibytes(cluster.nodes()).getSum());
      case START -> BenchmarkSample.of(millis(start()) / 1000);
      case SNAPSHOT -> BenchmarkSample.of(millis(snapshot(FULL)));
      case CLONE ->
          BenchmarkSample.of(millis(cluster.clone(FULL, "snapshot-0", "clone-" + clones++)));
      case REPAIR -> BenchmarkSample.of(repair().totalSeconds());
      case REPAIR_AFTER_DETECTION -> BenchmarkSample.of(repair().afterDetectionSeconds());
      case LEADER_KILLED -> BenchmarkSample.of(killLeader());
      case LEADER_KILLED_GROWING -> BenchmarkSample.of(growingPauseMillis);
      case DATANODE_KILLED ->
          BenchmarkSample.of(
              pausesAroundKill(List.of(overwriter()), cluster.fullestDatanode()).getFirst());
    };
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }

  private Duration start() throws IOException, InterruptedException {
    started = true;
    return cluster.start();
  }

  private Duration snapshot(String volume) throws IOException, InterruptedException {
    return cluster.snapshot(volume, "snapshot-" + snapshots++);
  }

  /// Lumeo starts only now, so that it does not warm up while the peers are prepared.
  private BenchmarkSample firstGib() throws IOException, InterruptedException {
    if (!started) {
      start();
    }
    return BenchmarkSample.of(streamToNewVolume(FULL_BYTES).value());
  }

  private BenchmarkSample streamToNewVolume() throws IOException, InterruptedException {
    return streamToNewVolume(STREAM_BYTES);
  }

  private BenchmarkSample streamToNewVolume(long bytes) throws IOException, InterruptedException {
    var volume = "stream-" + streamed.size();
    cluster.create(volume, bytes);
    streamed.add(volume);
    return sample(stream(volume, "write", bytes));
  }

  private BenchmarkSample streamOverData() throws IOException, InterruptedException {
    return sample(stream(FULL, "write", STREAM_BYTES));
  }

  /// Writes and flushes [#STREAM_BYTES].
  private interface StreamLoad {
    BenchmarkSample run() throws IOException, InterruptedException;
  }

  /// The bytes that all nodes write to their disks for each byte of the stream.
  private BenchmarkSample writeAmplification(StreamLoad stream)
      throws IOException, InterruptedException {
    long before = writtenBytes();
    stream.run();
    return BenchmarkSample.of((writtenBytes() - before) / (double) STREAM_BYTES);
  }

  private long writtenBytes() throws IOException {
    long total = 0;
    for (long pid : cluster.nodes()) {
      total += ProcessStats.writtenBytes(pid);
    }
    return total;
  }

  private String filled(String volume, long sizeBytes) throws IOException, InterruptedException {
    if (filled.add(volume)) {
      cluster.create(volume, sizeBytes);
      FioProcess.run(stream(volume, "write", sizeBytes));
    }
    return volume;
  }

  /// Returns a job of 1 MiB requests, whose time includes the final flush.
  private List<String> stream(String volume, String direction, long bytes) {
    return job(volume, bytes, "--rw=" + direction, "--bs=1M", "--iodepth=8", "--end_fsync=1");
  }

  /// Uses a volume of its own, so that the other cases write to unshared blocks.
  private BenchmarkSample writesAfterSnapshot(int depth) throws IOException, InterruptedException {
    snapshot(filled(SNAPSHOTTED, FULL_BYTES));
    return randomWrites(SNAPSHOTTED, cluster.durableWrites(depth));
  }

  private BenchmarkSample randomWrites(String volume, List<String> how)
      throws IOException, InterruptedException {
    return random(volume, FULL_BYTES, "randwrite", how);
  }

  private BenchmarkSample random(String volume, long bytes, String pattern, List<String> how)
      throws IOException, InterruptedException {
    var job =
        job(volume, bytes, "--rw=" + pattern, "--bs=4096", "--norandommap", "--time_based", ROUND);
    job.addAll(how);
    return sample(job);
  }

  private BenchmarkSample sample(List<String> job) throws IOException, InterruptedException {
    return BenchmarkSample.of(cluster.nodes(), () -> FioProcess.run(job));
  }

  /// Two cases share one repair.
  private RepairTime repair() throws IOException, InterruptedException {
    if (repairTime == null) {
      long victim = cluster.fullestDatanode();
      long killed = System.nanoTime();
      kill(victim);
      cluster.awaitDetection();
      long detected = System.nanoTime();
      cluster.awaitRepair(victim);
      long repaired = System.nanoTime();
      repairTime = new RepairTime((repaired - killed) / 1e9, (repaired - detected) / 1e9);
    }
    return repairTime;
  }

  /// Three masters tolerate only one failure, so two cases share one leader kill.
  private double killLeader() throws IOException, InterruptedException {
    cluster.create("sparse", SPARSE_BYTES);
    var growing =
        job("sparse", SPARSE_BYTES, "--rw=write:256M", "--bs=4096", "--rate_iops=5", AROUND_KILL);
    var pauses = pausesAroundKill(List.of(overwriter(), growing), cluster.leader());
    growingPauseMillis = pauses.getLast();
    return pauses.getFirst();
  }

  private List<String> overwriter() throws IOException, InterruptedException {
    var volume = filled("small", SMALL_BYTES);
    return job(
        volume,
        SMALL_BYTES,
        "--rw=randwrite",
        "--bs=4096",
        "--rate_iops=100",
        "--time_based",
        AROUND_KILL);
  }

  /// The slowest write of each job, in milliseconds. A job ends only when its last write has.
  private static List<Double> pausesAroundKill(List<List<String>> jobs, long victim)
      throws IOException, InterruptedException {
    try (var threads = Executors.newCachedThreadPool()) {
      var running =
          jobs.stream()
              .map(job -> threads.submit(() -> FioProcess.slowestWriteMillis(job)))
              .toList();
      try {
        running.getFirst().get(UNTIL_KILL.toMillis(), TimeUnit.MILLISECONDS);
        throw new IOException("a writer has ended before the node was killed");
      } catch (TimeoutException _) {
        kill(victim);
      }
      var pauses = new ArrayList<Double>();
      for (var job : running) {
        pauses.add(job.get());
      }
      return pauses;
    } catch (ExecutionException e) {
      throw new IOException("a writer did not survive the death of a node", e);
    }
  }

  private List<String> job(String volume, long bytes, String... options) {
    var job = new ArrayList<>(cluster.fio(volume));
    job.addAll(List.of("--name=job", "--size=" + bytes));
    job.addAll(List.of(options));
    return job;
  }

  private static void kill(long pid) {
    ProcessHandle.of(pid).orElseThrow().destroyForcibly();
  }

  private static DoubleSummaryStatistics residentMebibytes(List<Long> pids) throws IOException {
    var sizes = new DoubleSummaryStatistics();
    for (long pid : pids) {
      sizes.accept(ProcessStats.residentBytes(pid) / (double) (1 << 20));
    }
    return sizes;
  }

  private static double millis(Duration span) {
    return span.toNanos() / 1e6;
  }
}
