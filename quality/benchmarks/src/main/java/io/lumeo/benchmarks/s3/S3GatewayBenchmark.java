package io.lumeo.benchmarks.s3;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.Medians;
import io.lumeo.benchmarks.ProcessStats;
import io.lumeo.benchmarks.cluster.LumeoBenchmarkCluster;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/// The S3 measurements that compare Lumeo with itself: what uploads cost the volumes of their
/// gateway, and whether a full bucket costs more than an empty one.
public final class S3GatewayBenchmark {
  private static final String VOLUME = "beside-uploads";
  private static final int PAGE_BYTES = 4096;
  private static final int PAGES = 256;
  private static final Duration WARM_UP = Duration.ofSeconds(Long.getLong("warmup", 15));
  private static final Duration COMMITS = Duration.ofSeconds(Long.getLong("seconds", 30));
  private static final int FILL_STEPS = 10;
  private static final int OBJECTS_PER_STEP = Integer.getInteger("objects", 100_000) / FILL_STEPS;

  /// The warm-up of a fill overwrites a tenth of a step this often, so the bucket stays small.
  private static final int OVERWRITES = 30;

  private static final String MILLIS = "%,.1f ms";
  private static final String MICROS = "%,.0f µs each";

  private interface Measurement {
    List<BenchmarkResult> run(S3GatewayBenchmark benchmark)
        throws IOException, InterruptedException;
  }

  private final LumeoBenchmarkCluster cluster;
  private final S3WorkloadRunner s3;

  private S3GatewayBenchmark(LumeoBenchmarkCluster cluster, S3WorkloadRunner s3) {
    this.cluster = cluster;
    this.s3 = s3;
  }

  /// Measures a volume's longest commit beside large uploads.
  public static List<BenchmarkResult> commits(Path root, Path scratch)
      throws IOException, InterruptedException {
    return onNewCluster(root, scratch, benchmark -> List.of(benchmark.commitBesideUploads()));
  }

  /// Measures the time and memory while a bucket fills.
  public static List<BenchmarkResult> fill(Path root, Path scratch)
      throws IOException, InterruptedException {
    return onNewCluster(root, scratch, S3GatewayBenchmark::fillBucket);
  }

  private static List<BenchmarkResult> onNewCluster(
      Path root, Path scratch, Measurement measurement) throws IOException, InterruptedException {
    var home = Files.createDirectory(scratch.resolve("gateway"));
    var cluster = new LumeoBenchmarkCluster(root, home);
    try (var s3 = new S3WorkloadRunner(root, new LumeoS3Cluster(cluster))) {
      var _ = s3.start();
      return measurement.run(new S3GatewayBenchmark(cluster, s3));
    } finally {
      DirectoryCleaner.delete(home);
    }
  }

  private BenchmarkResult commitBesideUploads() throws IOException, InterruptedException {
    cluster.create(VOLUME, (long) PAGES * PAGE_BYTES);
    try (var volume = NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket()), VOLUME);
        var thread = Executors.newSingleThreadExecutor()) {
      volume.write(0, MemorySegment.ofArray(new byte[PAGES * PAGE_BYTES]));
      var _ = longestCommitMillis(volume, WARM_UP);
      double alone = longestCommitMillis(volume, WARM_UP);
      var commits = thread.submit(() -> longestCommitMillis(volume, COMMITS));
      long mib = s3.putLargeWhile(() -> !commits.isDone());
      double beside = commits.get();
      var measured =
          "%s at %,d MiB/s; %s without uploads"
              .formatted(
                  MILLIS.formatted(beside), mib / COMMITS.toSeconds(), MILLIS.formatted(alone));
      return new BenchmarkResult(
          "a volume's longest commit beside S3 PUT 16 MiB",
          measured,
          beside,
          " ms",
          new Target.AtMost(100));
    } catch (ExecutionException e) {
      throw new IOException("cannot write the volume", e.getCause());
    }
  }

  /// A commit is a write of one page and a flush.
  private static double longestCommitMillis(NbdClient volume, Duration duration)
      throws IOException {
    var random = ThreadLocalRandom.current();
    var page = new byte[PAGE_BYTES];
    long longestNanos = 0;
    for (long first = System.nanoTime(); System.nanoTime() - first < duration.toNanos(); ) {
      random.nextBytes(page);
      long began = System.nanoTime();
      volume.write(random.nextLong(PAGES) * PAGE_BYTES, MemorySegment.ofArray(page));
      volume.flush();
      longestNanos = Math.max(longestNanos, System.nanoTime() - began);
    }
    return longestNanos / 1e6;
  }

  /// Compares the last three steps with the first three.
  private List<BenchmarkResult> fillBucket() throws IOException, InterruptedException {
    for (int pass = 0; pass < OVERWRITES; pass++) {
      s3.putSmall("warm-up/", OBJECTS_PER_STEP / 10);
    }
    var micros = new ArrayList<Double>();
    var residentMib = new ArrayList<Double>();
    for (int step = 0; step < FILL_STEPS; step++) {
      long began = System.nanoTime();
      s3.putSmall("fill/" + step + "/", OBJECTS_PER_STEP);
      micros.add((System.nanoTime() - began) / 1e3 / OBJECTS_PER_STEP);
      residentMib.add(residentMib());
      BenchmarkProgressLog.print(
          "%,7d objects: %s, %,.0f MiB"
              .formatted(
                  (step + 1) * OBJECTS_PER_STEP,
                  MICROS.formatted(micros.getLast()),
                  residentMib.getLast()));
    }
    int listed = s3.countKeys("fill/");
    if (listed != FILL_STEPS * OBJECTS_PER_STEP) {
      throw new IOException("the filled bucket lists %d keys".formatted(listed));
    }
    var title = "S3 PUT 4 KiB, filling a bucket to %,d objects".formatted(listed);
    return List.of(
        lastToFirst(title + ", time", micros, MICROS),
        lastToFirst(title + ", memory of all nodes", residentMib, "%,.0f MiB"));
  }

  private static BenchmarkResult lastToFirst(String what, List<Double> steps, String format) {
    double first = Medians.median(steps.subList(0, 3));
    double last = Medians.median(steps.subList(steps.size() - 3, steps.size()));
    return new BenchmarkResult(
        what + " : at first",
        format.formatted(last) + " beside " + format.formatted(first),
        last / first,
        "×",
        new Target.AtMost(1.2));
  }

  private double residentMib() throws IOException {
    long bytes = 0;
    for (long pid : cluster.nodes()) {
      bytes += ProcessStats.residentBytes(pid);
    }
    return bytes / (double) (1 << 20);
  }
}
