package io.lumeo.benchmarks.s3;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.cluster.LumeoBenchmarkCluster;
import io.lumeo.benchmarks.measurement.ClusterMeasurements;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/// Compares Lumeo's S3 gateway with MinIO and SeaweedFS. All three start empty, run throughout and
/// alternate on each case.
public final class S3Benchmark {
  private static final String MINIO = "MinIO";

  private S3Benchmark() {}

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    try (var clusters = new ClusterSelection<S3BenchmarkCase>(scratch)) {
      clusters.add(
          "lumeo",
          home -> new S3WorkloadRunner(new LumeoS3Cluster(new LumeoBenchmarkCluster(root, home))));
      clusters.add(
          "minio", home -> new S3WorkloadRunner(new PeerS3Cluster(root, home, MINIO, 9000)));
      clusters.add(
          "seaweedfs",
          home -> new S3WorkloadRunner(new PeerS3Cluster(root, home, "SeaweedFS", 9100)));
      for (var row : ClusterSelection.cases(EnumSet.allOf(S3BenchmarkCase.class))) {
        var rounds = new ClusterMeasurements<>(row, clusters.targets());
        figures.addAll(rounds.measure(peer -> target(row, peer)));
      }
    }
    return figures;
  }

  private static Target target(S3BenchmarkCase row, String peer) {
    if (row == S3BenchmarkCase.PUT_FIRST_MINUTE) {
      return new Target.None();
    }
    double ofMinio = row == S3BenchmarkCase.PUT_1 ? 0.6 : 1;
    return new Target.AtLeast(peer.equals(MINIO) ? ofMinio : 0.7);
  }
}
