package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.testing.ScriptedNetwork;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The write path of one extent, with its [GatewayWriteSession]. Each test starts with one write
/// sent to both replicas.
class ExtentWriterTest {
  private final GatewayFixture gateway = new GatewayFixture();
  private final ScriptedNetwork network = gateway.network;
  private final PendingWrite write =
      new PendingWrite(
          new ExtentRange(0, 0, 1, 0),
          new PendingWrite.Bytes(Payload.of(MemorySegment.ofArray(new byte[1])), false),
          0);
  private ExtentWriter writer;

  @BeforeEach
  void open() {
    writer = gateway.writer();
    writer.submit(write);
    network.next().answer(slot(1, 2));
  }

  @Test
  void writesAndFlushesWaitForEveryReplica() {
    acknowledge(1);
    assertThat(write.acknowledged).isNotDone();
    acknowledge(1);
    assertThat(write.acknowledged).isCompleted();

    var flush = writer.flush();
    acknowledge(1);
    assertThat(flush).isNotDone();
    acknowledge(1);
    assertThat(flush).isCompleted();
  }

  @Test
  void aLostWriteIsRetriedWithTheSameSequenceNumber() {
    acknowledge(1);
    var lost = network.next();
    lost.fail(Code.UNREACHABLE);
    assertThat(network.pending()).containsExactly("b");
    assertThat(network.next().request()).isEqualTo(lost.request());
  }

  @Test
  void aFailedReplicaIsRemovedByTheMasterBeforeTheWriteIsAcknowledged() {
    acknowledge(1);
    network.next().fail(Code.FAILED);
    var open = network.next();
    assertThat(open.request()).hasFieldOrPropertyWithValue("failed", List.of("b"));
    assertThat(write.acknowledged).isNotDone();
    open.answer(slot(2, 1));
    acknowledge(1);
    assertThat(write.acknowledged).isCompleted();
  }

  @Test
  void unflushedWritesAreReplayedAfterADatanodeRestart() {
    acknowledge(2);
    var flush = writer.flush();
    acknowledge(1);
    network.next().fail(Code.NO_SESSION);
    network.next().answer(slot(2, 2));
    assertThat(writer.readable()).isNotDone();

    var replay = network.next();
    assertThat(replay.request()).isEqualTo(write.toRequest(slot(2, 2), 1, false));
    replay.answer(Ack.OK);
    acknowledge(1);
    assertThat(writer.readable()).isCompleted();
    assertThat(flush).isNotDone();
    acknowledge(2);
    assertThat(flush).isCompleted();
  }

  private void acknowledge(int requests) {
    for (int i = 0; i < requests; i++) {
      network.next().answer(Ack.OK);
    }
  }

  private static ExtentMapEntry slot(long generation, int replicas) {
    return new ExtentMapEntry(
        0, 1, generation, false, GatewayFixture.REPLICAS.subList(0, replicas));
  }
}
