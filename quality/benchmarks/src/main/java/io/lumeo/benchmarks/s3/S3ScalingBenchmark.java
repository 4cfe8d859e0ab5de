package io.lumeo.benchmarks.s3;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.cluster.ModeledDiskCluster;
import io.lumeo.benchmarks.cluster.ModeledDiskCluster.ModeledDisk;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Compares large uploads through one gateway to six datanodes and to three. Each datanode has a
/// modeled disk that is so slow that it limits the rate, and the shared processors do not. Needs
/// root and 16 GiB of memory.
public final class S3ScalingBenchmark {
  private static final int CLIENTS = 8;
  private static final Duration MEASURED = Duration.ofSeconds(Long.getLong("seconds", 24));
  private static final Duration WARM_UP = MEASURED.multipliedBy(2).dividedBy(3);

  /// A GiB holds the uploads of 12 s and their warm-up. A modeled disk takes its whole size in
  /// memory.
  private static final int DISK_GIB = Math.ceilDiv((int) MEASURED.toSeconds(), 12);

  private static final ModeledDisk DISK = new ModeledDisk("slow", DISK_GIB, 900 * DISK_GIB);
  private static final String RATE = "%,.1f MiB/s";

  private record ModeledS3Cluster(String name, ModeledDiskCluster cluster)
      implements S3ClusterUnderTest {
    @Override
    public Endpoint start() throws IOException, InterruptedException {
      cluster.start(List.of(DISK));
      return Endpoint.of(
          URI.create(cluster.layout().s3Urls().getFirst()),
          cluster.run("access-key", "create", "benchmark"));
    }

    @Override
    public List<Long> pids() {
      return cluster.pids();
    }

    @Override
    public void close() throws IOException {
      cluster.close();
    }
  }

  private S3ScalingBenchmark() {}

  public static List<BenchmarkResult> run(Path root) throws IOException, InterruptedException {
    return List.of(
        BenchmarkResult.ratio(
            "S3 PUT 16 MiB, %d clients, 6 datanodes with disks of 20 MiB/s : 3 datanodes"
                .formatted(CLIENTS),
            List.of(mibPerSecond(root, 6)),
            List.of(mibPerSecond(root, 3)),
            RATE::formatted,
            new Target.AtLeast(1.8)));
  }

  private static double mibPerSecond(Path root, int datanodes)
      throws IOException, InterruptedException {
    var name = datanodes + " datanodes";
    try (var s3 =
        new S3WorkloadRunner(
            root, new ModeledS3Cluster(name, new ModeledDiskCluster(root, datanodes)))) {
      var _ = s3.start();
      var _ = s3.putLarge(WARM_UP, CLIENTS);
      var sample = s3.putLarge(MEASURED, CLIENTS);
      BenchmarkProgressLog.print(
          "%s: %s, with %.2f cores"
              .formatted(
                  name, RATE.formatted(sample.value()), sample.value() * sample.cpuSeconds()));
      return sample.value();
    }
  }
}
