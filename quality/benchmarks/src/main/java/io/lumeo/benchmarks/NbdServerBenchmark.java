package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Compares Lumeo with qemu-nbd and nbdkit over Unix sockets, in interleaved runs.
final class NbdServerBenchmark {
  /// Fits in the page cache, so that the benchmark measures the I/O path rather than the disk.
  private static final long SIZE_BYTES = 2L << 30;

  private static final int ROUNDS = 5;
  private static final int SECONDS = 4;

  private static final Map<String, Target> MAPPED_TARGETS =
      Map.of(
          "qemu-nbd raw", new Target.AtLeast(1),
          "qemu-nbd qcow2", new Target.AtLeast(1.5),
          "nbdkit file", new Target.None());

  private final Path lumeo;
  private final Path scratch;

  NbdServerBenchmark(Path lumeo, Path scratch) {
    this.lumeo = lumeo;
    this.scratch = scratch;
  }

  List<BenchmarkResult> run() throws IOException, InterruptedException {
    try (var ours = LumeoUpTarget.start(lumeo, scratch.resolve("lumeo"));
        var raw = PeerNbdServer.qemuRaw(scratch);
        var qcow2 = PeerNbdServer.qemuQcow2(scratch);
        var nbdkit = PeerNbdServer.nbdkitFile(scratch)) {
      var figures = new ArrayList<BenchmarkResult>();
      for (var workload : NbdWorkload.values()) {
        var peers =
            workload.ground == NbdWorkload.InitialState.MAPPED
                ? List.of(raw, qcow2, nbdkit)
                : List.of(qcow2);
        figures.addAll(
            new InterleavedRunner(ours, peers, ROUNDS)
                .measure(
                    workload.title,
                    one ->
                        workload.run(one.serve(workload.ground, SIZE_BYTES), SIZE_BYTES, SECONDS),
                    peer -> target(workload, peer)));
      }
      return figures;
    }
  }

  private static Target target(NbdWorkload workload, String peer) {
    return workload.ground == NbdWorkload.InitialState.MAPPED
        ? MAPPED_TARGETS.getOrDefault(peer, new Target.None())
        : new Target.AtLeast(1.5);
  }
}
