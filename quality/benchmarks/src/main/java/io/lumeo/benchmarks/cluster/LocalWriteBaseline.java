package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.FioProcess;
import io.lumeo.benchmarks.measurement.BenchmarkSample;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// An upper bound for write performance: three concurrent writers to local files, without a
/// network.
record LocalWriteBaseline(Path directory) implements ClusterBenchmarkTarget<VolumeBenchmarkCase> {
  static final String NAME = "three plain writers";

  private static final int COPIES = 3;

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Optional<String> unsupportedReason(VolumeBenchmarkCase row) {
    return switch (row) {
      case STREAM_WRITE, FLUSHED_1, FLUSHED_16 -> Optional.empty();
      default -> Optional.of("the disk sets no ceiling");
    };
  }

  @Override
  public BenchmarkSample measure(VolumeBenchmarkCase row) throws IOException, InterruptedException {
    if (row == VolumeBenchmarkCase.STREAM_WRITE) {
      close();
      return rate("--rw=write", "--bs=1M", "--fallocate=none", "--end_fsync=1");
    }
    // Large writes have left large pages in the cache, each of which would be written back in full.
    return rate(
        "--rw=randwrite",
        "--bs=4096",
        "--invalidate=1",
        "--norandommap",
        "--fdatasync=1",
        "--numjobs=" + (row == VolumeBenchmarkCase.FLUSHED_1 ? 1 : 16),
        "--time_based",
        VolumeWorkloadRunner.ROUND);
  }

  @Override
  public void close() throws IOException {
    for (int copy = 0; copy < COPIES; copy++) {
      Files.deleteIfExists(file(copy));
    }
  }

  /// Returns the rate of requests that reach all three files, per second.
  private BenchmarkSample rate(String... options) throws IOException, InterruptedException {
    var job = new ArrayList<>(List.of(options));
    job.addAll(
        List.of("--thread", "--group_reporting", "--size=" + VolumeWorkloadRunner.STREAM_BYTES));
    for (int copy = 0; copy < COPIES; copy++) {
      job.addAll(List.of("--name=copy", "--filename=" + file(copy)));
    }
    return BenchmarkSample.of(FioProcess.requestsPerSecond(job) / COPIES);
  }

  private Path file(int copy) {
    return directory.resolve("copy-" + copy);
  }
}
