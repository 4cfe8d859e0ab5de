package io.lumeo.cluster.gateway;

import static io.lumeo.testing.ScriptedNetwork.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class VolumeReaderTest {
  private final GatewayFixture gateway = new GatewayFixture();
  private final VolumeReader reader = gateway.reader();

  @Test
  void aReplyOfTheWrongLengthFailsTheRead() {
    assertThat(readAnsweredWith(512)).isCompleted();
    for (int lengthBytes : new int[] {0, 511, 513}) {
      assertThat(errorOf(readAnsweredWith(lengthBytes))).isEqualTo(Code.FAILED);
    }
  }

  private CompletableFuture<ReadResult> readAnsweredWith(int lengthBytes) {
    var read = reader.read(0, 512);
    var bytes = MemorySegment.ofArray(new byte[lengthBytes]);
    gateway.network.next().answer(new DatanodeRequest.DataReply(bytes));
    return read;
  }
}
