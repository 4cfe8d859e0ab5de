package io.lumeo.benchmarks;

import io.lumeo.benchmarks.cluster.ClusterBenchmark;
import io.lumeo.benchmarks.cluster.ErasureCodingBenchmark;
import io.lumeo.benchmarks.cluster.FairnessBenchmark;
import io.lumeo.benchmarks.cluster.FilesBenchmark;
import io.lumeo.benchmarks.cluster.StoreBenchmark;
import io.lumeo.benchmarks.cluster.TierBenchmark;
import io.lumeo.benchmarks.disk.DiskBenchmark;
import io.lumeo.benchmarks.hosts.AgentBenchmark;
import io.lumeo.benchmarks.hosts.DoctorBenchmark;
import io.lumeo.benchmarks.hosts.LvmReportParsingBenchmark;
import io.lumeo.benchmarks.hosts.ReplicationBenchmark;
import io.lumeo.benchmarks.hosts.SnapshotTransferBenchmark;
import io.lumeo.benchmarks.hosts.SshBenchmark;
import io.lumeo.benchmarks.measurement.ClusterSelection;
import io.lumeo.benchmarks.mounted.MountedVolumeBenchmark;
import io.lumeo.benchmarks.overload.OverloadBenchmark;
import io.lumeo.benchmarks.report.BenchmarkReport;
import io.lumeo.benchmarks.report.BenchmarkRun;
import io.lumeo.benchmarks.report.ReadmeSummary;
import io.lumeo.benchmarks.s3.FileClientBenchmark;
import io.lumeo.benchmarks.s3.S3Benchmark;
import io.lumeo.benchmarks.s3.S3GatewayBenchmark;
import io.lumeo.benchmarks.s3.S3ScalingBenchmark;
import io.lumeo.benchmarks.scale.ScaleBenchmark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;
import org.openjdk.jmh.runner.RunnerException;

/// The entry point of `./dev bench`, which writes `docs/benchmarks.md`. Given part names, it runs
/// only those parts.
public final class BenchmarkMain {
  private static final List<String> ALL =
      names(
          "disk",
          "peers",
          "tls",
          "limits",
          "mounted",
          "store",
          "cluster",
          "reads",
          "trees",
          "snapshots",
          "open",
          "process",
          "metadata",
          "server",
          "commands",
          "replication",
          "hosts");

  private final Path root = Path.of(System.getProperty("lumeo.root", ".")).toAbsolutePath();
  private final Path lumeo = root.resolve("bin/lumeo");
  private final BenchmarkReport report = new BenchmarkReport(root.resolve("docs"));
  private final Path scratch;

  private BenchmarkMain(Path scratch) {
    this.scratch = scratch;
  }

  public static void main(String[] arguments)
      throws IOException, InterruptedException, RunnerException {
    var scratch = Files.createTempDirectory("lumeo-bench");
    try {
      new BenchmarkMain(scratch).run(arguments.length == 0 ? ALL : names(arguments));
    } finally {
      DirectoryCleaner.delete(scratch);
    }
  }

  /// `hosts` and `cluster` are short for their parts, and `peers` includes `flushes`.
  private static List<String> names(String... arguments) {
    return Stream.of(arguments)
        .flatMap(name ->
            switch (name) {
              case "hosts" -> Stream.of("digest", "doctor", "agent", "ssh", "transfer");
              case "cluster" ->
                  Stream.of(
                      "cluster-volumes",
                      "cluster-operations",
                      "cluster-overload",
                      "cluster-fairness",
                      "cluster-tiers",
                      "cluster-s3",
                      "cluster-clients",
                      "cluster-commits",
                      "cluster-fill",
                      "cluster-scaling",
                      "cluster-files",
                      "cluster-listing",
                      "erasure");
              case "peers" -> Stream.of("peers", "flushes");
              default -> Stream.of(name);
            })
        .distinct()
        .toList();
  }

  private void run(List<String> names) throws IOException, InterruptedException, RunnerException {
    for (var name : names) {
      if (name.equals("page")) {
        report.render();
        new ReadmeSummary(root).render();
      } else {
        measure(name);
      }
    }
  }

  private void measure(String name) throws IOException, InterruptedException, RunnerException {
    var build = MeasuredBuild.of(root);
    var results = part(name);
    results.forEach(result -> BenchmarkProgressLog.print(result.row()));
    if (!results.isEmpty() && ClusterSelection.isPublishable() && !Boolean.getBoolean("smoke")) {
      var after = MeasuredBuild.of(root); // bin/lumeo rebuilds when the sources change
      report.add(
          new BenchmarkRun(
              name,
              after.equals(build) ? build : build + " to " + after,
              LocalDate.now(ZoneOffset.UTC),
              MachineDescription.text(),
              results));
      new ReadmeSummary(root).render();
    }
  }

  private List<BenchmarkResult> part(String name)
      throws IOException, InterruptedException, RunnerException {
    return switch (name) {
      case "disk" -> DiskBenchmark.run(root, scratch);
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
      case "cluster-tiers" -> TierBenchmark.run(root);
      case "cluster-s3" -> S3Benchmark.run(root, scratch);
      case "cluster-clients" -> FileClientBenchmark.run(root, scratch);
      case "cluster-commits" -> S3GatewayBenchmark.commits(root, scratch);
      case "cluster-fill" -> S3GatewayBenchmark.fill(root, scratch);
      case "cluster-scaling" -> S3ScalingBenchmark.run(root);
      case "cluster-files" -> new FilesBenchmark(root, scratch).transfers();
      case "cluster-listing" -> new FilesBenchmark(root, scratch).listing();
      case "scale" -> ScaleBenchmark.files(root, scratch);
      case "scale-volumes" -> ScaleBenchmark.volumes(root, scratch);
      case "erasure" -> ErasureCodingBenchmark.run();
      case "reads" -> EngineBenchmark.reads();
      case "trees" -> EngineBenchmark.trees();
      case "snapshots" -> SnapshotBenchmark.run(scratch);
      case "open" -> PoolOpenBenchmark.run(scratch);
      case "process" -> ProcessBenchmark.run(lumeo, scratch);
      case "metadata" -> MetadataBenchmark.run(lumeo, scratch);
      case "server" -> ServerBenchmark.run(lumeo, scratch);
      case "commands" -> CommandCostBenchmark.run(lumeo, scratch);
      case "digest" -> LvmReportParsingBenchmark.run(scratch);
      case "doctor" -> DoctorBenchmark.run(lumeo, scratch);
      case "agent" -> AgentBenchmark.run(lumeo, scratch);
      case "ssh" -> SshBenchmark.run(lumeo, scratch);
      case "replication" -> ReplicationBenchmark.run(root, scratch);
      case "transfer" -> SnapshotTransferBenchmark.run(scratch);
      default ->
          throw new IllegalArgumentException(
              ("no part '%s'; there are disk, peers, tls, limits, flushes, mounted, store, erasure, reads, trees, snapshots, open, process, metadata, server, commands, replication, scale, scale-volumes,"
                      + " cluster with its parts cluster-volumes, cluster-operations, cluster-s3,"
                      + " cluster-clients, cluster-commits, cluster-fill, cluster-scaling,"
                      + " cluster-overload, cluster-fairness, cluster-tiers, cluster-files and cluster-listing, and"
                      + " hosts with its parts digest, doctor, agent, ssh, transfer")
                  .formatted(name));
    };
  }
}
