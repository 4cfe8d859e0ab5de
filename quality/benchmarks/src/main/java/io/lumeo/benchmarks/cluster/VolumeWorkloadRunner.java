package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.FioProcess;
import io.lumeo.benchmarks.ProcessStats;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/// Runs the volume benchmark cases as fio jobs, identically for every cluster.
final class VolumeWorkloadRunner implements ClusterBenchmarkTarget<VolumeBenchmarkCase> {
  static final long STREAM_BYTES = 512L << 20;
  static final long FULL_BYTES = 1L << 30;

  /// The duration of a round of random requests.
  static final String ROUND = "--runtime=2";

  private static final long SMALL_BYTES = 32L << 20;
  private static final long SPARSE_BYTES = 16L << 30;
  private static final Duration UNTIL_KILL = Duration.ofSeconds(3);
  private static final String AROUND_KILL = "--runtime=7";

  private final VolumeClusterUnderTest cluster;
  private final List<String> streamed = new ArrayList<>();
  private final Set<String> filled = new HashSet<>();
  private int snapshots;
  private int clones;
  private double growingPauseMillis;

  VolumeWorkloadRunner(VolumeClusterUnderTest cluster) {
    this.cluster = cluster;
  }

  @Override
  public String name() {
    return cluster.name();
  }

  @Override
  public Optional<String> unsupportedReason(VolumeBenchmarkCase row) {
    return Optional.empty();
  }

  @Override
  public double measure(VolumeBenchmarkCase row) throws IOException, InterruptedException {
    return switch (row) {
      case START -> millis(cluster.start()) / 1000;
      case STREAM_WRITE -> streamToNewVolume();
      case STREAM_READ -> stream(full(), "read", STREAM_BYTES);
      case READ_1 -> random(STREAM_BYTES, List.of("--rw=randread", "--iodepth=1"));
      case READ_16 -> random(STREAM_BYTES, List.of("--rw=randread", "--iodepth=16"));
      case WRITE_1 -> randomWrites(List.of("--iodepth=1", "--end_fsync=1"));
      case WRITE_16 -> randomWrites(List.of("--iodepth=16", "--end_fsync=1"));
      case FLUSHED_1 -> randomWrites(cluster.durableWrites(1));
      case FLUSHED_16 -> randomWrites(cluster.durableWrites(16));
      case MEMORY_OF_DATANODE -> Collections.max(residentMebibytes(cluster.datanodes()));
      case MEMORY_OF_MASTER -> Collections.max(residentMebibytes(cluster.masters()));
      case MEMORY_OF_ALL -> memoryOfAll();
      case SNAPSHOT -> millis(cluster.snapshot(full(), "snapshot-" + snapshots++));
      case CLONE -> millis(cluster.clone(full(), "snapshot-0", "clone-" + clones++));
      case REPAIR -> repair();
      case LEADER_KILLED -> killLeader();
      case LEADER_KILLED_GROWING -> growingPauseMillis;
      case DATANODE_KILLED ->
          pausesAroundKill(List.of(overwriter()), cluster.fullestDatanode()).getFirst();
    };
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }

  private double streamToNewVolume() throws IOException, InterruptedException {
    var volume = "stream-" + streamed.size();
    cluster.create(volume, STREAM_BYTES);
    streamed.add(volume);
    return stream(volume, "write", STREAM_BYTES);
  }

  /// Returns a fully written 1 GiB volume, the cluster's only data until the repair case.
  private String full() throws IOException, InterruptedException {
    while (!streamed.isEmpty()) {
      cluster.delete(streamed.removeFirst());
    }
    return filled("full", FULL_BYTES);
  }

  private String filled(String volume, long sizeBytes) throws IOException, InterruptedException {
    if (filled.add(volume)) {
      cluster.create(volume, sizeBytes);
      stream(volume, "write", sizeBytes);
    }
    return volume;
  }

  /// Returns the throughput in MiB/s, including the final flush.
  private double stream(String volume, String direction, long bytes)
      throws IOException, InterruptedException {
    return FioProcess.rateOf(
        job(volume, bytes, "--rw=" + direction, "--bs=1M", "--iodepth=16", "--end_fsync=1"));
  }

  private double randomWrites(List<String> how) throws IOException, InterruptedException {
    return random(FULL_BYTES, Stream.concat(Stream.of("--rw=randwrite"), how.stream()).toList());
  }

  private double random(long bytes, List<String> how) throws IOException, InterruptedException {
    var job = job(full(), bytes, "--bs=4096", "--norandommap", "--time_based", ROUND);
    job.addAll(how);
    return FioProcess.rateOf(job);
  }

  private double memoryOfAll() throws IOException {
    var all = new ArrayList<>(cluster.masters());
    all.addAll(cluster.datanodes());
    all.addAll(cluster.gateways());
    return residentMebibytes(all).stream().mapToDouble(Double::doubleValue).sum();
  }

  private double repair() throws IOException, InterruptedException {
    long victim = cluster.fullestDatanode();
    long began = System.nanoTime();
    kill(victim);
    cluster.awaitRepair(victim);
    return (System.nanoTime() - began) / 1e9;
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

  private static List<Double> residentMebibytes(List<Long> pids) throws IOException {
    var sizes = new ArrayList<Double>();
    for (long pid : pids) {
      sizes.add(ProcessStats.residentBytes(pid) / (double) (1 << 20));
    }
    return sizes;
  }

  private static double millis(Duration span) {
    return span.toNanos() / 1e6;
  }
}
