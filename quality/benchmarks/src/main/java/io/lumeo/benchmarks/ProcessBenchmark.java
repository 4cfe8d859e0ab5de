package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Measures command latency and the server's resident memory.
final class ProcessBenchmark {
  private static final int STARTS = 15;
  private static final long MAPPED_BYTES = 1L << 40;
  private static final int SECONDS = 20;

  private ProcessBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    return List.of(start(lumeo), memory(lumeo, scratch));
  }

  private static BenchmarkResult start(Path lumeo) throws IOException, InterruptedException {
    var millis = new ArrayList<Double>();
    BenchmarkSubprocess.run(lumeo.toString(), "--version");
    for (int i = 0; i < STARTS; i++) {
      var began = System.nanoTime();
      BenchmarkSubprocess.run(lumeo.toString(), "--version");
      millis.add((System.nanoTime() - began) / 1e6);
    }
    var median = Medians.median(millis);
    BenchmarkProgressLog.print("%-48s %,.0f ms".formatted("lumeo --version", median));
    return new BenchmarkResult(
        "`lumeo --version`", "median of " + STARTS, median, " ms", new Target.AtMost(1500));
  }

  private static BenchmarkResult memory(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var directory = scratch.resolve("large");
    SyntheticLargePool.create(directory, MAPPED_BYTES);
    try (var server = LumeoUpTarget.start(lumeo, directory)) {
      BenchmarkSubprocess.run(
          "fio",
          "--name=load",
          "--ioengine=nbd",
          "--uri=" + server.uri(SyntheticLargePool.VOLUME),
          "--rw=randrw",
          "--bs=4k",
          "--iodepth=32",
          "--size=" + MAPPED_BYTES,
          "--norandommap",
          "--time_based",
          "--runtime=" + SECONDS);
      var peakMebibytes = ProcessStats.peakResidentBytes(server.pid()) / (double) (1 << 20);
      BenchmarkProgressLog.print(
          "%-48s %,.0f MiB".formatted("resident, 1 TiB mapped, under load", peakMebibytes));
      return new BenchmarkResult(
          "resident at most, serving a mapped 1 TiB volume",
          "4 KiB random reads and writes, queue depth 32, " + SECONDS + " s",
          peakMebibytes,
          " MiB",
          new Target.AtMost(400));
    } finally {
      DirectoryCleaner.delete(directory);
    }
  }
}
