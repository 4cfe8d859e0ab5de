package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.testing.ScriptedNetwork;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The write path of one extent, with its [WriteSession]. Each test starts with one write sent to
/// both replicas.
class ExtentWriterTest {
  private final GatewayFixture gateway = new GatewayFixture();
  private final ScriptedNetwork network = gateway.network;
  private final Change write =
      new Change(
          new Piece(0, 0, 1, 0), new Change.Bytes(MemorySegment.ofArray(new byte[1]), false));
  private ExtentWriter writer;

  @BeforeEach
  void open() {
    var grant = new MasterRequest.Attachment(new Lease("v", 1), "v", 4096, false, false);
    var lease =
        new HeldLease(
            gateway.context,
            grant,
            _ -> {
              throw new AssertionError("the lease does not expire");
            });
    var table = new VolumeTable(gateway.context, lease);
    var loaded = table.load(4096);
    network.next().answer(new MasterRequest.Table(List.of(slot(0, 2))));
    assertThat(loaded).isCompleted();
    writer = new ExtentWriter(gateway.context, lease, table, 0);
    writer.submit(write);
    network.next().answer(slot(1, 2));
  }

  @Test
  void writesAndFlushesWaitForEveryReplica() {
    acknowledge(1);
    assertThat(write.answered).isNotDone();
    acknowledge(1);
    assertThat(write.answered).isCompleted();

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
    assertThat(write.answered).isNotDone();
    open.answer(slot(2, 1));
    acknowledge(1);
    assertThat(write.answered).isCompleted();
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
    replay.answer(Done.DONE);
    acknowledge(1);
    assertThat(writer.readable()).isCompleted();
    assertThat(flush).isNotDone();
    acknowledge(2);
    assertThat(flush).isCompleted();
  }

  private void acknowledge(int requests) {
    for (int i = 0; i < requests; i++) {
      network.next().answer(Done.DONE);
    }
  }

  private static Slot slot(long generation, int replicas) {
    return new Slot(0, 1, generation, false, GatewayFixture.REPLICAS.subList(0, replicas));
  }
}
