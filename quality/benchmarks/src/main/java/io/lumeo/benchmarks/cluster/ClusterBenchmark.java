package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.cluster.CephBenchmarkCluster.Mode;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import io.lumeo.benchmarks.measurement.ClusterMeasurements;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Compares a Lumeo cluster with Ceph, HDFS and three local writers. All systems run throughout and
/// alternate on each case.
public final class ClusterBenchmark {
  private static final double START_SECONDS = 10;
  private static final double REPAIR_SECONDS = 30;
  private static final double LEADER_PAUSE_MILLIS = 2_000;

  /// Three replicas, and a tenth for checksums, metadata and logs.
  private static final double WRITE_AMPLIFICATION = 3.3;

  private static final Set<VolumeBenchmarkCase> WITHOUT_PEER_TARGET =
      EnumSet.range(VolumeBenchmarkCase.AFTER_SNAPSHOT_1, VolumeBenchmarkCase.DISK_BYTES_OVERWRITE);

  private final Path root;
  private final Path scratch;

  public ClusterBenchmark(Path root, Path scratch) {
    this.root = root;
    this.scratch = scratch;
  }

  /// Measures rates, CPU time, bytes written and memory.
  public List<BenchmarkResult> throughput() throws IOException, InterruptedException {
    return run(EnumSet.range(VolumeBenchmarkCase.FIRST_GIB, VolumeBenchmarkCase.MEMORY_OF_ALL));
  }

  /// Measures startup, snapshots, and the loss of nodes.
  public List<BenchmarkResult> operations() throws IOException, InterruptedException {
    return run(EnumSet.range(VolumeBenchmarkCase.START, VolumeBenchmarkCase.DATANODE_KILLED));
  }

  private List<BenchmarkResult> run(Set<VolumeBenchmarkCase> rows)
      throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    try (var clusters = new ClusterSelection<VolumeBenchmarkCase>(scratch)) {
      clusters.add(
          "lumeo", home -> new VolumeWorkloadRunner(new LumeoBenchmarkCluster(root, home)));
      clusters.add("ceph", home -> ceph(home, Mode.SECURE));
      clusters.add("ceph-unencrypted", home -> ceph(home, Mode.UNENCRYPTED));
      clusters.add("hdfs", home -> new HdfsCluster(root, home));
      clusters.add("plain", LocalWriteBaseline::new);
      for (var row : ClusterSelection.cases(rows)) {
        figures.addAll(measure(row, clusters.targets()));
      }
    }
    return figures;
  }

  private VolumeWorkloadRunner ceph(Path directory, Mode mode) {
    return new VolumeWorkloadRunner(new CephBenchmarkCluster(root, directory, mode));
  }

  private static List<BenchmarkResult> measure(
      VolumeBenchmarkCase row, List<ClusterBenchmarkTarget<? super VolumeBenchmarkCase>> systems)
      throws IOException, InterruptedException {
    var rounds = new ClusterMeasurements<>(row, systems);

    var figures =
        new ArrayList<>(rounds.measure(peer -> target(row, peer), peer -> cpuTarget(row, peer)));
    figures.removeIf(
        figure -> figure.what().endsWith(LocalWriteBaseline.NAME) && Double.isNaN(figure.value()));
    rounds.ourMedian().flatMap(median -> promise(row, median)).ifPresent(figures::add);
    return figures;
  }

  private static Target target(VolumeBenchmarkCase row, String peer) {
    if (WITHOUT_PEER_TARGET.contains(row)) {
      return new Target.None();
    }
    if (peer.equals(Mode.SECURE.title)) {
      return targetBesideCeph(row);
    }
    return peer.equals(HdfsCluster.NAME) ? row.kind().parity() : new Target.None();
  }

  private static Target targetBesideCeph(VolumeBenchmarkCase row) {
    return switch (row) {
      case FIRST_GIB -> new Target.AtLeast(0.8);
      case STREAM_WRITE, STREAM_OVERWRITE -> new Target.AtLeast(1.5);
      case READ_16, READ_1 -> new Target.AtLeast(1.2);
      case REPAIR -> new Target.None(); // only Lumeo has to detect the failure
      case REPAIR_AFTER_DETECTION -> new Target.AtMost(0.83); // 1.2 times as fast
      default -> row.kind().parity();
    };
  }

  private static Target cpuTarget(VolumeBenchmarkCase row, String peer) {
    boolean isStreamedWrite =
        row == VolumeBenchmarkCase.STREAM_WRITE || row == VolumeBenchmarkCase.STREAM_OVERWRITE;
    return isStreamedWrite && peer.equals(Mode.SECURE.title)
        ? new Target.AtMost(0.7)
        : new Target.None();
  }

  /// Returns the result against an absolute target, if the case has one.
  private static Optional<BenchmarkResult> promise(VolumeBenchmarkCase row, double value) {
    return switch (row) {
      case START ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " s", new Target.AtMost(START_SECONDS)));
      case REPAIR ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " s", new Target.AtMost(REPAIR_SECONDS)));
      case LEADER_KILLED_GROWING ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " ms", new Target.AtMost(LEADER_PAUSE_MILLIS)));
      case DISK_BYTES_FIRST_WRITE, DISK_BYTES_OVERWRITE ->
          Optional.of(
              new BenchmarkResult(
                  row.title(), "once", value, " GiB", new Target.AtMost(WRITE_AMPLIFICATION)));
      default -> Optional.empty();
    };
  }
}
