package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.NbdWorkload.InitialState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Writes of 4 KiB that are each flushed before the next, as a database's are: by one writer and by
/// sixteen, beside a raw file and qcow2 on the same file system, in turns.
final class FlushBenchmark {
  private static final long MAPPED_BYTES = 128L << 20;

  /// So large that nearly every random write meets a new block.
  private static final long EMPTY_BYTES = 16L << 30;

  private static final int ROUNDS = 3;
  private static final int SECONDS = 1;

  private FlushBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var directory = scratch.resolve("flushes");
    try (var ours = LumeoUpTarget.start(lumeo, directory.resolve("lumeo"));
        var file = new RawFileTarget(directory.resolve("raw"));
        var qcow2 = PeerNbdServer.qemuQcow2(directory)) {
      var turns = new InterleavedRunner(ours, List.of(file, qcow2), ROUNDS);
      var figures = new ArrayList<BenchmarkResult>();
      for (var ground : List.of(InitialState.MAPPED, InitialState.EMPTY)) {
        for (int depth : new int[] {1, 16}) {
          var title =
              "4 KiB flushed write, %s blocks, depth %d"
                  .formatted(ground == InitialState.MAPPED ? "mapped" : "new", depth);
          figures.addAll(
              turns.measure(title, one -> rate(one, ground, depth), _ -> new Target.None()));
        }
      }
      return figures;
    }
  }

  /// The depth is made of jobs: within one job fio would send a flush before its write is done.
  private static double rate(BenchmarkTarget target, InitialState ground, int depth)
      throws IOException, InterruptedException {
    long sizeBytes = ground == InitialState.MAPPED ? MAPPED_BYTES : EMPTY_BYTES;
    var where = target.serve(ground, sizeBytes);
    var options =
        new ArrayList<>(
            List.of(
                "--name=flushed",
                "--rw=randwrite",
                "--bs=4096",
                "--norandommap",
                "--thread",
                "--numjobs=" + depth,
                "--group_reporting",
                "--size=" + sizeBytes,
                "--time_based",
                "--runtime=" + SECONDS));
    options.addAll(
        target instanceof RawFileTarget
            ? List.of("--ioengine=psync", "--filename=" + where, "--invalidate=0", "--fdatasync=1")
            : List.of("--ioengine=nbd", "--uri=" + where, "--fsync=1"));
    return FioProcess.requestsPerSecond(options);
  }
}
