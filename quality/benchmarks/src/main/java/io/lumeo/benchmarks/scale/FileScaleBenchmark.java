package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkThreads;
import io.lumeo.benchmarks.Medians;
import io.lumeo.benchmarks.s3.S3BenchmarkClient;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Measures how a master's memory, requests, restart and catch-up depend on the number of files.
final class FileScaleBenchmark {
  private static final boolean SMOKE = Boolean.getBoolean("smoke");
  private static final Duration WARM_UP = Duration.ofSeconds(SMOKE ? 1 : 45);
  private static final Duration MEASUREMENT = Duration.ofSeconds(SMOKE ? 1 : 10);
  private static final int RESTARTS = SMOKE ? 1 : 3;
  private static final int S3_OBJECTS = SMOKE ? 20 : 2000;
  private static final int CLIENTS = 4;
  private static final double MIB = 1 << 20;

  private final FileScaleCluster cluster;
  private final int files;
  private final Map<String, Double> baselineMillis;
  private final AtomicLong commits = new AtomicLong();
  private final List<BenchmarkResult> results = new ArrayList<>();

  private FileScaleBenchmark(
      FileScaleCluster cluster, int files, Map<String, Double> baselineMillis) {
    this.cluster = cluster;
    this.files = files;
    this.baselineMillis = baselineMillis;
  }

  /// Measures each size in the property `files`, and compares it with the first. The last also
  /// serves S3.
  static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var sizes =
        Stream.of(
                System.getProperty("files", SMOKE ? "100000" : "1000000,10000000,100000000")
                    .split(",", -1))
            .map(Integer::valueOf)
            .toList();
    var results = new ArrayList<BenchmarkResult>();
    var baselineMillis = new HashMap<String, Double>();
    // Generating takes long, and measurements are comparable only if they are close in time.
    var clusters = new ArrayDeque<FileScaleCluster>();
    try {
      for (int files : sizes) {
        clusters.add(new FileScaleCluster(root, scratch.resolve("files-" + files)));
        results.addAll(new FileScaleBenchmark(clusters.getLast(), files, baselineMillis).seed());
      }
      for (int files : sizes) {
        try (var cluster = clusters.remove()) {
          results.addAll(
              new FileScaleBenchmark(cluster, files, baselineMillis).measure(clusters.isEmpty()));
        }
      }
    } finally {
      for (var unmeasured : clusters) {
        unmeasured.close();
      }
    }
    return results;
  }

  private List<BenchmarkResult> seed() throws IOException {
    long startNanos = System.nanoTime();
    long bytes = cluster.seed(files);
    report(
        "metadata on disk",
        "%d bytes per file, generated in %.0f s"
            .formatted(bytes / files, millisSince(startNanos) / 1000),
        bytes / MIB,
        " MiB");
    return results;
  }

  private List<BenchmarkResult> measure(boolean withS3) throws IOException, InterruptedException {
    cluster.startMaster();
    measureRestart();

    long warmUpNanos = System.nanoTime();
    BenchmarkThreads.repeat(
        CLIENTS, () -> millisSince(warmUpNanos) < WARM_UP.toMillis(), this::mixedLoad);
    measureLatency("lookup", this::lookUp);
    measureLatency("commit", this::commit);
    measureLatency("listing of 1,000", this::listPage);
    measureCatchUp();
    if (withS3) {
      measureS3();
    }
    for (var master : List.of(FileScaleCluster.MASTER, FileScaleCluster.NEW_MASTER)) {
      report(
          "resident memory of " + master,
          "peak",
          cluster.peakResidentBytes(master) / MIB,
          " MiB",
          new BenchmarkResult.Target.AtMost(2048));
    }
    return results;
  }

  private void measureRestart() throws IOException, InterruptedException {
    var millis = new ArrayList<Double>();
    for (int i = 0; i < RESTARTS; i++) {
      cluster.stop(FileScaleCluster.MASTER);
      long startNanos = System.nanoTime();
      cluster.startMaster();
      millis.add(millisSince(startNanos));
    }
    compare("restart", millis);
  }

  private void measureLatency(String name, BenchmarkThreads.Job request) throws IOException {
    var millis = new ArrayList<Double>();
    long firstNanos = System.nanoTime();
    do {
      long startNanos = System.nanoTime();
      request.run();
      millis.add(millisSince(startNanos));
    } while (millisSince(firstNanos) < MEASUREMENT.toMillis());
    compare(name, millis);
  }

  private void measureCatchUp() throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    long commitsBefore = commits.get();
    var joined =
        new FutureTask<>(() -> {
          cluster.addMaster();
          return millisSince(startNanos) / 1000;
        });
    Thread.ofPlatform().daemon().start(joined);
    BenchmarkThreads.repeat(CLIENTS, () -> !joined.isDone(), this::mixedLoad);
    try {
      report(
          "a new master catches up",
          "%,d commits meanwhile".formatted(commits.get() - commitsBefore),
          joined.get(),
          " s");
    } catch (ExecutionException e) {
      throw new IOException("the new master has not caught up", e);
    }
  }

  private void measureS3() throws IOException, InterruptedException {
    try (var client = new S3BenchmarkClient(cluster.startS3())) {
      client.createBucket();
      var objects = "%,d objects of 4 KiB, one client".formatted(S3_OBJECTS);
      long startNanos = System.nanoTime();
      for (int i = 0; i < S3_OBJECTS; i++) {
        client.put("real-" + i, content(i));
      }
      report("S3 upload", objects, millisSince(startNanos) / S3_OBJECTS, " ms each");
      startNanos = System.nanoTime();
      require(client.list("real-") == S3_OBJECTS, "the S3 listing is incomplete");
      report("S3 listing", objects, millisSince(startNanos), " ms");
      startNanos = System.nanoTime();
      for (int i = 0; i < S3_OBJECTS; i++) {
        client.get("real-" + i, content(i));
      }
      report("S3 download", objects, millisSince(startNanos) / S3_OBJECTS, " ms each");
    }
  }

  private void mixedLoad() throws IOException {
    for (int i = 0; i < 20; i++) {
      lookUp();
      commit();
    }
    listPage();
  }

  private void lookUp() throws IOException {
    require(
        cluster.call(new ClusterFileRequest.Head(anyPath())).version() != null,
        "a file is missing");
  }

  private void commit() throws IOException {
    long id = commits.incrementAndGet();
    cluster.call(
        new ClusterFileRequest.ApplyChange(id, SyntheticMetadata.put(anyPath() + "-" + id, null)));
  }

  private void listPage() throws IOException {
    var query =
        new FileListingQuery(
            FileListingQuery.Scope.CURRENT, "", "", anyPath(), 0, FileListingQuery.MAX_LIMIT);
    require(
        cluster.call(new ClusterFileRequest.ListFiles(query, false)).files().size()
            == FileListingQuery.MAX_LIMIT,
        "a page is incomplete");
  }

  /// Returns a path that a full page follows.
  private String anyPath() {
    return SyntheticMetadata.path(
        ThreadLocalRandom.current().nextInt(files - FileListingQuery.MAX_LIMIT));
  }

  private void compare(String name, List<Double> millis) {
    double median = Medians.median(millis);
    double tail = millis.stream().sorted().toList().get(millis.size() * 99 / 100);
    report(
        name,
        "median %.2f ms, 99th percentile %.2f ms".formatted(median, tail),
        median / baselineMillis.computeIfAbsent(name, _ -> median),
        "×",
        new BenchmarkResult.Target.AtMost(2));
  }

  private void report(String name, String measured, double value, String unit) {
    report(name, measured, value, unit, new BenchmarkResult.Target.None());
  }

  private void report(
      String name, String measured, double value, String unit, BenchmarkResult.Target target) {
    results.add(
        BenchmarkProgressLog.logged(
            new BenchmarkResult(
                "%,d files: %s".formatted(files, name), measured, value, unit, target)));
  }

  private static ByteBuffer content(int seed) {
    var bytes = new byte[FileScaleCluster.FILE_BYTES];
    new Random(seed).nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private static void require(boolean condition, String failure) throws IOException {
    if (!condition) {
      throw new IOException(failure);
    }
  }

  private static double millisSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e6;
  }
}
