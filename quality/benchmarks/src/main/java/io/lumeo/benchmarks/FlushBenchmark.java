package io.lumeo.benchmarks;

import io.lumeo.benchmarks.Figure.Target;
import io.lumeo.benchmarks.Workload.Ground;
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

  static List<Figure> run(Path lumeo, Path scratch) throws IOException, InterruptedException {
    var directory = scratch.resolve("flushes");
    try (var ours = LumeoServer.start(lumeo, directory.resolve("lumeo"));
        var file = new RawFile(directory.resolve("raw"));
        var qcow2 = ImageServer.qemuQcow2(directory)) {
      var turns = new Turns(ours, List.of(file, qcow2), ROUNDS);
      var figures = new ArrayList<Figure>();
      for (var ground : List.of(Ground.MAPPED, Ground.EMPTY)) {
        for (int depth : new int[] {1, 16}) {
          var title =
              "4 KiB flushed write, %s blocks, depth %d"
                  .formatted(ground == Ground.MAPPED ? "mapped" : "new", depth);
          figures.addAll(
              turns.measure(title, one -> rate(one, ground, depth), _ -> new Target.None()));
        }
      }
      return figures;
    }
  }

  /// The depth is made of jobs: within one job fio would send a flush before its write is done.
  private static double rate(Contestant contestant, Ground ground, int depth)
      throws IOException, InterruptedException {
    long sizeBytes = ground == Ground.MAPPED ? MAPPED_BYTES : EMPTY_BYTES;
    var where = contestant.serve(ground, sizeBytes);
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
        contestant instanceof RawFile
            ? List.of("--ioengine=psync", "--filename=" + where, "--invalidate=0", "--fdatasync=1")
            : List.of("--ioengine=nbd", "--uri=" + where, "--fsync=1"));
    return Fio.requestsPerSecond(options);
  }
}
