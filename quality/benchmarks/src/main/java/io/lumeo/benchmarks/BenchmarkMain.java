package io.lumeo.benchmarks;

import io.lumeo.benchmarks.cluster.ClusterBenchmark;
import io.lumeo.benchmarks.cluster.ErasureCodingBenchmark;
import io.lumeo.benchmarks.cluster.FairnessBenchmark;
import io.lumeo.benchmarks.cluster.FilesBenchmark;
import io.lumeo.benchmarks.cluster.StoreBenchmark;
import io.lumeo.benchmarks.hosts.AgentBenchmark;
import io.lumeo.benchmarks.hosts.DoctorBenchmark;
import io.lumeo.benchmarks.hosts.LvmReportParsingBenchmark;
import io.lumeo.benchmarks.hosts.SnapshotTransferBenchmark;
import io.lumeo.benchmarks.hosts.SshBenchmark;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import io.lumeo.benchmarks.mounted.MountedVolumeBenchmark;
import io.lumeo.benchmarks.overload.OverloadBenchmark;
import io.lumeo.benchmarks.report.BenchmarkReport;
import io.lumeo.benchmarks.s3.S3Benchmark;
import io.lumeo.benchmarks.scale.ScaleBenchmark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.openjdk.jmh.runner.RunnerException;

/// The entry point of `./dev bench`, which writes `docs/benchmarks.md`. Given part names, it runs
/// only those parts and updates the sections that they fully cover.
public final class BenchmarkMain {
  private final Path root = Path.of(System.getProperty("lumeo.root", ".")).toAbsolutePath();
  private final Path lumeo = root.resolve("bin/lumeo");
  private final Path page = root.resolve("docs/benchmarks.md");
  private final Path scratch;

  private BenchmarkMain(Path scratch) {
    this.scratch = scratch;
  }

  /// A report section and its benchmark parts.
  private record Chapter(String title, List<String> parts) {}

  private static final Chapter HOSTS =
      new Chapter("Host management", List.of("digest", "doctor", "agent", "ssh", "transfer"));

  private static final List<Chapter> CHAPTERS =
      List.of(
          new Chapter("Over NBD, compared with peers", List.of("peers")),
          new Chapter("NBD over TLS, compared with peers", List.of("tls")),
          new Chapter("I/O limits", List.of("limits")),
          new Chapter("Flushed writes", List.of("flushes")),
          new Chapter("A mounted volume", List.of("mounted")),
          new Chapter("A datanode's store", List.of("store")),
          new Chapter("The cluster, compared with Ceph and HDFS", List.of("cluster-volumes")),
          new Chapter("Cluster operations and failures", List.of("cluster-operations")),
          new Chapter("An overloaded cluster", List.of("cluster-overload")),
          new Chapter("Fairness between volumes, compared with Ceph", List.of("cluster-fairness")),
          new Chapter("S3, compared with MinIO and SeaweedFS", List.of("cluster-s3")),
          new Chapter("Files, compared with HDFS and MooseFS", List.of("cluster-files")),
          new Chapter("Listing files, compared with HDFS and MooseFS", List.of("cluster-listing")),
          new Chapter("Erasure coding", List.of("erasure")),
          new Chapter("In process", List.of("reads", "trees", "snapshots", "open")),
          new Chapter("The process", List.of("process")),
          new Chapter("Check and dump", List.of("metadata")),
          new Chapter("The server", List.of("server")),
          HOSTS);

  public static void main(String[] arguments)
      throws IOException, InterruptedException, RunnerException {
    var scratch = Files.createTempDirectory("lumeo-bench");
    try {
      var benchmarks = new BenchmarkMain(scratch);
      if (arguments.length == 0) {
        benchmarks.all();
      } else {
        benchmarks.some(names(arguments));
      }
    } finally {
      DirectoryCleaner.delete(scratch);
    }
  }

  /// `hosts` and `cluster` are short for their parts, and `peers` includes `flushes`.
  private static List<String> names(String... arguments) {
    return Stream.of(arguments)
        .flatMap(name ->
            switch (name) {
              case "hosts" -> HOSTS.parts().stream();
              case "cluster" ->
                  Stream.of(
                      "cluster-volumes",
                      "cluster-operations",
                      "cluster-overload",
                      "cluster-fairness",
                      "cluster-s3",
                      "cluster-files",
                      "cluster-listing",
                      "erasure");
              case "peers" -> Stream.of("peers", "flushes");
              default -> Stream.of(name);
            })
        .distinct()
        .toList();
  }

  private void all() throws IOException, InterruptedException, RunnerException {
    var report = new BenchmarkReport(LocalDate.now(ZoneOffset.UTC), MachineDescription.lines());
    var sections = new ArrayList<BenchmarkReport.Section>();
    for (var chapter : CHAPTERS) {
      sections.add(new BenchmarkReport.Section(chapter.title(), parts(chapter.parts())));
    }
    BenchmarkReport.write(page, report.text(sections));
  }

  private void some(List<String> names) throws IOException, InterruptedException, RunnerException {
    var measured = new HashMap<String, List<BenchmarkResult>>();
    for (var name : names) {
      var figures = part(name);
      figures.forEach(figure -> BenchmarkProgressLog.print(figure.row()));
      measured.put(name, figures);
      if (ClusterSelection.isPublishable() && !Boolean.getBoolean("smoke")) {
        renew(measured); // write immediately, because a later part may fail
      }
    }
  }

  private void renew(Map<String, List<BenchmarkResult>> measured)
      throws IOException, InterruptedException {
    var report = new BenchmarkReport(LocalDate.now(ZoneOffset.UTC), MachineDescription.lines());
    var text = Files.readString(page);
    for (var chapter : CHAPTERS) {
      if (measured.keySet().containsAll(chapter.parts())) {
        var figures = chapter.parts().stream().map(measured::get).flatMap(List::stream).toList();
        var section = new BenchmarkReport.Section(chapter.title(), figures);
        text = report.renewed(text, section);
      }
    }
    BenchmarkReport.write(page, text);
  }

  private List<BenchmarkResult> parts(List<String> names)
      throws IOException, InterruptedException, RunnerException {
    var figures = new ArrayList<BenchmarkResult>();
    for (var name : names) {
      figures.addAll(part(name));
    }
    return figures;
  }

  private List<BenchmarkResult> part(String name)
      throws IOException, InterruptedException, RunnerException {
    return switch (name) {
      case "page" -> List.of(); // measures nothing, so that only the page is rendered again
      case "peers" -> new NbdServerBenchmark(lumeo, scratch).run();
      case "tls" -> NbdTlsBenchmark.run(lumeo, scratch);
      case "limits" -> IoLimitBenchmark.run(lumeo, scratch);
      case "flushes" -> FlushBenchmark.run(lumeo, scratch);
      case "mounted" -> MountedVolumeBenchmark.run(root, scratch);
      case "store" -> StoreBenchmark.run(scratch);
      case "cluster-volumes" -> new ClusterBenchmark(root, scratch).throughput();
      case "cluster-operations" -> new ClusterBenchmark(root, scratch).operations();
      case "cluster-overload" -> OverloadBenchmark.run(root);
      case "cluster-fairness" -> FairnessBenchmark.run(root);
      case "cluster-s3" -> S3Benchmark.run(root, scratch);
      case "cluster-files" -> new FilesBenchmark(root, scratch).transfers();
      case "cluster-listing" -> new FilesBenchmark(root, scratch).listing();
      case "scale" -> ScaleBenchmark.run(root, scratch);
      case "erasure" -> ErasureCodingBenchmark.run();
      case "reads" -> EngineBenchmark.reads();
      case "trees" -> EngineBenchmark.trees();
      case "snapshots" -> SnapshotBenchmark.run(scratch);
      case "open" -> PoolOpenBenchmark.run(scratch);
      case "process" -> ProcessBenchmark.run(lumeo, scratch);
      case "metadata" -> MetadataBenchmark.run(lumeo, scratch);
      case "server" -> ServerBenchmark.run(lumeo, scratch);
      case "digest" -> LvmReportParsingBenchmark.run(scratch);
      case "doctor" -> DoctorBenchmark.run(lumeo, scratch);
      case "agent" -> AgentBenchmark.run(lumeo, scratch);
      case "ssh" -> SshBenchmark.run(lumeo, scratch);
      case "transfer" -> SnapshotTransferBenchmark.run(scratch);
      default ->
          throw new IllegalArgumentException(
              ("no part '%s'; there are peers, tls, limits, flushes, mounted, store, erasure, reads, trees, snapshots, open, process, metadata, server, scale,"
                      + " cluster with its parts cluster-volumes, cluster-operations, cluster-s3,"
                      + " cluster-overload, cluster-fairness, cluster-files and cluster-listing, and"
                      + " hosts with its parts digest, doctor, agent, ssh, transfer")
                  .formatted(name));
    };
  }
}
