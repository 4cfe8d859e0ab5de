package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.NodeRestClient;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.DatanodeStatus.DiskStatus;
import io.lumeo.common.json.Json;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `lumeo cluster add-disks` on a real datanode.
class AddingDisksTest {
  private static final String NODE = "datanode-1";
  private static final String ADD = "cluster add-disks " + NODE;
  private static final Map<String, String> FIRST = Map.of("name", "disk-1", "capacity", "32G");

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  private ClusterFixture cluster;
  private NodeConfiguration datanode;

  @BeforeEach
  void start() throws IOException {
    cluster = ClusterFixture.start(directory, 1, 1);
    datanode = cluster.nodes().layout().node(NODE);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  @Slow
  void onlyAnEmptyDirectoryIsTakenAndItIsUsedAtOnceAndAfterARestart() throws Exception {
    var empty = Files.createDirectories(directory.resolve("new/lost+found")).getParent();
    refuseWhatIsWrong(Objects.requireNonNull(empty));

    var broken = Files.createDirectory(directory.resolve("broken"));
    var obstacle = Files.createDirectory(broken.resolve("store.lock"));
    configure(List.of(FIRST, disk("disk-2", empty), disk("broken", broken)));
    var own = NodeCredentials.load(datanode.certificates());
    var notAnAdministrator =
        new NodeRestClient(own, PeerIdentity.Role.DATANODE, datanode.endpoint(), TestTimeouts.HANG);
    assertThatThrownBy(() -> notAnAdministrator.post("/api/v1/disks"))
        .hasMessageContaining("administrator");
    assertThat(cluster.run(ADD).output())
        .contains("cannot open disk broken", "added so far: disk-2;");
    Files.delete(obstacle);
    var small = Map.of("name", "broken", "path", broken.toString(), "capacity", "1G");
    configure(List.of(FIRST, disk("disk-2", empty), small));
    assertThat(cluster.lumeo(ADD)).contains("now also uses broken");
    assertThat(cluster.lumeo(ADD)).contains("no new disk");

    await().atMost(TestTimeouts.HANG).until(() -> disks().size() == 3);
    cluster.lumeo("volume create v 1M -O replicas=1");
    cluster.write("v", 0, 7);
    await()
        .atMost(TestTimeouts.HANG)
        .until(() ->
            disks().stream().anyMatch(it -> it.name().equals("disk-2") && it.usedBytes() > 0));

    configure(List.of(Map.of("name", "disk-1", "capacity", "600G"), disk("disk-2", empty), small));
    assertThat(cluster.lumeo(ADD)).contains("has grown disk-1").doesNotContain("restarts");
    // It reports no more than its file system has.
    await()
        .atMost(TestTimeouts.HANG)
        .until(() ->
            disks().getFirst().capacityBytes()
                >= Math.min(600L << 30, directory.toFile().getUsableSpace() / 10 * 9));
    assertThat(disks().getFirst().capacityBytes())
        .isLessThanOrEqualTo(directory.toFile().getTotalSpace());

    cluster.nodes().stop(NODE);
    var foreign = directory.resolve("foreign");
    Files.createFile(foreign.resolve("owner.datanode-9@elsewhere"));
    configure(List.of(FIRST, disk("disk-2", empty), disk("disk-3", foreign)));
    cluster.nodes().start(NodeConfiguration.read(datanode.file(), PeerIdentity.Role.DATANODE));
    await().atMost(TestTimeouts.HANG).until(() -> disks().getLast().name().equals("disk-3"));
    assertThat(disks().getLast().failure())
        .contains("belongs to datanode datanode-9", "owner.datanode-9@elsewhere");
    assertThat(cluster.read("v", 0)).isEqualTo(7);
  }

  private void refuseWhatIsWrong(Path empty) throws IOException {
    var used = datanode.dataDirectory().resolve("disk-1");
    var foreign = Files.createDirectory(directory.resolve("foreign"));
    Files.createFile(foreign.resolve("store.data"));
    var wrong =
        Map.of(
            directory.resolve("missing"),
            "the directory does not exist",
            used.resolve("inner"),
            "overlaps the directory of disk disk-1",
            datanode.dataDirectory(),
            "overlaps the directory of disk disk-1",
            Files.createSymbolicLink(directory.resolve("link"), used),
            "overlaps",
            empty.resolve("lost+found"),
            "overlaps the directory of disk good",
            used,
            "must be unique for each disk",
            foreign,
            "holds the replicas",
            datanode.certificates(),
            "holds other files",
            datanode.file(),
            "not a writable directory");
    for (var each : wrong.entrySet()) {
      configure(List.of(FIRST, disk("good", empty), disk("bad", each.getKey())));
      assertThat(cluster.refused(ExitCode.USAGE, ADD)).contains(each.getValue());
    }
    configure(List.of(FIRST, Map.of("name", "unmounted", "path", empty.toString())));
    assertThat(cluster.refused(ExitCode.USAGE, ADD)).contains("would count twice");
    configure(List.of(disk("alone", empty)));
    assertThat(cluster.refused(ExitCode.USAGE, ADD)).contains("disk-1 is missing");
    assertThat(empty).isDirectoryNotContaining("glob:**/store.*");
  }

  /// Larger than the first, so that the next extent goes there.
  private static Map<String, String> disk(String name, Path path) {
    return Map.of("name", name, "path", path.toString(), "capacity", "40G");
  }

  private void configure(List<Map<String, String>> disks) throws IOException {
    var keys = new LinkedHashMap<Object, Object>();
    keys.putAll((Map<?, ?>) Objects.requireNonNull(Json.read(Files.readAllBytes(datanode.file()))));
    keys.put("disks", disks);
    Files.writeString(datanode.file(), Json.writePretty(keys));
  }

  private List<DiskStatus> disks() throws StorageException {
    return cluster.administration().node(NODE).disks();
  }
}
