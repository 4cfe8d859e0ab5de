package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests the tag that restricts a volume to one gateway.
class AttachedToTagTest {
  @SeededTest(seeds = 3, nightly = 100)
  void aRunningGatewayLosesTheVolumeAndCannotAttachItAgain(Random random) throws IOException {
    var it = new ClusterScenario(random);
    attachTo(it, "gateway-1");
    it.fill(2);

    attachTo(it, "none");

    assertRefused(() -> it.fill(3), Code.LEASE_LOST, "lost the lease");
    assertRefused(() -> it.cluster.attach("gateway-1", VOLUME), Code.REFUSED, "attached to none");
    attachTo(it, "gateway-2");
    it.assertFilled(it.cluster.attach("gateway-2", VOLUME), 2);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aGatewayThatReachesOnlyDatanodesIsFencedWhenTheChangeReturns(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.partition(List.of("gateway-1"), it.cluster.names(PeerIdentity.Role.MASTER));

    attachTo(it, "gateway-2");

    var write = it.startWrite(0, 2);
    it.cluster.run(seconds(10));
    it.cluster.network.heal();
    assertRefused(() -> it.cluster.await(write), Code.LEASE_LOST, "lost the lease");
    it.assertFilled(it.cluster.attach("gateway-2", VOLUME), 1);
  }

  @Test
  void snapshotsAndClonesAreNotRestricted() throws IOException {
    var it = new ClusterScenario(new Random(1));
    attachTo(it, "gateway-1");

    it.cluster.snapshot(VOLUME, "snapshot");
    it.cluster.clone(VOLUME, "clone");

    it.assertFilled(it.cluster.attach("gateway-2", "snapshot"), 1);
    it.assertFilled(it.cluster.attach("gateway-2", "clone"), 1);
    assertThat(it.volume.hasEnded()).isFalse();
  }

  private static void attachTo(ClusterScenario it, String node) throws ClusterException {
    it.cluster.submit(it.cluster.restriction(VOLUME, node));
  }
}
