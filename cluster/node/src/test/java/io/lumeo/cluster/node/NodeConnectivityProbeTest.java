package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.NodeConnectivityProbe;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Each reason for failing heartbeats, on real sockets.
class NodeConnectivityProbeTest {
  @TempDir Path directory;

  @Test
  void distinguishesAddressPortClockAndCertificateProblems() throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 1, 0, LocalCluster.randomLoopback());
    var ours = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("ours")), shape);
    var other = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("other")), shape);
    var node = ours.node("datanode-1");
    var uuid = NodeCredentials.load(node.certificates()).clusterUuid();
    var probe = new NodeConnectivityProbe(uuid, InstantSource.system(), TestTimeouts.HANG);
    var nextWeek = InstantSource.offset(InstantSource.system(), Duration.ofDays(7));

    assertThat(examine(probe, node.id(), "")).contains("check the address");
    assertThat(examine(probe, node.id(), node.endpoint())).contains("check the port");
    try (var _ = ClusterNode.start(node, _ -> {})) {
      assertThat(examine(probe, "datanode-2", node.endpoint()))
          .contains("datanode-1, responds at its address; check the address");
      assertThat(
              examine(
                  new NodeConnectivityProbe(uuid, nextWeek, TestTimeouts.HANG),
                  node.id(),
                  node.endpoint()))
          .contains("check the clock");
      assertThat(
              examine(
                  new NodeConnectivityProbe("x", InstantSource.system(), TestTimeouts.HANG),
                  node.id(),
                  node.endpoint()))
          .contains("another cluster; check the certificate");

      // Only the node itself can report failures on its path to the masters.
      awaitReason(probe, node, "it is running and reports: .*check the port.*");
      try (var _ = ClusterNode.start(other.node("master-1"), _ -> {})) {
        awaitReason(probe, node, "it is running and reports: .*check the certificate.*");
      }
    }
  }

  /// The kernel drops the packets for a port whose queue is full, as a firewall does.
  @Test
  void packetsThatAreDroppedPointToAFirewall() throws IOException {
    var probe = new NodeConnectivityProbe("x", InstantSource.system(), Duration.ofMillis(100));
    var queued = new ArrayList<SocketChannel>();
    try (var port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      for (int i = 0; i < 4; i++) {
        queued.add(SocketChannel.open());
        queued.getLast().configureBlocking(false);
        queued.getLast().connect(port.getLocalSocketAddress());
      }

      assertThat(examine(probe, "n", "127.0.0.1:" + port.getLocalPort()))
          .contains("check the firewall");
    } finally {
      for (var channel : queued) {
        channel.close();
      }
    }
  }

  private static void awaitReason(
      NodeConnectivityProbe probe, NodeConfiguration node, String pattern) {
    await()
        .atMost(TestTimeouts.HANG)
        .untilAsserted(
            () -> assertThat(examine(probe, node.id(), node.endpoint())).matches(pattern));
  }

  private static String examine(NodeConnectivityProbe probe, String node, String address) {
    return probe.diagnose(node, address).orElseThrow();
  }
}
