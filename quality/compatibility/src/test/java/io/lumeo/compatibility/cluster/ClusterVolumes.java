package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.ExtentState;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/// The volumes of a real cluster with one gateway, however its nodes run.
abstract class ClusterVolumes implements ServedVolumes {
  /// Longer than the default, to avoid repeated elections on a busy machine.
  static final int ELECTION_MILLIS = 2000;

  static final int REPLICAS = 3;
  private static final Duration ATTEMPT = Duration.ofSeconds(30);

  /// Creates the cluster layout without starting any node.
  static LocalCluster layOut(Path directory, int masters, int datanodes) throws IOException {
    var shape =
        new LocalCluster.ClusterTopology(masters, datanodes, 1, LocalCluster.randomLoopback());
    var place =
        LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), shape).directory();
    for (int number = 1; masters > 1 && number <= masters; number++) {
      var file = place.path().resolve("configs/master-%d.json".formatted(number));
      var key = "{\"election_timeout\": %d,".formatted(ELECTION_MILLIS);
      Files.writeString(file, key + Files.readString(file).substring(1));
    }
    return LocalCluster.open(place);
  }

  abstract ClusterAdminClient admin();

  /// Retries until a leader responds.
  <R extends Record> R call(ClusterAdminRequest<R> request) throws IOException {
    return admin().call(request, ATTEMPT, TestTimeouts.HANG);
  }

  ClusterStatus status() throws IOException {
    return call(new ClusterAdminRequest.GetStatus(false));
  }

  String leader() {
    return await().until(() -> status().masters().leader(), Objects::nonNull);
  }

  /// Waits until every extent has all its replicas.
  void awaitHealed() {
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
    var options = ClusterVolumeChange.Options.thin(REPLICAS);
    submit(new ClusterVolumeChange.Create(newUuid(), name, sizeBytes, options, new TreeSet<>()));
  }

  @Override
  public void createSnapshot(String name, String origin) throws IOException {
    var snapshot =
        new ClusterVolumeChange.SnapshotSpec(info(origin).uuid(), newUuid(), name, new TreeSet<>());
    submit(new ClusterVolumeChange.Snapshot(List.of(snapshot)));
  }

  @Override
  public void createClone(String name, String snapshot) throws IOException {
    submit(
        new ClusterVolumeChange.Clone(
            info(snapshot).uuid(), newUuid(), name, null, new TreeSet<>()));
  }

  /// Retries, because a slow flush can fail a snapshot and a gateway releases its lease shortly
  /// after the client disconnects.
  void submit(ClusterVolumeChange change) {
    var request = new ClusterAdminRequest.Submit(newUuid(), change);
    var passing = List.of(ClusterException.Code.REFUSED, ClusterException.Code.BUSY);
    await()
        .ignoreExceptionsMatching(
            e -> e instanceof ClusterException it && passing.contains(it.code()))
        .untilAsserted(() -> call(request));
  }

  @Override
  public int blockBytes() {
    return ExtentGeometry.STANDARD.blockBytes();
  }

  /// Queries the datanodes, because the masters' value lags.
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
    call(new ClusterAdminRequest.ScanSpace());
    return info(volume).uniqueBytes() / REPLICAS;
  }

  private VolumeInfo info(String volume) throws IOException {
    return call(new ClusterAdminRequest.GetVolumes(List.of(volume))).volumes().getFirst();
  }

  private static String newUuid() {
    return UUID.randomUUID().toString();
  }
}
