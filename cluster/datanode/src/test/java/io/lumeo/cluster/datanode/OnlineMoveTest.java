package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.EXTENT;
import static io.lumeo.cluster.datanode.DatanodeFixture.child;
import static io.lumeo.cluster.datanode.DatanodeFixture.disk;
import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SetProvisioning;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A replica takes writes while it moves between the tiers, and whatever else happens to it.
class OnlineMoveTest {
  private static final int[] FULL = IntStream.rangeClosed(1, 16).toArray();
  private static final long PID = 2;

  private final byte[] bytes = new byte[EXTENT];
  private final BitSet mapped = new BitSet();
  private long sequence;

  @SeededTest(seeds = 10)
  void writesAndTrimsReachBothCopies(Random random) throws IOException {
    var rig = new DatanodeFixture(random);
    var node = childOnSlowDisk(rig);
    int whileCopying = 0;
    for (int move = 0; move < 6; move++) {
      boolean promote = move % 2 == 0;
      node.tell(new SetProvisioning(3 + move, List.of(PID), true, promote));
      while (node.store(promote ? 1 : 0).holds(PID)) {
        node.store(0).setCapacity(promote ? 4L * EXTENT : node.store(0).usedBytes());
        var before = node.datanode().tierCounters();
        boolean copying = node.store(0).holds(PID) && node.store(1).holds(PID);
        var batch = Stream.generate(() -> nextChange(random)).limit(1 + random.nextInt(4)).toList();
        batch.stream().map(node::send).toList().forEach(rig::await);
        whileCopying += copying && node.datanode().tierCounters().equals(before) ? 1 : 0;
        if (!promote && mapped.isEmpty()) {
          node.tell(overwrite(0, new byte[BLOCK])); // an empty replica is never demoted
        }
      }
      assertThat(node.bytes(PID)).isEqualTo(bytes);
      assertThat(node.store(promote ? 0 : 1).mappedBlocks(PID)).isEqualTo(mapped);
    }
    assertThat(whileCopying).isPositive();
    assertThat(node.blocks(1)).hasSize(16).startsWith(1, 2, 3);
  }

  @SeededTest(seeds = 2)
  void flushedWritesSurviveAPowerCutAtEveryStep(Random random) throws IOException {
    for (int disk = 0; disk < 2; disk++) {
      boolean cut = true;
      for (int step = 0; cut; step++) {
        var rig = new DatanodeFixture(random);
        var node = childOnSlowDisk(rig);
        beginPromotion(rig, node);
        node.store(disk).cutPowerAfter(step);
        int written = 0;
        while (written < 8
            && node.refusal(fill(PID, 2, written + 1, 2 * written, 99, true)) == null) {
          written++;
        }
        rig.pass(Duration.ofSeconds(1));
        cut = node.store(disk).isPowerCut();
        node.crash();

        var blocks = node.blocks(PID);
        for (int block = 0; block < 16; block++) {
          if (block != 2 * written) {
            assertThat(blocks.get(block))
                .as("disk %d, step %d, block %d", disk, step, block)
                .isEqualTo(block % 2 == 0 && block < 2 * written ? 99 : block + 1);
          }
        }
        rig.pass(Duration.ofSeconds(2));
        assertThat(node.store(1).headers()).containsOnlyKeys(1L);
      }
    }
  }

  @SeededTest(seeds = 1)
  void aWorkerThatOutlivesItsStalledDiskStillHasTheDataOfItsWrite(Random random) {
    for (int round = 0; round < 24; round++) {
      var rig = new DatanodeFixture(random);
      var node = childOnSlowDisk(rig);
      beginPromotion(rig, node);
      node.hangCallAfter(round);
      for (int write = 1; write <= 12; write++) {
        var _ = node.send(fill(PID, 2, write, 0, 99, false));
        rig.pass(Duration.ofNanos(500_000));
      }
      rig.pass(Duration.ofMinutes(2));

      assertThatCode(node::resumeHungCall).as("round %d", round).doesNotThrowAnyException();
    }
  }

  @SeededTest(seeds = 10)
  void aReplicaIsDeletedAndCreatedAgainOnTheTargetOfItsMove(Random random) throws IOException {
    var rig = new DatanodeFixture(random);
    var node = childOnSlowDisk(rig);
    beginPromotion(rig, node);
    var deleted = node.send(new DatanodeRequest.DeleteReplicas(4, List.of(PID)));
    rig.await(deleted);
    node.write(
        new DatanodeRequest.PrepareEntry(
            PID, 5, 0, 0, 0, false, true, DatanodeRequest.SessionMode.FRESH),
        7);
    rig.pass(Duration.ofSeconds(2));

    assertThat(node.status().disks()).allMatch(disk -> disk.failure() == null);
    assertThat(node.store(0).headers()).containsOnlyKeys(PID);
    assertThat(node.blocks(PID)).containsExactly(7);
  }

  @SeededTest(seeds = 10)
  void aResyncIsNotLostInAMove(Random random) {
    var rig = new DatanodeFixture(random);
    rig.node("b").write(first(PID, 2), 9, 8, 7);
    var node = childOnSlowDisk(rig);
    beginPromotion(rig, node);
    node.finish(DatanodeFixture.sync(PID, 4, 1, ResyncMode.RECONCILE, "b"));
    rig.pass(Duration.ofSeconds(15));

    assertThat(node.report(PID).performance()).isTrue();
    assertThat(node.blocks(PID)).containsExactly(9, 8, 7);
  }

  @SeededTest(seeds = 10)
  void writersDoNotNoticeThatTheTargetFails(Random random) {
    var rig = new DatanodeFixture(random);
    var node = childOnSlowDisk(rig);
    beginPromotion(rig, node);
    node.store(0).fail();
    Stream.generate(() -> nextChange(random)).limit(20).forEachOrdered(node::tell);

    assertThat(node.status().disks().getFirst().failure()).isNotNull();
    assertThat(node.bytes(PID)).isEqualTo(bytes);
  }

  @SeededTest(seeds = 1)
  void anOfflineRestoreKeepsTheOriginalOfAnUnfinishedMove(Random random) throws IOException {
    var rig = new DatanodeFixture(random);
    var node = childOnSlowDisk(rig);
    beginPromotion(rig, node);
    node.kill();
    var restorer = new OfflineReplicaRestorer(List.of(node.store(1), node.store(0)));

    var older = new OfflineReplicaRestorer.ReplicaSpec(PID, 1, 0, 0, null);
    assertThat(restorer.restore(older, (_, _) -> {})).isFalse();
    assertThat(node.store(0).headers()).isEmpty();
  }

  private DatanodeFixture.Node childOnSlowDisk(DatanodeFixture rig) {
    var node = rig.node("a", disk("fast", true, 4), disk("slow", false, 8));
    node.store(0).fill();
    node.write(first(1, 1), FULL);
    node.write(child(PID, 2, 1));
    node.store(0).resetCapacity();
    Arrays.stream(FULL).forEach(it -> Arrays.fill(bytes, (it - 1) * BLOCK, it * BLOCK, (byte) it));
    mapped.set(0, FULL.length);
    return node;
  }

  private static void beginPromotion(DatanodeFixture rig, DatanodeFixture.Node node) {
    node.tell(new SetProvisioning(3, List.of(PID), true, true));
    while (!node.store(0).holds(PID)) {
      rig.pass(Duration.ofNanos(200_000));
    }
  }

  private Mutation nextChange(Random random) {
    int length = 1 + random.nextInt(random.nextBoolean() ? BLOCK / 4 : 3 * BLOCK);
    int offset = random.nextInt(EXTENT - length + 1);
    if (random.nextInt(4) > 0) {
      var data = new byte[length];
      random.nextBytes(data);
      return overwrite(offset, data);
    }
    Arrays.fill(bytes, offset, offset + length, (byte) 0);
    int first = Math.ceilDiv(offset, BLOCK);
    mapped.clear(first, Math.max(first, (offset + length) / BLOCK));
    return new DatanodeRequest.WriteZeroes(PID, 2, ++sequence, offset, length, true);
  }

  private Mutation overwrite(int offset, byte[] data) {
    System.arraycopy(data, 0, bytes, offset, data.length);
    mapped.set(offset / BLOCK, Math.ceilDiv(offset + data.length, BLOCK));
    return new DatanodeRequest.Write(
        PID, 2, ++sequence, offset, MemorySegment.ofArray(data), false);
  }
}
