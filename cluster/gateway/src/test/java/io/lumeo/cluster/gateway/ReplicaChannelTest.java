package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import org.junit.jupiter.api.Test;

class ReplicaChannelTest {
  private final GatewayFixture gateway = new GatewayFixture();
  private final ReplicaChannel channel =
      new ReplicaChannel(gateway.context, "volume", GatewayFixture.REPLICAS.getFirst());

  @Test
  void requestsBeyondTheWindowWaitInOrder() {
    send(channel, 1);
    send(channel, 2);
    send(channel, 3);
    assertThat(gateway.network.pending()).hasSize(1);
    gateway.network.next().answer(Ack.OK);
    assertThat(gateway.network.next().request()).isEqualTo(new DatanodeRequest.Flush(1, 1, 2));
  }

  @Test
  void aFullWindowDoesNotStarveAnotherVolume() {
    send(channel, 1);
    send(new ReplicaChannel(gateway.context, "other", GatewayFixture.REPLICAS.getFirst()), 1);
    assertThat(gateway.network.pending()).hasSize(2);
  }

  @Test
  void nothingIsSentIntoTheGapAfterAFailure() {
    send(channel, 1);
    send(channel, 2);
    gateway.network.next().fail(Code.UNREACHABLE);
    assertThat(gateway.network.pending()).isEmpty();
  }

  @Test
  void aLargeWriteDoesNotOvertakeASmallOne() {
    channel.send(
        new ReplicaChannel.Call(new DatanodeRequest.Flush(1, 1, 1), 4096, 0, () -> {}, _ -> {}));
    send(channel, 2);
    assertThat(gateway.network.pending()).hasSize(1);

    gateway.network.next().answer(Ack.OK);
    assertThat(gateway.network.next().request()).isEqualTo(new DatanodeRequest.Flush(1, 1, 2));
  }

  /// Sends a request that fills the whole window.
  private static void send(ReplicaChannel to, long sequence) {
    to.send(
        new ReplicaChannel.Call(
            new DatanodeRequest.Flush(1, 1, sequence), 8 << 20, 0, () -> {}, _ -> to.dropUnsent()));
  }
}
