package io.lumeo.compatibility.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Flips a bit in, or deletes, each file of a node. Neither the volume nor any replica may return
/// wrong data, and the cluster must recover, automatically unless the node has lost its
/// credentials.
@Tag("consensus")
@Tag("network")
@Tag("store")
@Tag("datanode")
@Tag("node")
class DamagedNodesIT {
  private static final long EXTENT = ExtentGeometry.STANDARD.extentBytes();
  private static final int BYTES = 256 << 10;
  private static final String DATANODE = "datanode-1";
  private static final List<String> MASTERS = List.of("master-1", "master-2", "master-3");

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  private final Random random = new Random(19);
  private final Map<String, List<byte[]>> contents = new TreeMap<>();

  @Test
  void aDatanodeIsRepairedAfterDamageToItsDataItsLogAndItsCertificate() throws IOException {
    damageADatanode("FLIP store.data|DELETION store.log|FLIP node.pem");
  }

  @Nightly
  @Test
  void aDatanodeIsRepairedAfterDamageToAnyFile() throws IOException {
    damageADatanode(".*");
  }

  @Nightly
  @Test
  void dataThatRotsWhileADatanodeRunsIsFoundAndRepaired() throws IOException {
    try (var cluster = filled(1)) {
      restart(cluster, DATANODE); // moves the data from the log to its final location
      var block = requireNonNull(contents.get("volume")).getFirst();
      assertThat(FileCorruption.flipWithin(store(cluster).resolve("store.data"), block))
          .isPositive();

      expectWhole(cluster);

      restart(cluster, DATANODE); // so the read was not served from a cache
      expectWhole(cluster);
    }
  }

  @Nightly
  @Test
  void anyFileOfAStoreMayBeDamagedWhileItRuns() throws IOException {
    try (var cluster = filled(1)) {
      for (var file : files(store(cluster))) {
        for (var damage : FileCorruption.values()) {
          damage.inflict(file, random);
          expectVolumes(cluster);
          restart(cluster, DATANODE);
          expectWhole(cluster);
        }
      }
    }
  }

  @Nightly
  @Test
  void aMasterThatHasLostItsVoteOrItsLogJoinsAgain() throws IOException {
    damageMasters("FLIP raft-meta|DELETION log_inprogress_N");
  }

  @Nightly
  @Test
  void aMasterIsRepairedAfterDamageToAnyFile() throws IOException {
    damageMasters(".*");
  }

  private void damageADatanode(String wanted) throws IOException {
    try (var cluster = filled(1)) {
      var done = new TreeSet<String>();
      while (damageOneFile(cluster, DATANODE, wanted, done)) {
        expectWhole(cluster);
      }
      assertThat(done).hasSizeGreaterThanOrEqualTo(3);
    }
  }

  /// Damages the masters in rotation, so that all metadata eventually passes through repaired
  /// masters.
  private void damageMasters(String wanted) throws IOException {
    try (var cluster = filled(MASTERS.size())) {
      var done = new TreeSet<String>();
      while (damageOneFile(cluster, MASTERS.get(done.size() % MASTERS.size()), wanted, done)) {
        expectWhole(cluster);
      }
      assertThat(done).hasSizeGreaterThanOrEqualTo(2);
    }
  }

  /// Stops the node, applies the next selected damage and restarts it.
  ///
  /// @return false if none was left
  private boolean damageOneFile(ServedCluster cluster, String name, String wanted, Set<String> done)
      throws IOException {
    var node = cluster.nodes().layout().node(name);
    cluster.nodes().stop(name);
    for (var file : files(node.dataDirectory())) {
      for (var damage : FileCorruption.values()) {
        var what = damage + " " + String.valueOf(file.getFileName()).replaceAll("\\d+", "N");
        if (what.matches(wanted) && done.add(what)) {
          damage.inflict(file, random);
          startDamaged(cluster, node, file);
          return true;
        }
      }
    }
    return false;
  }

  private void startDamaged(ServedCluster cluster, NodeConfiguration node, Path file)
      throws IOException {
    var raft = node.dataDirectory().resolve("raft");
    long asideBefore = setAside(node);
    try {
      cluster.nodes().start(node);
    } catch (IOException refusal) {
      if (!file.startsWith(node.certificates())) {
        throw refusal;
      }
      assertThat(refusal).hasMessageContaining("'lumeo cluster token ROLE'");
      Files.move(node.certificates(), Files.createTempDirectory(directory, "old").resolve("files"));
      var token =
          cluster.lumeo("cluster token " + JsonRecordMapper.enumName(node.peer().role())).strip();
      cluster
          .nodes()
          .start(RecordCopy.of(node).set(NodeConfiguration::joinToken).to(token).build());
    }
    if (file.startsWith(raft)) {
      boolean hasState = !file.endsWith("in_use.lock") && !file.endsWith("vote.spare");
      assertThat(setAside(node) - asideBefore)
          .as("quarantines for %s", file)
          .isEqualTo(hasState ? 1 : 0);
    }
  }

  private static long setAside(NodeConfiguration node) throws IOException {
    try (var entries = Files.list(node.dataDirectory())) {
      return entries.filter(entry -> entry.toString().contains("raft.damaged-")).count();
    }
  }

  /// A volume of two extents, one of which it shares with a snapshot.
  private ServedCluster filled(int masters) throws IOException {
    var cluster = ServedCluster.in(directory, masters);
    cluster.createVolume("volume", 2 * EXTENT);
    var first = write(cluster, 0);
    var second = write(cluster, 1);
    cluster.createSnapshot("snapshot", "volume");
    contents.put("snapshot", List.of(first, second));
    contents.put("volume", List.of(first, write(cluster, 1)));
    expectWhole(cluster);
    return cluster;
  }

  private byte[] write(ServedCluster cluster, int slot) throws IOException {
    var bytes = DeviceContents.random(random, BYTES);
    try (var device = cluster.connect("volume")) {
      device.writeThrough(slot * EXTENT, MemorySegment.ofArray(bytes));
    }
    return bytes;
  }

  private void expectWhole(ServedCluster cluster) throws IOException {
    expectVolumes(cluster);
    await().pollInterval(Duration.ofMillis(500)).until(() -> allReplicasAnswer(cluster));
    cluster.awaitWhole();
  }

  private void expectVolumes(ServedCluster cluster) throws IOException {
    for (var volume : contents.entrySet()) {
      try (var device = cluster.connect(volume.getKey())) {
        for (int slot = 0; slot < volume.getValue().size(); slot++) {
          assertThat(DeviceContents.read(device, slot * EXTENT, BYTES))
              .isEqualTo(volume.getValue().get(slot));
        }
      }
    }
  }

  /// A replica may fail until it is repaired; wrong data fails the test immediately.
  private boolean allReplicasAnswer(ServedCluster cluster) throws IOException {
    for (var volume : contents.entrySet()) {
      for (var extent :
          cluster.call(new ClusterAdminRequest.ListExtents(volume.getKey(), 0, 2)).extents()) {
        var slot = extent.slot();
        if (slot.current().size() < 3) {
          return false;
        }
        var read =
            new DatanodeRequest.Read(
                slot.pid(), slot.generation(), DatanodeRequest.CLOSED, 0, BYTES);
        for (var replica : slot.current()) {
          try {
            var data = cluster.admin().call(replica.address(), read, TestTimeouts.HANG);
            assertThat(data.bytes().moveToHeap().toArray(ValueLayout.JAVA_BYTE))
                .as("extent %d on %s", slot.pid(), replica.node())
                .isEqualTo(volume.getValue().get(slot.index()));
          } catch (ClusterException _) {
            return false;
          }
        }
      }
    }
    return true;
  }

  private static void restart(ServedCluster cluster, String node) throws IOException {
    cluster.nodes().stop(node);
    cluster.nodes().start(node);
  }

  private static Path store(ServedCluster cluster) {
    return cluster.nodes().layout().node(DATANODE).dataDirectory().resolve("disk-1");
  }

  /// Lists the files except quarantined ones, in reverse name order because a master's initial
  /// member list is not recreated.
  private static List<Path> files(Path root) throws IOException {
    try (var files = Files.walk(root)) {
      return files
          .filter(file ->
              Files.isRegularFile(file) && !root.relativize(file).toString().contains("damaged-"))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }
}
