package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.ProcessStats;
import io.lumeo.benchmarks.measurement.BenchmarkCase;
import io.lumeo.benchmarks.measurement.BenchmarkSample;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Runs Hadoop's mini-cluster and its client in a separate JVM.
/// `quality/benchmarks/hdfs/MiniHdfs.java` reads a verb and a case name, and prints the result.
final class HdfsCluster implements ClusterBenchmarkTarget<BenchmarkCase> {
  static final String NAME = "HDFS";

  private final Path sources;
  private final Path directory;
  private @Nullable Process process;

  HdfsCluster(Path root, Path directory) {
    this.sources = root.resolve("quality/benchmarks/hdfs");
    this.directory = directory;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Optional<String> unsupportedReason(BenchmarkCase row) {
    if (!(row instanceof VolumeBenchmarkCase ofVolumes)) {
      return Optional.empty();
    }
    return switch (ofVolumes) {
      case WRITE_1, WRITE_16, FLUSHED_1, FLUSHED_16, AFTER_SNAPSHOT_1, AFTER_SNAPSHOT_16 ->
          Optional.of("HDFS cannot overwrite");
      case STREAM_OVERWRITE, DISK_BYTES_OVERWRITE -> Optional.of("HDFS cannot overwrite");
      case FIRST_GIB, DISK_BYTES_FIRST_WRITE, REPAIR_AFTER_DETECTION ->
          Optional.of("not measured for HDFS");
      case CLONE -> Optional.of("HDFS has no clones");
      case MEMORY_OF_DATANODE, MEMORY_OF_MASTER -> Optional.of("the mini-cluster is one process");
      case LEADER_KILLED, LEADER_KILLED_GROWING -> Optional.of("the mini-cluster has one namenode");
      default -> Optional.empty();
    };
  }

  @Override
  public void prepare(BenchmarkCase row) throws IOException {
    call("prepare", row);
  }

  @Override
  public BenchmarkSample measure(BenchmarkCase row) throws IOException {
    if (row == VolumeBenchmarkCase.MEMORY_OF_ALL) {
      return BenchmarkSample.of(ProcessStats.residentBytes(process().pid()) / (double) (1 << 20));
    }
    return BenchmarkSample.of(Double.parseDouble(call("measure", row)));
  }

  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  private String call(String verb, BenchmarkCase row) throws IOException {
    process().outputWriter().append(verb + " " + row.name() + "\n").flush();
    var answer = process().inputReader().readLine();
    if (answer == null) {
      throw new IOException(
          "HDFS has ended at '%s': %s".formatted(row.title(), Files.readString(log())));
    }
    return answer;
  }

  private Process process() throws IOException {
    if (process == null) {
      process = launch();
    }
    return process;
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
