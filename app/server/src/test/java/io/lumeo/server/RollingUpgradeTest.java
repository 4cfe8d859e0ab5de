package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.driver.RollingUpgrade.UpgradeStep;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// `lumeo cluster upgrade` on a cluster in this process, whose nodes all run this version.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
class RollingUpgradeTest {
  private final List<String> restarted = new ArrayList<>();
  private ClusterFixture cluster;

  @BeforeAll
  void start(@TempDir(factory = TmpfsTempDirFactory.class) Path own) throws Exception {
    cluster = ClusterFixture.start(own, 3, 3);
    cluster.lumeo("volume create db 64M");
    cluster.write("db", 0, 7);
  }

  @BeforeEach
  void isWell() {
    restarted.clear();
    cluster.awaitHealthy();
  }

  @AfterAll
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  void statusShowsVersionsAndUpToDateNodesAreSkipped() {
    await()
        .untilAsserted(() ->
            assertThat(cluster.administration().status().nodes())
                .extracting(NodeView::version)
                .containsOnly(SoftwareVersion.CURRENT.toString()));
    assertThat(cluster.run("cluster status").output())
        .contains("version:  " + SoftwareVersion.CURRENT);
    assertThat(cluster.lumeo("cluster upgrade"))
        .contains("every node runs " + SoftwareVersion.CURRENT);

    var dry = cluster.run("cluster upgrade --all --dry-run");
    assertThat(dry.exitCode()).isEqualTo(ExitCode.WOULD_CHANGE.code());
    assertThat(dry.output()).containsPattern("ssh [\\d.]+ sudo systemctl restart lumeofs-datanode");
  }

  @Test
  void datanodesGoFirstInMaintenanceAndTheLeaderLast() throws Exception {
    var leaders = new ArrayList<Boolean>();
    var upgrade =
        upgrade(
            step -> {
              var node = cluster.administration().node(step.node());
              assertThat(node.mode())
                  .isEqualTo(
                      step.role() == PeerIdentity.Role.DATANODE ? NodeMode.MAINTENANCE : null);
              leaders.add(node.leader());
              restart(step);
            },
            TestTimeouts.HANG,
            () -> false);

    upgrade.run(upgrade.plan(true));

    assertThat(restarted)
        .startsWith("datanode-1", "datanode-2", "datanode-3")
        .endsWith("gateway-1")
        .contains("master-1", "master-2", "master-3")
        .hasSize(7);
    assertThat(leaders.subList(0, 5)).containsOnly(false);
    assertThat(cluster.read("db", 0)).isEqualTo(7);
  }

  @Test
  void nodeThatFailsToRejoinAbortsUpgradeAndBlocksTheNext() throws Exception {
    var upgrade = upgrade(this::stopOnly, Duration.ofSeconds(2), () -> false);
    var plan = upgrade.plan(true);

    assertThatThrownBy(() -> upgrade.run(plan))
        .isInstanceOf(StorageException.PartiallyApplied.class)
        .hasMessageContainingAll("could not contact datanode-1", "left: datanode-1, datanode-2");
    assertThat(restarted).containsExactly("datanode-1");
    assertThat(cluster.administration().node("datanode-1").mode()).isEqualTo(NodeMode.IN_SERVICE);
    await().until(() -> cluster.administration().node("datanode-1").state() == NodeView.State.DOWN);
    assertThat(cluster.refused(ExitCode.REFUSED, "cluster upgrade --all --dry-run"))
        .contains("datanode-1 is down");
    cluster.nodes().start("datanode-1");
  }

  @Test
  void aRestartThatFailsEndsIt() {
    var failed =
        LumeoInProcess.run(
            "cluster upgrade --all --dir DIR -- ls /none/{role}/{node}",
            cluster.nodes().directory());

    assertThat(failed.exitCode()).isEqualTo(ExitCode.PARTIAL.code());
    assertThat(failed.output()).contains("ls /none/datanode/datanode-1 failed");
  }

  @Test
  void aRestartThatDoesNothingEndsIt() throws Exception {
    var upgrade = upgrade(_ -> {}, Duration.ofSeconds(1), () -> false);
    var plan = upgrade.plan(true);

    assertThatThrownBy(() -> upgrade.run(plan))
        .hasMessageContaining("datanode-1 has not restarted yet");
  }

  @Test
  void itCanBeStopped() throws Exception {
    var upgrade = upgrade(this::restart, TestTimeouts.HANG, () -> !restarted.isEmpty());
    var plan = upgrade.plan(true);

    assertThatThrownBy(() -> upgrade.run(plan))
        .hasCauseInstanceOf(StorageException.Cancelled.class);
    assertThat(restarted).containsExactly("datanode-1");
    assertThat(cluster.administration().node("datanode-1").mode()).isEqualTo(NodeMode.IN_SERVICE);
  }

  @Test
  void aVolumeWithOneReplicaKeepsItFromBeginning() throws Exception {
    cluster.lumeo("volume create alone 64M -O replicas=1");
    cluster.write("alone", 0, 1);

    assertThat(cluster.refused(ExitCode.REFUSED, "cluster upgrade --all --dry-run"))
        .contains("too few current replicas");
    cluster.lumeo("volume delete alone --now --yes");
    await()
        .until(() ->
            cluster.run("cluster upgrade --all --dry-run").exitCode()
                == ExitCode.WOULD_CHANGE.code());
  }

  private RollingUpgrade upgrade(
      RollingUpgrade.NodeRestarter restart, Duration timeout, BooleanSupplier stopAsked)
      throws StorageException {
    return cluster
        .administration()
        .upgrade(new RollingUpgrade.Settings(restart, timeout, _ -> {}, stopAsked));
  }

  private void restart(UpgradeStep step) {
    stopOnly(step);
    try {
      cluster.nodes().start(step.node());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private void stopOnly(UpgradeStep step) {
    restarted.add(step.node());
    try {
      cluster.nodes().stop(step.node());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
