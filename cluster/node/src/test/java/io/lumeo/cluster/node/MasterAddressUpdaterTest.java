package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class MasterAddressUpdaterTest {
  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  private final String host = LocalCluster.randomLoopback();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();

  @Test
  void aMovedMasterNamesTheMoveThatLetsItRejoin() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 3, 0, 0);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var first = new MasterAddressUpdater(cluster.layout().node("master-1"));
      assertThatThrownBy(() -> first.move(List.of("master-3=" + host)))
          .hasMessageContaining("still running");
      assertThatThrownBy(() -> first.move(List.of("master-9=" + host)))
          .hasMessageContaining("does not exist");
      assertThatThrownBy(() -> first.move(List.of("master-3=" + first.master().endpoint())))
          .hasMessageContaining("used twice");
      assertThatThrownBy(() -> first.move(List.of(host)))
          .hasMessageContaining("expected NAME=HOST");

      cluster.stop("master-3");
      var moved = readdress(cluster.layout().node("master-3"));
      assertThatThrownBy(() -> NodeSupervisor.start(moved, failures::add).close())
          .hasMessageContaining("move-masters")
          .hasMessageContaining("master-3=" + moved.endpoint());
      for (var master : cluster.layout().nodes()) {
        new MasterAddressUpdater(master).move(List.of("master-3=" + host));
      }

      try (var _ = NodeSupervisor.start(moved, failures::add)) {
        cluster.stop("master-1");
        awaitMember(admin, moved);
      }
    }
  }

  @Test
  void aSoleMasterMovesByItself() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 1, 0, 0)) {
      cluster.stop("master-1");
      var moved = readdress(cluster.layout().node("master-1"));
      try (var _ = NodeSupervisor.start(moved, failures::add);
          var admin = ClusterAdminClient.ofNode(cluster.credentials(), List.of(moved.endpoint()))) {
        awaitMember(admin, moved);
      }
    }
  }

  private NodeConfiguration readdress(NodeConfiguration master) throws IOException {
    Files.writeString(
        master.file(),
        Files.readString(master.file()).replace('"' + master.address() + '"', '"' + host + '"'));
    return NodeConfiguration.read(master.file(), PeerIdentity.Role.MASTER);
  }

  private void awaitMember(ClusterAdminClient admin, NodeConfiguration master) {
    await()
        .ignoreException(ClusterException.class)
        .until(() ->
            admin
                .call(new ClusterAdminRequest.GetStatus(false))
                .masters()
                .members()
                .getLast()
                .address()
                .equals(master.endpoint()));
    assertThat(failures).isEmpty();
  }
}
