package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests a leader while another master runs the previous version.
class MixedMastersTest {
  @Test
  void onlyCommandsUnreadableByOlderMasterAreRejectedUntilUpgrade() throws IOException {
    var it = new ClusterScenario(new Random(1));
    var rule =
        new DirectoryStorageRule(
            "", Duration.ofHours(1), Duration.ofHours(1), new RedundancyPolicy(3, null));
    var newer = new ClusterFileRequest.ApplyChange(1, new ClusterFileChange.SetRule(rule));
    it.cluster.oldestMaster = () -> ProtocolVersion.CURRENT;

    assertRefused(
        () -> it.cluster.call(newer),
        Code.REFUSED,
        "still runs protocol " + ProtocolVersion.CURRENT);
    it.cluster.snapshot(ClusterScenario.VOLUME, "mixed");
    it.fill(2);
    it.assertFilled(it.volume, 2);

    it.cluster.oldestMaster = () -> NextProtocolVersion.NUMBER;
    it.cluster.call(newer);
    assertThat(it.cluster.state().files().rules()).contains(rule);
  }

  @Test
  void aNewClusterIsActivatedByItsFirstCommand() throws IOException {
    var cluster = clusterWithoutDatanodes();

    cluster.rollBackMasters(0);

    cluster.runUntil("a command is applied", () -> cluster.state().lastCommandIndex() > 0);

    assertThat(cluster.state().files().isProtocolActivated()).isTrue();
  }

  /// Datanodes would report the reset of the log as a rollback.
  private static SimulatedCluster clusterWithoutDatanodes() throws IOException {
    var cluster = new ClusterScenario(new Random(1)).cluster;
    cluster.names(PeerIdentity.Role.GATEWAY).forEach(cluster::kill);
    cluster.names(PeerIdentity.Role.DATANODE).forEach(cluster::kill);
    return cluster;
  }
}
