package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.TestRpcInterceptor;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Gatherers;

/// An in-process cluster with the commands and the driver that manage it.
///
/// Use a directory from [io.lumeo.testing.TmpfsTempDirFactory]: on a disk shared with other tests,
/// a flush can take seconds and cause a replica eviction.
record ClusterFixture(InProcessCluster nodes, StorageSystem system) implements AutoCloseable {
  static final int BLOCK = 256 << 10;
  static final long EXTENT = 256L << 20;

  static ClusterFixture start(Path directory, int masters, int datanodes) throws IOException {
    return start(directory, masters, datanodes, TestRpcInterceptor.NONE);
  }

  static ClusterFixture start(
      Path directory, int masters, int datanodes, TestRpcInterceptor interceptor)
      throws IOException {
    var shape =
        new LocalCluster.ClusterTopology(masters, datanodes, 1, LocalCluster.randomLoopback());
    var layout = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), shape);
    return of(InProcessCluster.start(layout, interceptor), directory);
  }

  static ClusterFixture of(InProcessCluster nodes, Path directory) throws StorageException {
    var options = Map.of("credentials", nodes.credentials().toString());
    return new ClusterFixture(
        nodes, new ClusterDriver().open("cluster", options, directory, InstantSource.system()));
  }

  /// Runs a command with the cluster directory as `--dir`; `DIR` is replaced by its parent.
  LumeoProcess.Outcome run(String command) {
    return LumeoInProcess.run(
        command + " --dir " + nodes.directory(),
        Objects.requireNonNull(nodes.directory().getParent()));
  }

  /// The output of a command that must succeed.
  String lumeo(String command) {
    var outcome = run(command);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }

  /// Runs a command that must fail with `code` and returns its one-line error.
  String refused(ExitCode code, String command) {
    var outcome = run(command);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isEqualTo(code.code());
    assertThat(outcome.output()).hasLineCount(1);
    return outcome.output();
  }

  Volume volume(String name) throws StorageException {
    return new VolumeNameResolver(system.inventory()).volumeOrSnapshot(name);
  }

  PlanOutcome apply(Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }

  ClusterAdmin administration() throws StorageException {
    return ClusterAdmin.of(system);
  }

  BlockDevice connect(String volume) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(nodes.nbdSocket(1)), volume);
  }

  /// Fills one block over NBD and waits until the gateway has released the volume.
  void write(String volume, long offset, int value) throws IOException {
    try (var device = connect(volume)) {
      device.writeThrough(offset, MemorySegment.ofArray(new byte[BLOCK]).fill((byte) value));
    }
    awaitUnused(volume);
  }

  int read(String volume, long offset) throws IOException {
    var one = new byte[1];
    try (var device = connect(volume)) {
      device.read(offset, MemorySegment.ofArray(one));
    }
    awaitUnused(volume);
    return one[0];
  }

  void awaitUnused(String volume) {
    await().until(() -> !volume(volume).open());
  }

  void awaitHealthy() {
    await().until(() -> administration().status().health() == HealthStatus.State.OK);
  }

  /// Deletes all volumes and snapshots, including held ones.
  void empty() throws IOException {
    await().until(() -> system.inventory().volumes().stream().noneMatch(Volume::open));
    submit(
        system.inventory().volumes().stream()
            .<ClusterVolumeChange>map(volume -> new ClusterVolumeChange.Delete(volume.uuid()))
            .toList());
  }

  /// Submits changes in a few batches, bypassing the driver.
  void submit(List<ClusterVolumeChange> changes) throws IOException {
    try (var admin = ClusterAdminClient.open(nodes.credentials())) {
      for (var batch : changes.stream().gather(Gatherers.windowFixed(250)).toList()) {
        admin.call(
            new ClusterAdminRequest.Submit(
                UUID.randomUUID().toString(), new ClusterVolumeChange.Batch(batch)));
      }
    }
  }

  @Override
  public void close() throws IOException {
    nodes.close();
  }
}
