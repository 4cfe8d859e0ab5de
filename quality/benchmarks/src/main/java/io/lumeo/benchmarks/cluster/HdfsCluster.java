package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.ProcessStats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Runs Hadoop's mini-cluster and its client in a separate JVM.
/// `quality/benchmarks/hdfs/MiniHdfs.java` reads a case name and prints the result.
final class HdfsCluster implements ClusterBenchmarkTarget<BenchmarkCase> {
  private final Path sources;
  private final Path directory;
  private @Nullable Process process;

  HdfsCluster(Path root, Path directory) {
    this.sources = root.resolve("quality/benchmarks/hdfs");
    this.directory = directory;
  }

  @Override
  public String name() {
    return "HDFS";
  }

  @Override
  public Optional<String> unsupportedReason(BenchmarkCase row) {
    if (!(row instanceof VolumeBenchmarkCase ofVolumes)) {
      return Optional.empty();
    }
    return switch (ofVolumes) {
      case WRITE_1, WRITE_16, FLUSHED_1, FLUSHED_16 -> Optional.of("HDFS cannot overwrite");
      case CLONE -> Optional.of("HDFS has no clones");
      case MEMORY_OF_DATANODE, MEMORY_OF_MASTER -> Optional.of("the mini-cluster is one process");
      case LEADER_KILLED, LEADER_KILLED_GROWING -> Optional.of("the mini-cluster has one namenode");
      default -> Optional.empty();
    };
  }

  @Override
  public double measure(BenchmarkCase row) throws IOException {
    if (process == null) {
      process = launch();
    }
    if (row == VolumeBenchmarkCase.MEMORY_OF_ALL) {
      return ProcessStats.residentBytes(process.pid()) / (double) (1 << 20);
    }
    process.outputWriter().write(row.name() + "\n");
    process.outputWriter().flush();
    var answer = process.inputReader().readLine();
    if (answer == null) {
      throw new IOException(
          "HDFS has ended at '%s': %s".formatted(row.title(), Files.readString(log())));
    }
    return Double.parseDouble(answer);
  }

  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  private Process launch() throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin/java").toString(),
            "-Xmx2g",
            "-XX:-UsePerfData",
            "--enable-native-access=ALL-UNNAMED",
            "-Djava.io.tmpdir=" + directory,
            "-cp",
            Files.readString(sources.resolve("target/classpath")).strip(),
            sources.resolve("MiniHdfs.java").toString())
        .directory(directory.toFile())
        .redirectError(log().toFile())
        .start();
  }

  private Path log() {
    return directory.resolve("hdfs.log");
  }
}
