package io.lumeo.benchmarks.s3;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.cluster.LumeoBenchmarkCluster;
import io.lumeo.benchmarks.measurement.BenchmarkCase;
import io.lumeo.benchmarks.measurement.BenchmarkSample;
import io.lumeo.benchmarks.measurement.BenchmarkSample.Work;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import io.lumeo.benchmarks.measurement.ClusterMeasurements;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Compares `lumeo client upload` and `lumeo client mount` with rclone's upload to MinIO and its
/// mount. Each round is one whole command on one large file.
public final class FileClientBenchmark {
  private static final int FILE_MIB = Integer.getInteger("mib", 256);

  private enum Case implements BenchmarkCase {
    UPLOAD("upload of %d MiB with a command"),
    MOUNT_WRITE("writing %d MiB through a mount"),
    MOUNT_READ("reading %d MiB through a mount");

    private final String title;

    Case(String title) {
      this.title = title;
    }

    @Override
    public String title() {
      return title.formatted(FILE_MIB);
    }

    @Override
    public Kind kind() {
      return Kind.THROUGHPUT;
    }

    @Override
    public String text(double value) {
      return "%,.0f MiB/s".formatted(value);
    }
  }

  private FileClientBenchmark() {}

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var noise = new byte[FILE_MIB << 20];
    ThreadLocalRandom.current().nextBytes(noise);
    var source = Files.write(scratch.resolve("source"), noise);
    var results = new ArrayList<BenchmarkResult>();
    try (var clusters = new ClusterSelection<Case>(scratch)) {
      clusters.add(
          "lumeo",
          home ->
              new Client(root, new LumeoS3Cluster(new LumeoBenchmarkCluster(root, home)), source));
      clusters.add(
          "minio", home -> new Client(root, new PeerS3Cluster(root, home, "MinIO", 9000), source));
      for (var row : ClusterSelection.cases(EnumSet.allOf(Case.class))) {
        results.addAll(
            new ClusterMeasurements<>(row, clusters.targets()).measure(_ -> new Target.None()));
      }
    }
    return results;
  }

  private static final class Client implements ClusterBenchmarkTarget<Case> {
    /// An object that shows that the mount is ready, and that is read through it.
    private static final String STORED = "stored";

    private final S3ClusterUnderTest cluster;
    private final S3WorkloadRunner s3;
    private final Path source;
    private final Path mountPoint;
    private @Nullable BenchmarkSubprocess mount;
    private int files;

    Client(Path root, S3ClusterUnderTest cluster, Path source) {
      this.cluster = cluster;
      this.s3 = new S3WorkloadRunner(root, cluster);
      this.source = source;
      this.mountPoint = source.resolveSibling("mount-" + cluster.name());
    }

    @Override
    public String name() {
      return cluster.name();
    }

    @Override
    public void prepare(Case row) throws IOException, InterruptedException {
      if (mount == null) {
        var endpoint = s3.start();
        BenchmarkSubprocess.run(cluster.uploadCommand(endpoint, source, STORED));
        mount =
            BenchmarkSubprocess.start(
                mountPoint.resolve(STORED),
                source.resolveSibling(name() + "-mount.log"),
                cluster.mountCommand(endpoint, Files.createDirectories(mountPoint)));
        verify(STORED);
      }
    }

    @Override
    public BenchmarkSample measure(Case row) throws IOException, InterruptedException {
      var file = row == Case.MOUNT_READ ? STORED : "file-" + files++;
      var mounted = mountPoint.resolve(file);
      var command =
          switch (row) {
            case UPLOAD -> cluster.uploadCommand(s3.start(), source, file);
            case MOUNT_WRITE -> List.of("dd", "if=" + source, "of=" + mounted, "bs=1M");
            case MOUNT_READ -> List.of("dd", "if=" + mounted, "of=/dev/null", "bs=1M");
          };
      dropCachedPages(STORED);
      var pids = new ArrayList<>(cluster.pids());
      pids.add(requireNonNull(mount).pid());
      var sample =
          BenchmarkSample.of(
              pids,
              () -> {
                long began = System.nanoTime();
                BenchmarkSubprocess.run(command);
                return new Work(FILE_MIB, (System.nanoTime() - began) / 1e9);
              });
      if (s3.countKeys(file) == 0) {
        throw new IOException("%s does not list %s after its upload".formatted(name(), file));
      }
      return sample;
    }

    @Override
    public void close() throws IOException {
      try (s3) {
        if (mount != null) {
          mount.close(); // both programs unmount when they are terminated
        }
      }
    }

    private void verify(String file) throws IOException {
      if (Files.mismatch(source, mountPoint.resolve(file)) >= 0) {
        throw new IOException("%s differs from its source in %s".formatted(file, name()));
      }
    }

    private void dropCachedPages(String file) throws IOException, InterruptedException {
      BenchmarkSubprocess.run("dd", "if=" + mountPoint.resolve(file), "iflag=nocache", "count=0");
    }
  }
}
