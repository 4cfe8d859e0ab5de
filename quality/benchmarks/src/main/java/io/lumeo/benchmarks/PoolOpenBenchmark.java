package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.block.FileDevice;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/// Measures the time to open a pool with very many devices, and the cost of an idle device. The
/// pool is on a tmpfs if possible.
final class PoolOpenBenchmark {
  private static final int DEVICES = 100_000;
  private static final int ROUNDS = 9;
  private static final int CACHE_BYTES = 1 << 20;

  private PoolOpenBenchmark() {}

  static List<BenchmarkResult> run(Path scratch) throws IOException {
    var shared = Path.of("/dev/shm");
    var directory =
        Files.createTempDirectory(Files.isWritable(shared) ? shared : scratch, "lumeo-open");
    try {
      var files = create(directory);
      return List.of(
          openingTime("100,000 devices open, by number", files, PoolOpenBenchmark::openPool),
          openingTime("100,000 volumes open, by name", files, PoolOpenBenchmark::openVolumes),
          heapOfAnIdleDevice(files));
    } finally {
      DirectoryCleaner.delete(directory);
    }
  }

  private static PoolFiles create(Path directory) throws IOException {
    var files = PoolFiles.in(directory);
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 1L << 30, 256L << 20, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(files, format)) {
      var origin = volumes.createVolume("origin", 256L << 20, Set.of(), null, null);
      volumes.createSnapshots(
          IntStream.range(1, DEVICES)
              .mapToObj(i -> new ThinVolumeManager.SnapshotRequest("s" + i, origin.id(), Set.of()))
              .toList());
    }
    return files;
  }

  /// Opens the pool, applies a function to it and closes it.
  private interface Opening {
    double open(PoolFiles files, ToDoubleFunction<Object> question) throws IOException;
  }

  private static double openVolumes(PoolFiles files, ToDoubleFunction<Object> question)
      throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      return question.applyAsDouble(volumes);
    }
  }

  private static double openPool(PoolFiles files, ToDoubleFunction<Object> question)
      throws IOException {
    var options = PoolOptions.DEFAULT.withMetadataCacheBytes(CACHE_BYTES);
    try (var metadata = FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE);
        var data = FileDevice.open(files.data(), FileDevice.AccessMode.READ_WRITE);
        var pool = ThinPool.open(metadata, data, options, PoolClock.system())) {
      return question.applyAsDouble(pool);
    }
  }

  /// Reports the slowest run, because a process opens its pool once, before JIT compilation.
  private static BenchmarkResult openingTime(String what, PoolFiles files, Opening opening)
      throws IOException {
    var millis = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      var began = System.nanoTime();
      millis.add(opening.open(files, _ -> (System.nanoTime() - began) / 1e6));
    }
    var slowest = millis.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            what,
            "%.0f ms, the slowest of %d %.0f ms".formatted(Medians.median(millis), ROUNDS, slowest),
            slowest,
            " ms",
            new Target.AtMost(1000)));
  }

  private static BenchmarkResult heapOfAnIdleDevice(PoolFiles files) throws IOException {
    var closed = heapBytes();
    var open = openPool(files, _ -> heapBytes());
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            "heap that an open pool takes for each of 100,000 idle devices",
            "%,.0f KiB in all, %,d KiB of them cache".formatted((open - closed) / 1024, 1024),
            (open - closed - CACHE_BYTES) / DEVICES,
            " bytes",
            new Target.AtMost(8)));
  }

  private static double heapBytes() {
    var least = Double.MAX_VALUE;
    for (int i = 0; i < 5; i++) {
      System.gc();
      var runtime = Runtime.getRuntime();
      least = Math.min(least, (double) (runtime.totalMemory() - runtime.freeMemory()));
    }
    return least;
  }
}
