package io.lumeo.cluster.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.membership.GatewayRegistry;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LeaseManagerTest {
  private final MasterFixture master = new MasterFixture();
  private final LeaseManager leaseManager =
      new LeaseManager(master.term, new GatewayRegistry(master.term));
  private final VolumeLease first = master.await(acquire("g1", 1)).lease();

  @Test
  void aRenewedLeaseExcludesOtherGateways() {
    for (int i = 0; i < 5; i++) {
      master.passMillis(2000);
      assertThat(master.await(leaseManager.renew(List.of(first)))).hasSize(1);
    }
    assertThat(master.failure(acquire("g2", 1))).isEqualTo(Code.BUSY);
  }

  @Test
  void theMasterWaitsLongerThanTheHolderToAllowForClockDrift() {
    master.passMillis(3400);
    assertThat(leaseManager.require(first)).isCompleted();
  }

  @Test
  void anExpiredLeaseCanBeNeitherUsedNorRenewed() {
    master.passMillis(4500);
    assertThat(master.await(acquire("g2", 1)).lease().epoch()).isGreaterThan(first.epoch());
    assertThat(master.failure(leaseManager.require(first))).isEqualTo(Code.LEASE_LOST);
    assertThat(master.await(leaseManager.renew(List.of(first)))).isEmpty();
  }

  @Test
  void aRetryGetsTheSameLeaseUntilALaterAttachmentReplacesIt() {
    assertThat(master.await(acquire("g1", 1)).lease()).isEqualTo(first);
    master.await(acquire("g1", 2));
    assertThat(master.failure(acquire("g1", 1))).isEqualTo(Code.STALE);
  }

  private CompletableFuture<MasterRequest.VolumeAttachment> acquire(String node, long attachment) {
    var gateway = new MasterRequest.GatewayStatus(node, node, node, 1, "");
    return leaseManager.acquire(new MasterRequest.AcquireLease(gateway, "v", attachment, 0));
  }
}
