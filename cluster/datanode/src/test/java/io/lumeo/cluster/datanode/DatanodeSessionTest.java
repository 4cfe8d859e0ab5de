package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.EXTENT;
import static io.lumeo.cluster.datanode.DatanodeFixture.child;
import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static io.lumeo.cluster.datanode.DatanodeFixture.next;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.DiffExtents;
import io.lumeo.cluster.protocol.DatanodeRequest.FetchBlock;
import io.lumeo.cluster.protocol.DatanodeRequest.Flush;
import io.lumeo.cluster.protocol.DatanodeRequest.GetAllocation;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareResult;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionPosition;
import io.lumeo.cluster.protocol.DatanodeRequest.Write;
import io.lumeo.cluster.protocol.DatanodeRequest.WriteZeroes;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.testing.SeededTest;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests the datanode's guarantees to gateways.
class DatanodeSessionTest {
  private final DatanodeFixture rig = new DatanodeFixture();
  private final DatanodeFixture.Node node = rig.node("a");

  @SeededTest
  void changesThatAreLostLateAndRepeatedAreAppliedInOrderAndOnce(Random random) {
    var rig = new DatanodeFixture(random);
    var node = rig.node("a");
    node.write(first(1, 1));
    var model = new byte[EXTENT];
    var changes = new ArrayList<Mutation>();
    for (int sequence = 1; sequence <= 60; sequence++) {
      int offset = random.nextInt(EXTENT);
      var data = new byte[random.nextInt(Math.min(3 * BLOCK, EXTENT - offset) + 1)];
      if (random.nextInt(4) == 0) {
        changes.add(new WriteZeroes(1, 1, sequence, offset, data.length, random.nextBoolean()));
      } else {
        random.nextBytes(data);
        changes.add(
            new Write(1, 1, sequence, offset, MemorySegment.ofArray(data), random.nextBoolean()));
      }
      System.arraycopy(data, 0, model, offset, data.length);
    }
    rig.network.setFaultRate(0.1);
    while (!changes.isEmpty()) {
      Collections.shuffle(changes, random);
      var sent =
          changes.stream()
              .map(change -> node.send(change).thenRun(() -> changes.remove(change)))
              .toList();
      sent.forEach(rig::outcome);
    }
    rig.network.setFaultRate(0);
    rig.pass(Duration.ofSeconds(20));
    node.tell(new Flush(1, 1, 60));
    node.crash();
    assertThat(node.bytes(1)).isEqualTo(model);
  }

  @SeededTest
  void flushedWritesSurviveAPowerCutAtAnyMoment(Random random) {
    var rig = new DatanodeFixture(random);
    var node = rig.node("a");
    var durable = new int[3];
    for (int pid = 1; pid <= 2; pid++) {
      node.write(first(pid, 1));
    }
    int last = 1 + random.nextInt(16);
    for (int sequence = 1; sequence <= last; sequence++) {
      for (int pid = 1; pid <= 2; pid++) {
        boolean atOnce = random.nextBoolean();
        var written = node.send(fill(pid, 1, sequence, sequence - 1, 7, atOnce));
        int extent = pid;
        int count = sequence;
        var _ =
            (atOnce ? written : node.send(new Flush(pid, 1, sequence)))
                .thenRun(() -> durable[extent] = Math.max(durable[extent], count));
      }
      rig.pass(Duration.ofNanos(random.nextInt(1_000_000)));
    }
    node.crash();
    for (int pid = 1; pid <= 2; pid++) {
      var blocks = node.blocks(pid);
      assertThat(blocks.subList(0, durable[pid])).allMatch(value -> value == 7);
    }
  }

  @Test
  void aPersistentGapIsReportedAndCanBeClosed() {
    node.write(first(1, 1));
    assertThat(node.refusal(fill(1, 1, 2, 0, 2, false))).isEqualTo(Code.OUT_OF_ORDER);
    assertThat(node.refusal(new Flush(1, 1, 1))).isEqualTo(Code.OUT_OF_ORDER);
    assertThat(node.refusal(new Read(1, 1, 1, 0, 1))).isEqualTo(Code.OUT_OF_ORDER);
    assertThat(node.refusal(fill(1, 1, 1000, 0, 2, false))).isEqualTo(Code.OUT_OF_ORDER);
    node.tell(fill(1, 1, 1, 0, 1, false));
    node.tell(fill(1, 1, 2, 0, 2, false));
    assertThat(node.blocks(1)).containsExactly(2);
  }

  @Test
  void aReadWaitsForTheChangeThatItNames() {
    node.write(first(1, 1));
    var read = node.send(new Read(1, 1, 1, 0, 1));
    rig.pass(Duration.ofMillis(100));
    node.tell(fill(1, 1, 1, 0, 5, false));
    assertThat(rig.await(read).bytes().segment().get(ValueLayout.JAVA_BYTE, 0)).isEqualTo((byte) 5);
  }

  @Test
  void flushesOfManyExtentsAreShared() {
    var pids = LongStream.rangeClosed(1, 50).boxed().toList();
    node.tell(new PrepareReplicas(pids.stream().map(pid -> first(pid, 1)).toList()));
    assertThat(node.store().flushCount()).isLessThan(25);
    pids.forEach(pid -> node.tell(fill(pid, 1, 1, 0, 1, false)));
    long before = node.store().flushCount();
    pids.stream().map(pid -> node.send(new Flush(pid, 1, 1))).toList().forEach(rig::await);
    assertThat(node.store().flushCount()).isEqualTo(before + 1);
  }

  @Test
  void aRestartedDatanodeConfirmsNothingOfItsOldSession() {
    node.write(first(1, 1));
    node.tell(fill(1, 1, 1, 0, 1, false));
    node.crash();
    assertThat(node.prepare(first(1, 1))).isEqualTo(new PrepareResult(1, null, null));
    assertThat(node.refusal(new Flush(1, 1, 1))).isEqualTo(Code.NO_SESSION);
    assertThat(node.refusal(fill(1, 1, 1, 0, 1, false))).isEqualTo(Code.NO_SESSION);
    assertThat(node.refusal(new Read(1, 1, 0, 0, 0))).isEqualTo(Code.NO_SESSION);
  }

  @Test
  void aFullDiskRefusesTheRestOfTheSessionAndIsSurvived() {
    node.write(first(1, 1), 1);
    node.store().fill();
    assertThat(node.refusal(fill(1, 1, 2, 1, 2, false))).isEqualTo(Code.NO_SPACE);
    node.store().setCapacity(EXTENT);
    assertThat(node.refusal(fill(1, 1, 2, 1, 2, false))).isEqualTo(Code.NO_SPACE);
    assertThat(node.refusal(fill(1, 1, 3, 0, 3, false))).isEqualTo(Code.NO_SPACE);
    node.tell(new Flush(1, 1, 1));
    assertThat(node.prepare(next(1, 2, SessionMode.REPLAY)).position())
        .isEqualTo(new SessionPosition(1, 1));
    node.tell(fill(1, 2, 1, 1, 2, false));
    assertThat(node.blocks(1)).containsExactly(1, 2);
  }

  @Test
  void missingOrStaleReplicasAreNotReadAsZeroes() {
    node.write(first(1, 1), 1);
    assertThat(node.refusal(new Read(2, 1, DatanodeRequest.CLOSED, 0, 1)))
        .isEqualTo(Code.NOT_FOUND);
    assertThat(node.refusal(new Read(1, 2, DatanodeRequest.CLOSED, 0, 1)))
        .isEqualTo(Code.NOT_FOUND);
    assertThat(node.refusal(fill(2, 1, 1, 0, 1, false))).isEqualTo(Code.NOT_FOUND);
  }

  @Test
  void aWrongRequestHarmsNothing() {
    node.write(first(1, 1));
    assertThat(node.refusal(fill(1, 1, 1, 16, 1, false))).isEqualTo(Code.INVALID);
    assertThat(node.refusal(new Read(1, 1, 0, -1, 1))).isEqualTo(Code.INVALID);
    assertThat(node.refusal(new FetchBlock(1, 1, 16, null))).isEqualTo(Code.INVALID);
    assertThat(node.refusal(new MasterRequest.Heartbeat(node.status()))).isEqualTo(Code.INVALID);
    assertThat(node.prepare(child(1, 1, 1)).failure()).isNull();
    assertThat(node.prepare(child(2, 1, 2)).failure()).isEqualTo(Code.INVALID);
    node.tell(fill(1, 1, 1, 0, 1, false));
  }

  @Test
  void allocationAndDifferenceNameBlocks() {
    node.write(first(1, 1), 1, 0, 3, 4);
    node.write(child(2, 2, 1), 0, 2, 9);
    node.tell(new WriteZeroes(2, 2, 3, 0, BLOCK, true));
    assertThat(node.call(new GetAllocation(2, 2, 3)).toBitSet()).hasToString("{1, 2, 3}");
    assertThat(node.call(new DiffExtents(2, 2, 1, 1)).toBitSet()).hasToString("{0, 1, 2}");
    assertThat(node.blocks(1)).containsExactly(1, 0, 3, 4);
  }

  @SeededTest(seeds = 5)
  void aCleanStopLosesNothing(Random random) {
    var rig = new DatanodeFixture(random);
    var node = rig.node("a");
    node.write(first(1, 1));
    node.tell(fill(1, 1, 1, 0, 1, false));
    rig.await(node.datanode().stop());
    assertThat(node.refusal(fill(1, 1, 2, 0, 2, false))).isEqualTo(Code.UNREACHABLE);
    node.crash();
    assertThat(node.blocks(1)).containsExactly(1);
  }

  @Test
  void bytesAndRequestsAreCounted() {
    node.write(first(1, 1), 1, 2);
    node.tell(new Read(1, 1, 2, 0, 100));
    var counters = node.datanode().counters();
    assertThat(
            List.of(
                counters.replicas(),
                counters.writtenBytes(),
                counters.readBytes(),
                counters.requests()))
        .containsExactly(1L, 2L * BLOCK, 100L, 3L);
    assertThat(counters.requestNanos()).isPositive();
  }
}
