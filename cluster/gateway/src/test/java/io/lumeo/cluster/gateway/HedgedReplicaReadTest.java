package io.lumeo.cluster.gateway;

import static io.lumeo.testing.ScriptedNetwork.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HedgedReplicaReadTest {
  private final GatewayFixture gateway = new GatewayFixture();
  private final CompletableFuture<Ack> result =
      HedgedReplicaRead.run(
          gateway.context,
          new DatanodeRequest.Ping(null),
          GatewayFixture.REPLICAS,
          Duration.ofMillis(100),
          () -> {});

  @Test
  void aSlowReplicaIsOvertakenAndAvoidedForAWhile() {
    assertThat(gateway.network.next().address()).isEqualTo("a");
    assertThat(gateway.network.pending()).isEmpty();
    gateway.clock.advance(Duration.ofMillis(150));
    gateway.network.next().answer(Ack.OK);
    assertThat(result).isCompleted();
    assertThat(preferred()).isEqualTo("b");
    gateway.clock.advance(Duration.ofMillis(6000));
    assertThat(preferred()).isEqualTo("a");
  }

  @Test
  void dataIsDamagedIfEveryReplicaReportsDamage() {
    gateway.network.next().fail(Code.DAMAGED);
    gateway.network.next().fail(Code.DAMAGED);
    assertThat(errorOf(result)).isEqualTo(Code.DAMAGED);
  }

  @Test
  void anUnreachableReplicaMayStillBeIntact() {
    gateway.network.next().fail(Code.UNREACHABLE);
    gateway.network.next().fail(Code.DAMAGED);
    assertThat(errorOf(result)).isEqualTo(Code.UNREACHABLE);
  }

  private String preferred() {
    var slot = new ExtentMapEntry(0, 1, 1, false, GatewayFixture.REPLICAS);
    return gateway.context.datanodes().readOrder("", slot).getFirst().node();
  }
}
