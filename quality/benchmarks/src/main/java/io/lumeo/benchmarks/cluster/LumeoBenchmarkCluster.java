package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Runs `lumeo cluster up` as a user would, except that killed nodes are not restarted.
public final class LumeoBenchmarkCluster implements VolumeClusterUnderTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration POLL = Duration.ofMillis(100);
  private static final ClusterVolumeChange.Options THREE_REPLICAS =
      ClusterVolumeChange.Options.thin(3);
  private static final Pattern S3_URL = Pattern.compile("S3 +(http\\S+)");

  private final Path lumeo;
  private final Path directory;
  private final Map<String, String> uuids = new HashMap<>();
  private @Nullable BenchmarkSubprocess program;
  private @Nullable ClusterAdminClient admin;

  public LumeoBenchmarkCluster(Path root, Path scratch) {
    this.lumeo = root.resolve("bin/lumeo");
    this.directory = scratch.resolve("cluster");
  }

  @Override
  public String name() {
    return "Lumeo";
  }

  @Override
  public boolean isPeer() {
    return false;
  }

  @Override
  public Duration start() throws IOException, InterruptedException {
    long began = System.nanoTime();
    program =
        BenchmarkSubprocess.launch(
            log(),
            List.of(lumeo.toString(), "cluster", "up", directory.toString(), "--restart-after=1h"));
    await("start", () -> Files.readString(log()).contains("nbd+unix:"));
    var took = Duration.ofNanos(System.nanoTime() - began);
    admin = ClusterAdminClient.open(directory.resolve("admin"));
    return took;
  }

  /// Runs a `lumeo` command on the started cluster, and returns its output.
  public String run(String... arguments) throws IOException, InterruptedException {
    return BenchmarkSubprocess.run(command(arguments));
  }

  /// Returns a `lumeo` command line for this cluster.
  public List<String> command(String... arguments) {
    var command = new ArrayList<>(List.of(lumeo.toString()));
    command.addAll(List.of(arguments));
    command.add("--dir=" + directory);
    return command;
  }

  /// Returns the S3 endpoint that the started cluster has printed.
  public URI s3Url() throws IOException {
    return URI.create(
        S3_URL.matcher(Files.readString(log())).results().findFirst().orElseThrow().group(1));
  }

  /// Returns the NBD socket of the gateway that also serves [#s3Url].
  public Path nbdSocket() {
    return directory.resolve("nbd.sock");
  }

  /// Returns the admin client. The cluster must be started.
  ClusterAdminClient admin() {
    return requireNonNull(admin);
  }

  @Override
  public void create(String volume, long sizeBytes) throws IOException {
    submit(
        new ClusterVolumeChange.Create(
            uuid(volume), volume, sizeBytes, THREE_REPLICAS, new TreeSet<>()));
  }

  @Override
  public void delete(String volume) throws IOException, InterruptedException {
    var ask = new ClusterAdminRequest.GetVolumes(List.of(uuid(volume)));
    await("release " + volume, () -> call(ask).volumes().getFirst().gateway() == null);
    submit(new ClusterVolumeChange.Delete(uuid(volume)));
  }

  @Override
  public List<String> fio(String volume) {
    var uri = "nbd+unix:///%s?socket=%s".formatted(volume, nbdSocket());
    return List.of("fio", "--ioengine=nbd", "--uri=" + uri);
  }

  /// Uses multiple jobs for queue depth, because within one job fio would flush before the write
  /// completes.
  @Override
  public List<String> durableWrites(int depth) {
    return List.of("--fsync=1", "--thread", "--numjobs=" + depth, "--group_reporting");
  }

  @Override
  public Duration snapshot(String volume, String snapshot) throws IOException {
    var one =
        new ClusterVolumeChange.SnapshotSpec(
            uuid(volume), uuid(snapshot), snapshot, new TreeSet<>());
    return submit(new ClusterVolumeChange.Snapshot(List.of(one)));
  }

  @Override
  public Duration clone(String volume, String snapshot, String clone) throws IOException {
    return submit(
        new ClusterVolumeChange.Clone(uuid(snapshot), uuid(clone), clone, null, new TreeSet<>()));
  }

  @Override
  public List<Long> masters() throws IOException {
    return pids("master", 3);
  }

  @Override
  public List<Long> datanodes() throws IOException {
    return pids("datanode", 4);
  }

  @Override
  public List<Long> gateways() throws IOException {
    return pids("gateway", 2);
  }

  @Override
  public long leader() throws IOException {
    return pid(requireNonNull(status().masters().leader()));
  }

  @Override
  public long fullestDatanode() throws IOException {
    return pid(
        status().datanodes().stream()
            .filter(ClusterStatus.DatanodeInfo::up)
            .max(Comparator.comparingInt(ClusterStatus.DatanodeInfo::extents))
            .orElseThrow()
            .status()
            .node());
  }

  @Override
  public void awaitDetection() throws IOException, InterruptedException {
    await(
        "notice the failure",
        () -> !status().datanodes().stream().allMatch(ClusterStatus.DatanodeInfo::up));
  }

  @Override
  public void awaitRepair(long killed) throws IOException, InterruptedException {
    await("repair", () -> status().healing().degraded() == 0);
  }

  @Override
  public void close() throws IOException {
    if (admin != null) {
      admin.close();
    }
    if (program != null) {
      program.close();
    }
  }

  private interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  private void await(String what, Condition condition) throws IOException, InterruptedException {
    long began = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - began > TIMEOUT.toNanos()) {
        throw new IOException("the cluster did not %s within %s".formatted(what, TIMEOUT));
      }
      requireNonNull(program).runFor(POLL);
    }
  }

  private Duration submit(ClusterVolumeChange change) throws IOException {
    long began = System.nanoTime();
    call(new ClusterAdminRequest.Submit(UUID.randomUUID().toString(), change));
    return Duration.ofNanos(System.nanoTime() - began);
  }

  private ClusterStatus status() throws IOException {
    return call(new ClusterAdminRequest.GetStatus(false));
  }

  private <R extends Record> R call(ClusterAdminRequest<R> request) throws IOException {
    return admin().call(request);
  }

  private Path log() {
    return directory.resolveSibling("up.log");
  }

  private String uuid(String name) {
    return uuids.computeIfAbsent(name, _ -> UUID.randomUUID().toString());
  }

  private List<Long> pids(String role, int count) throws IOException {
    var pids = new ArrayList<Long>();
    for (int number = 1; number <= count; number++) {
      pids.add(pid(role + "-" + number));
    }
    return pids;
  }

  private long pid(String node) throws IOException {
    return Long.parseLong(Files.readString(directory.resolve(node).resolve("pid")).strip());
  }
}
