package io.lumeo.simulation;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.RollbackMarkerStore;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// One run of the simulator in which the masters are lost: volumes are used while datanodes come
/// and go, a backup is taken, they are used further, and then the masters are restored from it. In
/// half of the runs they are first rolled back to that time, and restored from their own state.
final class RestoreSimulation {
  private static final ExtentGeometry TINY = new ExtentGeometry(4, 4);
  private static final int EXTENT = (int) TINY.extentBytes();

  /// The expected content of a volume or snapshot, and its changes since the backup.
  private static final class Model {
    byte[] bytes;
    boolean snapshot;
    boolean inBackup;
    boolean deleted;
    boolean rolledBack;
    @Nullable String origin;

    Model(byte[] bytes) {
      this.bytes = bytes.clone();
    }
  }

  private final Random random;
  private final SimulatedCluster cluster;
  private final TreeMap<String, Model> models = new TreeMap<>();
  private @Nullable String dead;

  private RestoreSimulation(long seed) {
    random = new Random(new SplittableRandom(seed).nextLong());
    var shape =
        new SimulatedCluster.Shape(
            TINY, random.nextBoolean() ? 1 : 3, 3 + random.nextInt(2), 2, 1, 1000L * EXTENT);
    cluster = new SimulatedCluster(random, shape);
  }

  /// Runs the history of a seed.
  ///
  /// @throws AssertionError if a promise is broken
  static void run(long seed) throws IOException {
    new RestoreSimulation(seed).run();
  }

  /// The promise that the history of a seed finds broken, if any.
  static Optional<String> verdict(long seed) {
    try {
      run(seed);
      return Optional.empty();
    } catch (AssertionError | RuntimeException | IOException e) {
      return Optional.of(VolumeSimulation.reason(e));
    }
  }

  private void run() throws IOException {
    create();
    steps(random.nextInt(15));
    var open = write(pick(false));
    var backup = cluster.backUp("backup", false);
    int entries = cluster.log.size();
    models.values().removeIf(model -> model.deleted);
    models.values().forEach(model -> model.inBackup = true);
    models.values().forEach(model -> model.rolledBack = false);
    cluster.await(open.detach());
    steps(random.nextInt(25));
    var survivor = write(pick(false));
    var written = cluster.state().writtenExtents();
    long lastDecision = cluster.state().lastCommandIndex();

    restore(random.nextBoolean() ? backup : rollBackMasters(entries));
    assertThat(cluster.state().lastCommandIndex()).isGreaterThan(lastDecision);
    assertThat(cluster.state().invariantViolations()).isEmpty();
    cluster.run(Duration.ofSeconds(15));
    assertThatThrownBy(() -> cluster.read(survivor, 0, 1)).hasMessageContaining("lost the lease");
    written.forEach(this::checkKept);
    var report = cluster.call(new ClusterAdminRequest.Restore(List.of()));
    checkVolumes(report);
    checkLifeGoesOn();
  }

  private void steps(int count) throws ClusterException {
    for (int step = 0; step < count; step++) {
      switch (random.nextInt(14)) {
        case 0 -> create();
        case 1, 2 -> snapshot();
        case 3 -> withASnapshot(this::cloneSnapshot);
        case 4 -> withASnapshot(this::delete);
        case 5 -> withASnapshot(this::rollBack);
        case 6 -> grow();
        case 7, 8 -> killOrStartADatanode();
        case 9 -> cluster.run(Duration.ofSeconds(random.nextInt(12)));
        default -> cluster.await(write(pick(false)).detach());
      }
    }
  }

  /// Puts the masters back to the time of the backup, and starts the datanodes slowly and in any
  /// order. Returns the state that the operator then exports.
  private byte[] rollBackMasters(int entries) throws IOException {
    cluster.run(Duration.ofSeconds(2));
    var datanodes = new ArrayList<>(cluster.names(PeerIdentity.Role.DATANODE));
    Collections.shuffle(datanodes, random);
    if (random.nextBoolean()) {
      datanodes.stream().filter(cluster::isAlive).forEach(cluster::kill);
    }
    cluster.rollBackMasters(entries);
    for (var node : datanodes) {
      cluster.run(Duration.ofSeconds(random.nextInt(8)));
      assertThat(cluster.master(cluster.leader()).isServing())
          .as("rolled-back masters serve requests")
          .isFalse();
      if (random.nextInt(3) == 0) {
        cluster.restart(cluster.leader());
      }
      if (!cluster.isAlive(node)) {
        cluster.start(node);
      }
    }
    dead = null;
    cluster.runUntil(
        "the rollback is detected",
        () -> new RollbackMarkerStore(cluster.state()).witness().isPresent());
    cluster.run(Duration.ofSeconds(15));
    return cluster.export();
  }

  /// One datanode may be late, and the restoring leader may die.
  private void restore(byte[] backup) throws IOException {
    var datanodes = cluster.names(PeerIdentity.Role.DATANODE);
    if (dead != null) {
      cluster.start(dead);
    }
    var late = datanodes.get(random.nextInt(datanodes.size()));
    boolean isLate = random.nextBoolean();
    if (isLate) {
      cluster.kill(late);
    }
    cluster.restore(backup);
    if (isLate) {
      cluster.run(Duration.ofSeconds(10));
      cluster.start(late);
    }
    cluster.log.setFaultRate(random.nextBoolean() ? 0.2 : 0);
    cluster.run(Duration.ofMillis(random.nextInt(7000)));
    if (random.nextBoolean()) {
      cluster.restart(cluster.leader());
    }
    cluster.runUntil("the masters are restored", () -> cluster.state().isRestored());
    cluster.log.setFaultRate(0);
  }

  private void checkKept(ExtentMetadata extent) {
    assertThat(cluster.names(PeerIdentity.Role.DATANODE))
        .as("the datanodes, of which one must keep %s", extent)
        .anyMatch(node -> cluster.stores(node).getFirst().holds(extent.pid()));
  }

  private void checkVolumes(MasterRestoreReport report) throws ClusterException {
    for (var changed : report.volumes()) {
      var model = model(changed.name());
      if (changed.missingExtents() > 0) {
        assertThat(model.deleted || model.rolledBack).as("%s may lack extents", changed).isTrue();
        delete(changed.name());
      }
    }
    for (var name : models.keySet()) {
      var model = model(name);
      if (model.deleted || model.rolledBack) {
        continue;
      }
      if (model.inBackup || (!model.snapshot && adopt(report, name))) {
        checkContent(name);
      }
    }
  }

  /// Whether a volume that was made since the backup could be made again.
  private boolean adopt(MasterRestoreReport report, String name) throws ClusterException {
    var id = "%013x".formatted(ReplicaLabel.key(name));
    var origin = model(name).origin;
    if (origin != null && (!model(origin).inBackup || model(origin).deleted)) {
      return false;
    }
    if (report.orphans().stream().noneMatch(found -> found.id().equals(id))) {
      var unwritten = origin == null ? new byte[0] : model(origin).bytes;
      assertThat(model(name).bytes)
          .as("%s, which has no orphan extents", name)
          .isEqualTo(Arrays.copyOf(unwritten, model(name).bytes.length));
      return false;
    }
    cluster.call(new ClusterAdminRequest.Adopt(id, name + "-again", name, origin));
    return true;
  }

  /// A volume that has grown and was not written since comes back smaller.
  private void checkContent(String name) throws ClusterException {
    var volume = cluster.attach("gateway-2", name);
    var read =
        cluster.read(volume, 0, (int) cluster.state().volume(name).orElseThrow().sizeBytes());
    var bytes = model(name).bytes;
    assertThat(Arrays.copyOf(read, bytes.length)).as(name).isEqualTo(bytes);
    cluster.await(volume.detach());
  }

  private void checkLifeGoesOn() throws ClusterException {
    var fresh = create();
    cluster.await(write(fresh).detach());
    checkContent(fresh);
    for (var found : cluster.call(new ClusterAdminRequest.Restore(List.of())).orphans()) {
      cluster.call(new ClusterAdminRequest.Discard(found.id()));
    }
    var inspector = new ClusterInvariantChecker(cluster, new AllowedFailures(cluster));
    cluster.runUntil(() -> inspector.flaw() == null, SimulatedCluster.TIMEOUT);
    assertThat(inspector.flaw()).isNull();
    inspector.check();
    inspector.checkState();
  }

  private String create() throws ClusterException {
    var name = newName();
    int extents = 1 + random.nextInt(3);
    int replicas = 2 + random.nextInt(2);
    cluster.create(
        name,
        extents,
        random.nextInt(4) == 0
            ? SimulatedCluster.thick(replicas)
            : SimulatedCluster.thin(replicas));
    models.put(name, new Model(new byte[extents * EXTENT]));
    return name;
  }

  /// Writes and flushes, and leaves the volume attached and open.
  private AttachedVolume write(String name) throws ClusterException {
    var bytes = model(name).bytes;
    var volume = cluster.attach("gateway-1", name);
    int offset = random.nextInt(bytes.length);
    int length = 1 + random.nextInt(bytes.length - offset);
    int value = 1 + random.nextInt(100);
    cluster.write(volume, offset, length, value);
    cluster.await(volume.flush());
    Arrays.fill(bytes, offset, offset + length, (byte) value);
    return volume;
  }

  private void snapshot() throws ClusterException {
    var of = pick(false);
    var name = newName();
    cluster.snapshot(of, name);
    models.put(name, new Model(model(of).bytes));
    model(name).snapshot = true;
    model(name).origin = of;
  }

  private void cloneSnapshot(String snapshot) throws ClusterException {
    var name = newName();
    cluster.clone(snapshot, name);
    models.put(name, new Model(model(snapshot).bytes));
    model(name).origin = snapshot;
  }

  private void delete(String name) throws ClusterException {
    cluster.submit(new ClusterVolumeChange.Delete(name));
    model(name).deleted = true;
  }

  private void rollBack(String snapshot) throws ClusterException {
    var name = requireNonNull(model(snapshot).origin);
    cluster.submit(new ClusterVolumeChange.Rollback(name, snapshot));
    model(name).bytes = model(snapshot).bytes.clone();
    model(name).rolledBack = true;
  }

  private void grow() throws ClusterException {
    var name = pick(false);
    var model = model(name);
    model.bytes = Arrays.copyOf(model.bytes, model.bytes.length + EXTENT);
    cluster.submit(new ClusterVolumeChange.Grow(name, model.bytes.length));
  }

  /// Never the last one with a current replica: the steps wait for their answers.
  private void killOrStartADatanode() {
    if (dead != null) {
      var started = dead;
      dead = null;
      cluster.start(started);
      cluster.run(Duration.ofSeconds(1));
      return;
    }
    var datanodes = cluster.state().datanodes();
    var victim = datanodes.get(random.nextInt(datanodes.size()));
    if (victim.safeToStop()) {
      dead = victim.status().node();
      cluster.kill(dead);
    }
  }

  private interface Step {
    void on(String name) throws ClusterException;
  }

  private void withASnapshot(Step step) throws ClusterException {
    if (!names(true).isEmpty()) {
      step.on(pick(true));
    }
  }

  private String pick(boolean snapshot) {
    var names = names(snapshot);
    return names.get(random.nextInt(names.size()));
  }

  private List<String> names(boolean snapshots) {
    return models.keySet().stream()
        .filter(name -> !model(name).deleted && model(name).snapshot == snapshots)
        .toList();
  }

  private String newName() {
    return "v" + cluster.clock.nanos();
  }

  private Model model(String name) {
    return requireNonNull(models.get(name), name);
  }
}
