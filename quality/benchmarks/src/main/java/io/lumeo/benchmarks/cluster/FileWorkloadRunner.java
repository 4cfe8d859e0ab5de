package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkThreads;
import io.lumeo.benchmarks.measurement.BenchmarkSample;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// Runs the file measurements on a [FileClusterUnderTest].
final class FileWorkloadRunner implements ClusterBenchmarkTarget<FileBenchmarkCase> {
  private static final int MIB = 1 << 20;
  private static final int LARGE_MIB = 512;
  private static final int SMALL_BYTES = 4096;
  private static final int THOUSAND = 1000;
  private static final Duration ROUND = Duration.ofSeconds(3);

  private final FileClusterUnderTest cluster;
  private final byte[] noise = new byte[MIB];
  private final AtomicInteger small = new AtomicInteger();
  private int large;
  private boolean started;

  FileWorkloadRunner(FileClusterUnderTest cluster) {
    this.cluster = cluster;
    ThreadLocalRandom.current().nextBytes(noise);
  }

  @Override
  public String name() {
    return cluster.name();
  }

  @Override
  public void prepare(FileBenchmarkCase row) throws IOException, InterruptedException {
    if (!started) {
      cluster.start();
      started = true;
    }
    if (row == FileBenchmarkCase.LISTING) {
      cluster.fill("million", THOUSAND);
    }
  }

  @Override
  public BenchmarkSample measure(FileBenchmarkCase row) throws IOException, InterruptedException {
    long began = System.nanoTime();
    return BenchmarkSample.of(
        switch (row) {
          case UPLOAD -> uploadLarge() / secondsSince(began);
          case DOWNLOAD -> download("large/0", LARGE_MIB * MIB) / secondsSince(began);
          case SMALL_UPLOADS_1 -> uploadSmall(1) / secondsSince(began);
          case SMALL_UPLOADS_16 -> uploadSmall(16) / secondsSince(began);
          case SMALL_DOWNLOADS_1 -> downloadSmall(1) / secondsSince(began);
          case SMALL_DOWNLOADS_16 -> downloadSmall(16) / secondsSince(began);
          case LISTING -> {
            require((long) THOUSAND * THOUSAND, cluster.list("million"), "files");
            yield secondsSince(began);
          }
        });
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }

  /// Returns the uploaded size in MiB.
  private int uploadLarge() throws IOException, InterruptedException {
    var pieces = Stream.generate(() -> piece(MIB)).limit(LARGE_MIB).toList();
    var body = new SequenceInputStream(Collections.enumeration(pieces));
    cluster.upload("large/" + large++, body, (long) LARGE_MIB * MIB);
    cluster.awaitDisks();
    return LARGE_MIB;
  }

  private long uploadSmall(int threads) throws IOException, InterruptedException {
    long count =
        forOneRound(
            threads,
            () ->
                cluster.upload(
                    "small/" + small.getAndIncrement(), piece(SMALL_BYTES), SMALL_BYTES));
    cluster.awaitDisks();
    return count;
  }

  private long downloadSmall(int threads) throws IOException, InterruptedException {
    return forOneRound(
        threads,
        () -> download("small/" + ThreadLocalRandom.current().nextInt(small.get()), SMALL_BYTES));
  }

  /// Returns the downloaded size in MiB.
  private int download(String path, int sizeBytes) throws IOException {
    var piece = new byte[Math.min(MIB, sizeBytes)];
    long readBytes = 0;
    try (var body = cluster.download(path)) {
      for (int count; (count = body.read(piece)) >= 0; ) {
        readBytes += count;
      }
    }
    require(sizeBytes, readBytes, "bytes");
    return sizeBytes / MIB;
  }

  private InputStream piece(int lengthBytes) {
    return new ByteArrayInputStream(noise, 0, lengthBytes);
  }

  private void require(long expected, long found, String what) throws IOException {
    if (found != expected) {
      throw new IOException("%s gives %d %s for %d".formatted(name(), found, what, expected));
    }
  }

  private static long forOneRound(int threads, BenchmarkThreads.Job job)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    return BenchmarkThreads.repeat(threads, () -> System.nanoTime() - began < ROUND.toNanos(), job);
  }

  private static double secondsSince(long beganNanos) {
    return (System.nanoTime() - beganNanos) / 1e9;
  }
}
