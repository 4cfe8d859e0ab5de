package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.NbdWorkload.InitialState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Measures database-style 4 KiB writes, each followed by a flush, with 1 and 16 writers. Runs are
/// interleaved with a raw file and qcow2 on the same file system.
final class FlushBenchmark {
  private static final long MAPPED_BYTES = 128L << 20;

  /// Large enough that nearly every random write hits an unmapped block.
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
        for (int depth : new int[] {16, 1}) {
          var title =
              "4 KiB flushed write, %s blocks, depth %d"
                  .formatted(ground == InitialState.MAPPED ? "mapped" : "new", depth);
          Target ofRawFile = depth == 16 ? new Target.AtLeast(0.8) : new Target.None();
          figures.addAll(
              turns.measure(
                  title,
                  one -> rate(one, ground, depth),
                  peer -> peer.equals(file.name()) ? ofRawFile : new Target.None()));
        }
      }
      return figures;
    }
  }

  /// Uses multiple jobs for queue depth, because within one job fio would flush before the write
  /// completes.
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
