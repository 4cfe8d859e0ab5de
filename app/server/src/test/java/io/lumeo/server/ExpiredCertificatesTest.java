package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The commands that recover a cluster whose certificates have expired.
@Slow
class ExpiredCertificatesTest {
  @TempDir Path directory;

  @Test
  void oneApprovalRecoversAllNodes() throws Exception {
    var nodes = InProcessCluster.start(directory.resolve("cluster"), 1, 3, 1);
    try (var cluster = ClusterFixture.of(nodes, directory)) {
      var layout = nodes.layout();
      for (var node : layout.nodes().reversed()) {
        nodes.stop(node.id());
      }
      var later = InstantSource.offset(InstantSource.system(), Duration.ofDays(400));
      nodes.setWallClock(later);
      for (var node : layout.nodes()) {
        nodes.start(node);
      }
      var master = layout.node("master-1").certificates();
      CertificateAuthority.load(master)
          .enrollAdministrator(NodeCredentials.load(master, later), nodes.credentials());

      await()
          .ignoreExceptions()
          .until(() -> cluster.administration().pendingRenewals().size() == 4);
      assertThat(cluster.run("cluster status").output())
          .contains("lumeo cluster approve", "lumeo cluster accept-clock");
      assertThat(cluster.run("doctor").output()).contains("lumeo cluster approve");
      cluster.refused(ExitCode.NOT_FOUND, "cluster approve 1234 --yes");
      assertThat(cluster.refused(ExitCode.USAGE, "cluster approve")).contains("gateway-1 at 127.");
      cluster.lumeo("cluster approve --yes");
      nodes.awaitReady();

      cluster.lumeo("cluster accept-clock --yes");
      cluster.awaitHealthy();
    }
  }
}
