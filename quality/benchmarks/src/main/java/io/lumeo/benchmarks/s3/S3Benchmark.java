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
  private static final double OF_SEAWEEDFS = 0.7;

  private S3Benchmark() {}

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    try (var clusters = new ClusterSelection<S3BenchmarkCase>(scratch)) {
      clusters.add(
          "lumeo",
          home ->
              new S3WorkloadRunner(
                  root, new LumeoS3Cluster(new LumeoBenchmarkCluster(root, home))));
      clusters.add(
          "minio", home -> new S3WorkloadRunner(root, new PeerS3Cluster(root, home, MINIO, 9000)));
      clusters.add(
          "seaweedfs",
          home -> new S3WorkloadRunner(root, new PeerS3Cluster(root, home, "SeaweedFS", 9100)));
      for (var row : ClusterSelection.cases(EnumSet.allOf(S3BenchmarkCase.class))) {
        var rounds = new ClusterMeasurements<>(row, clusters.targets());
        figures.addAll(rounds.measure(peer -> target(row, peer)));
      }
    }
    return figures;
  }

  private static Target target(S3BenchmarkCase row, String peer) {
    boolean isMinio = peer.equals(MINIO);
    return switch (row) {
      case PUT_FIRST_MINUTE -> new Target.None();
      case PUT_1 -> new Target.AtLeast(isMinio ? 0.8 : OF_SEAWEEDFS);
      case PUT_16, GET_1 -> new Target.AtLeast(isMinio ? 1.5 : OF_SEAWEEDFS);
      case GET_16 -> new Target.AtLeast(isMinio ? 2 : OF_SEAWEEDFS);
      case LIST, PUT_LARGE, GET_LARGE, RCLONE_SYNC ->
          new Target.AtLeast(isMinio ? 1 : OF_SEAWEEDFS);
    };
  }
}
