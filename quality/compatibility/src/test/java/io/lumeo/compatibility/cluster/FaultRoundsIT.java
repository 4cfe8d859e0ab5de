package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Injects faults into real processes with real TCP and ext4 under load: `kill -9`, SIGSTOP,
/// partitions, slow links and disks, full disks and power cuts. Client operations and the contents
/// of every snapshot replica must be linearizable per block. A [FileLoadGenerator] runs
/// concurrently.
///
/// A round injects a fault, holds it, clears it and waits for a durable write. The next round
/// usually starts while the cluster is still recovering. A round that starts with a healthy cluster
/// removes one active node and waits for writes *before* restoring it. Some rounds upgrade one node
/// of each role instead.
///
/// `-Drounds=N` sets the number of rounds and `-Dseed=N` selects other faults. `-Delection=3000`
/// sets the election timeout in milliseconds for an overloaded machine. The history and logs are
/// kept in `target/faults/SEED`.
@Tag("node")
class FaultRoundsIT {
  private static final int ROUNDS = Integer.getInteger("rounds", TestRepetitions.of(15, 100));
  private static final long SEED = Long.getLong("seed", 1);
  private static final String VOLUME = "registers";

  /// The intervals, in rounds, between full recoveries, cluster-wide power cuts and upgrades. At
  /// least fourteen rounds are needed to cover every kind of fault and failover.
  private static final int WHOLE_ROUNDS = Math.clamp(ROUNDS / 3, 4, 10);

  private static final int BLACKOUT_ROUNDS = Math.min(25, ROUNDS);
  private static final int UPGRADE_ROUNDS = BLACKOUT_ROUNDS;

  /// A short fault ends before any node reacts. A long one allows a takeover and a repair.
  private static final Duration SHORT = Duration.ofSeconds(1);

  private static final Duration LONG = Duration.ofSeconds(8);

  /// One in this many faults is long. Short runs have fewer, to leave time for the upgrade.
  private static final int LONG_FAULTS = ROUNDS <= 30 ? 6 : 3;

  private final RegisterHistory history = new RegisterHistory();
  private final Random random = new Random(SEED);
  private final String volume = UUID.randomUUID().toString();
  private final Set<String> upgraded = new HashSet<>();
  private int snapshots;
  private int failovers;
  private long largeChanges;

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own timeout
  void flushedDataSurvivesAndNoReadIsStale(@TempDir(factory = TmpfsTempDirFactory.class) Path dir)
      throws IOException {
    var results = Files.createDirectories(Path.of("target", "faults", Long.toString(SEED)));
    try (var old = Files.list(results)) {
      for (var file : old.toList()) {
        Files.delete(file);
      }
    }
    try (var cluster = new ClusterOnMachines(dir, results)) {
      cluster.start(dir);
      createVolume(cluster);
      var nemesis = new ClusterFaultInjector(cluster, history, random);
      try (var clients = new RegisterClients(history, VOLUME, cluster.gateways(), random);
          var files = new FileLoadGenerator(cluster.admin(), random)) {
        files.awaitProgress();
        for (int round = 1; round <= ROUNDS; round++) {
          if (round % WHOLE_ROUNDS == 1) {
            failOver(round, cluster, nemesis, clients);
          } else if (round % UPGRADE_ROUNDS == UPGRADE_ROUNDS / 2) {
            upgrade(round, cluster, clients);
          } else {
            strike(round, cluster, nemesis, clients);
          }
          if (round % WHOLE_ROUNDS == 0 || round == ROUNDS) {
            checkWhole(cluster, clients);
            files.awaitProgress();
            System.out.printf("%d of %d rounds have passed%n", round, ROUNDS);
          }
        }
        files.finish();
        System.out.printf(
            "%d calls on files were answered, %d failed%n",
            files.answered(), files.failures().size());
      }
      assertThat(upgraded).as("upgraded nodes").isNotEmpty();
      assertThat(nemesis.counts()).containsOnlyKeys(ClusterFaultInjector.Kind.values());
      assertThat(failovers).as("rounds with writes while a node was away").isPositive();
      System.out.printf(
          "%d rounds from seed %d, %s; %d failovers, %d large changes; %d operations and %d"
              + " snapshots checked%n",
          ROUNDS,
          SEED,
          nemesis.counts(),
          failovers,
          largeChanges,
          history.operations().size(),
          snapshots);
    } finally {
      history.save(results.resolve("history.edn"));
    }
    assertLinearizable();
  }

  /// Like `lumeo cluster upgrade --all`, but upgrades only the next node of each role. Among
  /// masters, the leader goes first.
  private void upgrade(int round, ClusterOnMachines cluster, RegisterClients clients)
      throws IOException {
    cluster.awaitWhole();
    var upgrade =
        TestUpgradeRunner.of(
            cluster.directory(),
            step -> {
              history.fault("upgrade " + step.node());
              cluster.upgrade(step.node());
              upgraded.add(step.node());
            });
    if (upgraded.containsAll(cluster.nodes())) {
      upgraded.clear();
    }
    var byRole =
        new EnumMap<PeerIdentity.Role, RollingUpgrade.UpgradeStep>(PeerIdentity.Role.class);
    for (var step : planOf(upgrade)) {
      if (!upgraded.contains(step.node())) {
        byRole.put(step.role(), step);
      }
    }
    upgrade.run(List.copyOf(byRole.values()));
    end(round, () -> {}, cluster, clients);
  }

  /// Planning is rejected if an overloaded node has just missed its heartbeats.
  private static List<RollingUpgrade.UpgradeStep> planOf(RollingUpgrade upgrade) {
    return await()
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(StorageException.class)
        .until(() -> upgrade.plan(true), plan -> !plan.isEmpty());
  }

  private void strike(
      int round, ClusterOnMachines cluster, ClusterFaultInjector nemesis, RegisterClients clients)
      throws IOException {
    var remedy = nemesis.strike(round % BLACKOUT_ROUNDS == 0);
    var snapshot =
        random.nextInt(3) == 0
            ? CompletableFuture.supplyAsync(
                () -> checkSnapshot(cluster, clients), Thread::startVirtualThread)
            : CompletableFuture.completedFuture(false);
    LockSupport.parkNanos(
        random.nextLong((random.nextInt(LONG_FAULTS) == 0 ? LONG : SHORT).toNanos()));
    end(round, remedy, cluster, clients);
    snapshots += snapshot.join() ? 1 : 0;
  }

  private void failOver(
      int round, ClusterOnMachines cluster, ClusterFaultInjector nemesis, RegisterClients clients)
      throws IOException {
    awaitWrites(cluster, clients.writeToEachExtentFromNow(), "before round " + round);
    cluster.awaitWhole();
    var busy = new ArrayList<String>();
    cluster.awaitThat(() -> {
      busy.addAll(nodesWithWork(round / WHOLE_ROUNDS, cluster));
      assertThat(busy).as("nodes with work").isNotEmpty();
    });
    var victim = busy.get(random.nextInt(busy.size()));

    var remedy = nemesis.takeAway(victim);
    // Open extents are written without any master, so writes alone would not show an election.
    cluster.awaitThat(
        () -> assertThat(cluster.status().masters().self()).as("the leader").isNotEqualTo(victim));
    var written = clients.writeToEachExtentFromNow();
    cluster.awaitThat(() ->
        assertThat(written.getAsBoolean() || hasAnOnlyReplica(victim, cluster))
            .as("durable writes without %s in round %d", victim, round)
            .isTrue());
    failovers += written.getAsBoolean() ? 1 : 0;
    end(round, remedy, cluster, clients);
  }

  /// Rotates among the datanodes with a replica, the gateway with the lease, and the leader.
  private List<String> nodesWithWork(int turn, ClusterOnMachines cluster) throws IOException {
    return switch (turn % 3) {
      case 0 -> slots(volume, cluster).stream().flatMap(FaultRoundsIT::holders).toList();
      case 1 ->
          cluster.status().gateways().stream()
              .filter(gateway -> gateway.volumes() > 0)
              .map(ClusterStatus.GatewayInfo::node)
              .toList();
      default -> List.of(cluster.status().masters().self());
    };
  }

  /// On an overloaded machine the other replicas may have been evicted for lagging just before the
  /// fault. Writes must then wait for this node.
  private boolean hasAnOnlyReplica(String node, ClusterOnMachines cluster) throws IOException {
    return cluster.nodes("datanode").contains(node)
        && slots(volume, cluster).stream()
            .anyMatch(slot -> holders(slot).toList().equals(List.of(node)));
  }

  private void end(
      int round,
      ClusterFaultInjector.Remedy remedy,
      ClusterOnMachines cluster,
      RegisterClients clients)
      throws IOException {
    cluster.assertAllRun();
    history.fault("end of round " + round);
    remedy.apply();
    awaitWrites(cluster, clients.writeFromNow(), "after round " + round);
  }

  private void checkWhole(ClusterOnMachines cluster, RegisterClients clients) {
    cluster.awaitThat(
        () -> assertThat(clients.largeChanges()).as("large changes").isGreaterThan(largeChanges));
    largeChanges = clients.largeChanges();
    cluster.awaitWhole();
    cluster.awaitThat(() ->
        assertThat(checkSnapshot(cluster, clients)).as("a snapshot is taken and read").isTrue());
    snapshots++;
    assertLinearizable();
  }

  private static void awaitWrites(ClusterOnMachines cluster, BooleanSupplier written, String when) {
    cluster.awaitThat(
        () -> assertThat(written.getAsBoolean()).as("durable writes " + when).isTrue());
  }

  private static List<ExtentMapEntry> slots(String uuid, ClusterOnMachines cluster)
      throws IOException {
    var list = new ClusterAdminRequest.ListExtents(uuid, 0, RegisterClients.EXTENTS);
    return cluster.admin().call(list).extents().stream().map(extent -> extent.slot()).toList();
  }

  private static Stream<String> holders(ExtentMapEntry slot) {
    return slot.current().stream().map(replica -> replica.node());
  }

  private void createVolume(ClusterOnMachines cluster) {
    var options = ClusterVolumeChange.Options.thin(3);
    long size = RegisterClients.EXTENTS * ExtentGeometry.STANDARD.extentBytes();
    var create =
        submit(new ClusterVolumeChange.Create(volume, VOLUME, size, options, new TreeSet<>()));
    cluster.awaitThat(() -> cluster.admin().call(create));
  }

  /// Takes a snapshot, which forces copy-on-write, and reads each of its replicas. These count as
  /// reads of the volume during the snapshot.
  ///
  /// @return whether all replicas were readable; a fault may prevent that
  private boolean checkSnapshot(ClusterOnMachines cluster, RegisterClients clients) {
    var uuid = UUID.randomUUID().toString();
    var of = new ClusterVolumeChange.SnapshotSpec(volume, uuid, "at-" + uuid, new TreeSet<>());
    long before = history.now();
    try {
      cluster.admin().call(submit(new ClusterVolumeChange.Snapshot(List.of(of))));
      long after = history.now();
      try {
        for (var slot : slots(uuid, cluster)) {
          readReplicas(cluster, clients, slot, before, after);
        }
      } finally {
        cluster.admin().call(submit(new ClusterVolumeChange.Delete(uuid)));
      }
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static void readReplicas(
      ClusterOnMachines cluster,
      RegisterClients clients,
      ExtentMapEntry slot,
      long before,
      long after)
      throws IOException {
    for (var replica : slot.current()) {
      for (int block : clients.blocksIn(slot.index())) {
        long offset = clients.offset(block) % ExtentGeometry.STANDARD.extentBytes();
        var read =
            new DatanodeRequest.Read(
                slot.pid(),
                slot.generation(),
                DatanodeRequest.CLOSED,
                offset,
                RegisterClients.BLOCK_BYTES);
        var data = cluster.admin().call(replica.address(), read, Duration.ofSeconds(2));
        clients.readBetween(
            before, after, block, RegisterClients.value(block, data.bytes().moveToHeap()));
      }
    }
  }

  private static ClusterAdminRequest.Submit submit(ClusterVolumeChange change) {
    return new ClusterAdminRequest.Submit(UUID.randomUUID().toString(), change);
  }

  private void assertLinearizable() {
    assertThat(LinearizabilityChecker.anomalies(history.operations()))
        .as("anomalies; see target/faults/%d", SEED)
        .isEmpty();
  }
}
