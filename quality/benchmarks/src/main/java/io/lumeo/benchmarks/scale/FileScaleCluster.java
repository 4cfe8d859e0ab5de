package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.ProcessStats;
import io.lumeo.benchmarks.s3.S3ClusterUnderTest;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.node.rocksdb.RocksDbStateMachine;
import io.lumeo.cluster.node.rocksdb.RocksDbStore;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.stream.Stream;

/// A cluster of `bin/lumeo` processes with default options, whose only master starts with synthetic
/// files.
final class FileScaleCluster implements AutoCloseable {
  static final String MASTER = "master-1";
  static final String NEW_MASTER = "master-2";
  static final int FILE_BYTES = 4096;

  private static final Duration TIMEOUT = Duration.ofHours(1);
  private static final Duration POLL = Duration.ofMillis(50);

  private final String lumeo;
  private final Path directory;
  private final LocalCluster layout;
  private final ClusterAdminClient admin;
  private final SequencedMap<String, BenchmarkSubprocess> running = new LinkedHashMap<>();

  /// Creates the cluster without starting it.
  FileScaleCluster(Path root, Path directory) throws IOException {
    lumeo = root.resolve("bin/lumeo").toString();
    this.directory = directory;
    layout =
        LocalCluster.create(
                new ClusterAdminDirectory(directory),
                new LocalCluster.ClusterTopology(1, 3, 1, LocalCluster.randomLoopback()))
            .withS3();
    admin = ClusterAdminClient.open(layout.directory().credentials());
  }

  /// Stores files whose data was never written, and returns the size of their metadata.
  long seed(int files) throws IOException {
    try (var store = new RocksDbStore(directory.resolve("seed"), MasterProcess::abort)) {
      var loader = new BulkLoadingStore(store);
      var state = new SyntheticMetadata(loader).addFiles(files, FILE_BYTES).state();
      loader.flush();
      MasterProcess.seed(
          layout.node(MASTER),
          new RocksDbStateMachine(
              new MasterStateMachine(state), store, admin.credentials().clusterUuid()));
      return store.diskUsage().sizeBytes();
    }
  }

  /// Starts the master, and waits until it finds a file.
  void startMaster() throws IOException, InterruptedException {
    start(MASTER, layout.arguments(layout.node(MASTER)));
    awaitFile(MASTER, layout.node(MASTER).endpoint(), SyntheticMetadata.path(0), false);
  }

  /// Starts an empty master, and waits until it is a member and has applied the log up to that
  /// point.
  void addMaster() throws IOException, InterruptedException {
    var first = layout.node(MASTER);
    var token = JoinToken.create(admin.credentials());
    call(new ClusterAdminRequest.AddToken(token.secretHash(), PeerIdentity.Role.MASTER, TIMEOUT));
    var file =
        Files.writeString(
            directory.resolve("joining.yaml"),
            "{node_id: %s, address: %s, port: 20002, data_dir: %1$s, master_address: '%s', join_token: %s}"
                .formatted(NEW_MASTER, first.address(), first.endpoint(), token));
    start(NEW_MASTER, List.of("cluster", "master", "--config", file.toString()));
    await(
        NEW_MASTER,
        () -> call(new ClusterAdminRequest.GetStatus(false)).masters().members().size() == 2);
    call(new ClusterFileRequest.ApplyChange(0, SyntheticMetadata.put("joined/file", null)));
    awaitFile(
        NEW_MASTER,
        NodeConfiguration.read(file, PeerIdentity.Role.MASTER).endpoint(),
        "joined/file",
        true);
  }

  /// Starts the datanodes and the gateway.
  S3ClusterUnderTest.Endpoint startS3() throws IOException, InterruptedException {
    for (var node : layout.nodes()) {
      if (!running.containsKey(node.id())) {
        start(node.id(), layout.arguments(node));
      }
    }
    await(
        "gateway-1",
        () -> {
          var status = call(new ClusterAdminRequest.GetStatus(false));
          return status.datanodes().stream().filter(ClusterStatus.DatanodeInfo::up).count() == 3
              && !status.gateways().isEmpty();
        });
    var key =
        BenchmarkSubprocess.run(lumeo, "access-key", "create", "benchmark", "--dir=" + directory)
            .lines()
            .map(line -> line.substring(line.indexOf('=') + 1))
            .toList();
    return new S3ClusterUnderTest.Endpoint(
        URI.create(layout.s3Urls().getFirst()), key.getFirst(), key.getLast());
  }

  <R extends Record> R call(ClusterRequest<R> request) throws IOException {
    return admin.call(request, Duration.ofMinutes(1), Duration.ofMinutes(5));
  }

  long peakResidentBytes(String node) throws IOException {
    return ProcessStats.peakResidentBytes(Objects.requireNonNull(running.get(node)).pid());
  }

  void stop(String node) throws IOException {
    Objects.requireNonNull(running.remove(node)).close();
  }

  @Override
  public void close() throws IOException {
    admin.close();
    for (var node : List.copyOf(running.reversed().keySet())) {
      stop(node);
    }
    DirectoryCleaner.delete(directory);
  }

  private interface Condition {
    boolean holds() throws IOException;
  }

  private void start(String node, List<String> arguments) throws IOException {
    running.put(
        node,
        BenchmarkSubprocess.launch(
            directory.resolve(node + ".log"),
            Stream.concat(Stream.of(lumeo), arguments.stream()).toList()));
  }

  private void awaitFile(String node, String endpoint, String path, boolean allowStale)
      throws IOException, InterruptedException {
    var request =
        new ClusterFileRequest.ListFiles(
            FileListingQuery.of(FileListingQuery.Scope.CURRENT, path, ""), allowStale);
    await(
        node,
        () -> {
          try {
            return !admin.call(endpoint, request, TIMEOUT).files().isEmpty();
          } catch (ClusterException _) {
            return false; // it is still starting
          }
        });
  }

  private void await(String node, Condition condition) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        throw new IOException(
            node + " is not ready: " + Files.readString(directory.resolve(node + ".log")));
      }
      Objects.requireNonNull(running.get(node)).runFor(POLL);
    }
  }
}
