package io.lumeo.cluster.gateway;

import static io.lumeo.testing.ScriptedNetwork.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class GatewayLeaseTest {
  private static final MasterRequest.GatewayStatus STATUS =
      new MasterRequest.GatewayStatus("g", "g", "host", 1, "");

  private final GatewayFixture gateway = new GatewayFixture();
  private final GatewayLease lease =
      new GatewayLease(
          gateway.context,
          grant(1),
          first -> new MasterRequest.AcquireLease(STATUS, "v", 1, first.epoch()));

  @Test
  void aRenewalCountsFromWhenItWasSent() {
    long sent = gateway.loop.nanos();
    gateway.clock.advance(Duration.ofMillis(2000));
    lease.onRenewed(sent, grant(1));
    assertThat(lease.isValid()).isTrue();
    gateway.clock.advance(Duration.ofMillis(1500));
    assertThat(lease.isValid()).isFalse();
  }

  @Test
  void readsWaitForARenewalOfTheSameEpoch() {
    var read = lease.confirm();
    lease.onRenewed(0, grant(2));
    assertThat(read).isNotDone();
    lease.onRenewed(0, grant(1));
    assertThat(read).isCompleted();
  }

  @Test
  void anExpiredLeaseIsResumedUnderANewEpoch() {
    lease.onExpired(lease.id());
    gateway.network.next().fail(Code.BUSY);
    gateway.clock.advance(Duration.ofMillis(100));
    gateway.network.next().answer(grant(7));
    assertThat(lease.id().epoch()).isEqualTo(7);
    assertThat(lease.hasEnded()).isFalse();
  }

  @Test
  void aLostLeaseFailsWaitingReadsAndIgnoresLateRenewals() {
    var read = lease.confirm();
    lease.onExpired(lease.id());
    gateway.network.next().fail(Code.LEASE_LOST);
    lease.onRenewed(0, grant(1));
    assertThat(errorOf(read)).isEqualTo(Code.LEASE_LOST);
    assertThat(lease.isValid()).isFalse();
  }

  private static MasterRequest.VolumeAttachment grant(long epoch) {
    return new MasterRequest.VolumeAttachment(
        new VolumeLease("v", epoch), "v", 4096, false, false, 0L, null, null, List.of(), null);
  }
}
