package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.ExtentState;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.node.ClusterFolder;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.Interceptor;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.server.WholeCommand;
import io.lumeo.testing.Timeouts;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/// A real cluster in this process with one gateway, and what its tests ask of it.
final class ServedCluster implements ServedVolumes {
  /// Longer than usual, or on a busy machine one election follows another.
  static final int ELECTION_MILLIS = 2000;

  private static final Duration ATTEMPT = Duration.ofSeconds(30);
  private static final int REPLICAS = 3;

  private final InProcessCluster nodes;
  private final AdminClient admin;
  private final Deque<Closeable> beforeClosing = new ArrayDeque<>();

  private ServedCluster(InProcessCluster nodes) throws IOException {
    this.nodes = nodes;
    this.admin = AdminClient.open(nodes.credentials());
  }

  static ServedCluster in(Path folder, int masters) throws IOException {
    return in(folder, masters, REPLICAS, Interceptor.NONE);
  }

  static ServedCluster in(Path folder, int masters, int datanodes, Interceptor interceptor)
      throws IOException {
    var shape = new LocalCluster.Shape(masters, datanodes, 1, LocalCluster.randomLoopback());
    var place = LocalCluster.create(new ClusterFolder(folder.resolve("c")), shape).folder();
    for (int number = 1; masters > 1 && number <= masters; number++) {
      var file = place.path().resolve("configs/master-%d.json".formatted(number));
      var key = "{\"election_timeout\": %d,".formatted(ELECTION_MILLIS);
      Files.writeString(file, key + Files.readString(file).substring(1));
    }
    return new ServedCluster(InProcessCluster.start(LocalCluster.open(place), interceptor));
  }

  InProcessCluster nodes() {
    return nodes;
  }

  AdminClient admin() {
    return admin;
  }

  /// Asks until a leader answers.
  <R extends Record> R call(AdminRequest<R> request) throws IOException {
    return admin.call(request, ATTEMPT, Timeouts.HANG);
  }

  ClusterStatus status() throws IOException {
    return call(new AdminRequest.Status(false));
  }

  String leader() {
    return await().until(() -> status().masters().leader(), Objects::nonNull);
  }

  /// Runs a command that must succeed in the end: it gives up while there is an election.
  String lumeo(String command) {
    var words = new ArrayList<Object>(List.of(command.split(" ")));
    words.addAll(List.of("--dir", nodes.folder()));
    return await().until(() -> WholeCommand.run(words.toArray()), it -> it.exit() == 0).stdout();
  }

  /// Waits until all nodes are up, and every extent has all its replicas.
  void awaitWhole() throws IOException {
    nodes.awaitReady();
    await()
        .untilAsserted(() -> {
          var healing = status().healing();
          assertThat(List.of(healing.degraded(), healing.unavailable(), healing.damaged()))
              .as("%s", healing)
              .containsOnly(0);
        });
  }

  @Override
  public void createVolume(String name, long sizeBytes) throws IOException {
    var options = new VolumeChange.Options(REPLICAS, 1, false, null, false);
    submit(name, new VolumeChange.Create(name, name, sizeBytes, options, new TreeSet<>()));
  }

  @Override
  public void createSnapshot(String name, String origin) throws IOException {
    var snapshot = new VolumeChange.SnapshotOf(origin, name, name, new TreeSet<>());
    submit(name, new VolumeChange.Snapshot(List.of(snapshot)));
  }

  @Override
  public void createClone(String name, String snapshot) throws IOException {
    submit(name, new VolumeChange.Clone(snapshot, name, name, null, new TreeSet<>()));
  }

  /// A snapshot is refused if a busy machine takes too long to flush.
  private void submit(String id, VolumeChange change) {
    await()
        .ignoreExceptionsMatching(
            e -> e instanceof ClusterException it && it.code() == ClusterException.Code.REFUSED)
        .untilAsserted(() -> call(new AdminRequest.Submit(id, change)));
  }

  @Override
  public int blockBytes() {
    return Geometry.STANDARD.blockBytes();
  }

  /// As the datanodes tell it. The masters' figure follows later.
  @Override
  public long mappedBytes(String volume) throws IOException {
    var bytes = new AtomicLong();
    try (var device = connect(volume)) {
      device.extents(
          0,
          device.sizeBytes(),
          (_, length, state) -> {
            bytes.addAndGet(state == ExtentState.HOLE ? 0 : length);
            return true;
          });
    }
    return bytes.get();
  }

  @Override
  public long exclusiveBytes(String volume) throws IOException {
    call(new AdminRequest.Scan());
    return call(new AdminRequest.GetVolumes(List.of(volume))).volumes().getFirst().uniqueBytes()
        / REPLICAS;
  }

  @Override
  public Path socket() {
    return nodes.nbdSocket(1);
  }

  /// Has `part` closed while the cluster still runs.
  void own(Closeable part) {
    beforeClosing.push(part);
  }

  @Override
  public void close() throws IOException {
    try (nodes;
        admin) {
      for (var part : beforeClosing) {
        part.close();
      }
    }
  }
}
