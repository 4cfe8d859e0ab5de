package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.child;
import static io.lumeo.cluster.datanode.DatanodeFixture.disk;
import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static io.lumeo.cluster.datanode.DatanodeFixture.sync;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.DiffExtents;
import io.lumeo.cluster.protocol.DatanodeRequest.Flush;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SetProvisioning;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Several disks, and disks that fill up or fail.
class DatanodeDiskTest {
  private final DatanodeFixture rig = new DatanodeFixture();

  @Test
  void newReplicasAreSpreadAndChildrenStayWithTheirParents() throws IOException {
    var node = twoDisks(rig);
    node.tell(
        new PrepareReplicas(LongStream.rangeClosed(1, 4).mapToObj(pid -> first(pid, 1)).toList()));
    node.write(child(5, 2, 2));
    node.write(child(6, 2, 2));
    assertThat(node.store(0).headers()).containsOnlyKeys(1L, 3L);
    assertThat(node.store(1).headers()).containsOnlyKeys(2L, 4L, 5L, 6L);
  }

  @Test
  void onlyTheFailingDiskGoesOffline() {
    var node = twoDisks(rig);
    node.write(first(1, 1), 1);
    node.write(first(2, 1), 2);
    node.store(0).fail();
    assertThat(node.refusal(fill(1, 1, 2, 0, 1, false))).isEqualTo(Code.FAILED);
    assertThat(node.prepare(first(1, 1)).failure()).as("a late repeat").isEqualTo(Code.STALE);
    for (long pid = 3; pid <= 4; pid++) {
      assertThat(node.report(1).state()).isEqualTo(ReplicaState.ABSENT);
      assertThat(node.status().disks())
          .map(disk -> disk.failure() != null)
          .containsExactly(true, false);
      assertThat(node.blocks(2)).containsExactly(2);
      node.write(first(pid, 2), 3);
      node.crash();
    }
    node.store(1).fail();
    assertThat(node.prepare(first(5, 3)).failure()).isEqualTo(Code.FAILED);
    assertThat(node.prepare(first(6, 3)).failure()).isEqualTo(Code.FAILED);
  }

  @Test
  void aHungDiskGoesOfflineAndBlocksNothing() {
    var node = twoDisks(rig);
    node.write(first(1, 1), 1);
    rig.pass(Duration.ofSeconds(1));
    node.hangNextCall();
    assertThat(node.refusal(fill(1, 1, 2, 0, 2, false))).isEqualTo(Code.UNREACHABLE);
    assertThat(node.report(1).state()).isEqualTo(ReplicaState.COMPLETE);
    rig.pass(Duration.ofMinutes(2));
    assertThat(node.report(1).state()).isEqualTo(ReplicaState.ABSENT);
    node.write(first(1, 2), 3);
    rig.await(node.datanode().stop());
  }

  @SeededTest
  void noFlushSucceedsAfterOneHasFailed(Random random) {
    var rig = new DatanodeFixture(random);
    var node = rig.node("a");
    node.write(first(1, 1));
    node.write(first(2, 1));
    node.tell(fill(1, 1, 1, 0, 1, false));
    node.store().failNextFlush();
    var flushes = List.of(node.send(fill(2, 1, 1, 0, 1, true)), node.send(new Flush(1, 1, 1)));
    assertThat(flushes).allMatch(flush -> rig.outcome(flush) != null);
    assertThat(node.refusal(new Flush(1, 1, 1))).isNotNull();
  }

  @Test
  void returningDiskDoesNotReplaceNewerReplica() throws IOException {
    var node = twoDisks(rig);
    node.write(first(1, 1), 1);
    rig.node("b").write(first(1, 2), 2);
    node.store(0).cutPowerAfter(0);
    assertThat(node.refusal(fill(1, 1, 2, 0, 1, false))).isEqualTo(Code.FAILED);
    node.finish(sync(1, 3, 1, ResyncMode.FINAL, "b"));
    node.crash();
    assertThat(node.blocks(1)).containsExactly(2);
    assertThat(node.store(0).headers()).isEmpty();
  }

  @Test
  void aDiskOfAnUnknownFormatIsLeftAsItIs() throws IOException {
    var foreign = disk("foreign", false, 1);
    foreign.store().create(1, 0, new byte[] {9});
    assertThat(rig.node("a", foreign).status().disks().getFirst().failure())
        .contains("unknown format");
    assertThat(foreign.store().headers()).containsOnlyKeys(1L);
  }

  @ParameterizedTest
  @EnumSource(ResyncMode.class)
  void aDamagedReplicaOnAFullDiskIsRepairedOnAnother(ResyncMode mode) throws IOException {
    var node = damagedChildOnFullDisk(rig);

    node.finish(sync(2, 3, 1, mode, "b"));
    if (mode == ResyncMode.PRECOPY) {
      node.finish(sync(2, 3, 2, ResyncMode.FINAL, "b"));
    }

    node.crash();
    assertThat(node.store(1).headers()).containsOnlyKeys(2L);
    assertThat(node.report(2).state()).isEqualTo(ReplicaState.COMPLETE);
    assertThat(node.blocks(2)).containsExactly(1, 2, 3);
  }

  @Test
  void aReplicaStaysOnItsFullDiskIfNoSourceCanReadOneOfItsDamagedBlocks() throws IOException {
    var node = damagedChildOnFullDisk(rig);
    var source = rig.node("c");
    source.write(first(2, 2), 1, 2, 3);
    assertThat(source.store().flip(2, 2)).isTrue();

    assertThat(node.refusal(sync(2, 3, 1, ResyncMode.RECONCILE, node.name, "c")))
        .isEqualTo(Code.NO_SPACE);

    assertThat(node.store(1).headers()).isEmpty();
    assertThat(node.refusal(new Read(2, 2, DatanodeRequest.CLOSED, 2 * BLOCK, BLOCK)))
        .isEqualTo(Code.DAMAGED);
    node.finish(sync(2, 3, 2, ResyncMode.RECONCILE, node.name, "c", "b"));
    assertThat(node.blocks(2)).containsExactly(1, 2, 3);
  }

  /// Extent 2 shares two damaged blocks with its parent, so repairing them needs new space. The
  /// datanode `b` has an intact replica.
  private static DatanodeFixture.Node damagedChildOnFullDisk(DatanodeFixture rig) {
    rig.node("b").write(first(2, 2), 1, 2, 3);
    var node = twoDisks(rig);
    node.write(first(1, 1), 1, 2, 3);
    node.write(child(2, 2, 1));
    assertThat(node.store(0).flip(2, 0)).isTrue();
    assertThat(node.store(0).flip(2, 2)).isTrue();
    node.store(0).fill();
    return node;
  }

  @Test
  void aChildIsCopiedToAnotherDiskIfItsParentsIsFull() throws IOException {
    var node = twoDisks(rig);
    node.write(first(1, 1), 1, 0, 3);
    node.store(0).fill();
    node.write(child(2, 2, 1), 9);
    node.crash();
    assertThat(node.store(1).headers()).containsOnlyKeys(2L);
    assertThat(node.blocks(2)).containsExactly(9, 0, 3);
    assertThat(node.call(new DiffExtents(1, 1, 2, 2)).toBitSet()).hasToString("{0, 2}");
  }

  @SeededTest(seeds = 10)
  void aChildIsCompleteOrRecreatedAfterAPowerCut(Random random) {
    boolean finished = false;
    for (int step = 0; !finished; step++) {
      var node = twoDisks(new DatanodeFixture(random));
      node.write(first(1, 1), 1, 0, 3);
      node.store(0).fill();
      node.store(1).cutPowerAfter(step);
      node.store(0).cutPowerAfter(0);
      finished = node.prepare(child(2, 2, 1)).failure() == null;
      node.crash();
      assertThat(node.prepare(child(2, 3, 1)).failure()).isNull();
      assertThat(node.blocks(2)).containsExactly(1, 0, 3);
    }
  }

  @SeededTest(seeds = 10)
  void aWriteToAFullDiskMovesItsReplicaWhereverThePowerIsCut(Random random) throws IOException {
    for (int disk = 0; disk < 2; disk++) {
      boolean finished = false;
      for (int step = 0; !finished; step++) {
        var node = twoDisks(new DatanodeFixture(random));
        node.write(first(1, 1), 1, 2);
        node.store(0).fill();
        node.store(disk).cutPowerAfter(step);
        boolean answered = node.refusal(fill(1, 1, 3, 2, 3, true)) == null;
        finished = !node.store(disk).isPowerCut();
        node.crash();
        assertThat(answered).isEqualTo(finished);
        assertThat(node.blocks(1))
            .startsWith(answered ? new Integer[] {1, 2, 3} : new Integer[] {1, 2});
        assertThat(node.store(0).headers().size() + node.store(1).headers().size()).isEqualTo(1);
      }
    }
  }

  @SeededTest(seeds = 10)
  void aCopyOnAFailedDiskNeverHidesLaterWrites(Random random) {
    for (var kind : List.of("new", "child", "promoted")) {
      boolean failed = true;
      for (int step = 0; failed; step++) {
        var fixture = new DatanodeFixture(random);
        var node =
            fixture.node(
                "a", DatanodeFixture.disk("fast", true, 4), DatanodeFixture.disk("slow", false, 4));
        node.store(0).fill();
        node.write(first(1, 1));
        node.store(0).resetCapacity();
        node.store(0).cutPowerAfter(step);
        long pid = kind.equals("promoted") ? 1 : 2;
        if (pid == 1) {
          node.tell(new SetProvisioning(2, List.of(1L), true, true));
          fixture.pass(Duration.ofSeconds(2));
        } else {
          long parent = kind.equals("child") ? 1 : 0;
          var entry = new PrepareEntry(2, 2, 0, parent, parent, true, true, SessionMode.FRESH);
          node.prepare(entry);
          node.prepare(entry); // a duplicate
        }

        boolean acknowledged = node.refusal(fill(pid, pid, 1, 0, 9, true)) == null;
        failed = node.store(0).isPowerCut();
        node.crash();

        if (acknowledged || !failed) {
          assertThat(node.blocks(pid)).as("%s, step %d", kind, step).containsExactly(9);
        }
      }
    }
  }

  @Test
  void aResyncContinuesOnAnotherDiskWhenFull() {
    var node = twoDisks(rig);
    rig.node("b").write(first(1, 1), 1, 2, 3);
    node.write(first(1, 1), 1);
    node.store(0).fill();
    node.finish(sync(1, 2, 1, ResyncMode.FINAL, "b"));
    assertThat(node.blocks(1)).containsExactly(1, 2, 3);
  }

  @Test
  void aFullTierRejectsWritesIfTheCapacityDiskHasFailed() {
    var node = twoTiers(3);
    node.write(first(1, 1), 1);
    node.store(0).fill();
    node.store(1).fail();

    assertThat(node.refusal(fill(1, 1, 2, 1, 2, false))).isEqualTo(Code.NO_SPACE);
    assertThat(node.blocks(1)).containsExactly(1);
  }

  private static DatanodeFixture.Node twoDisks(DatanodeFixture rig) {
    return rig.node("a", disk("one", false, 8), disk("two", false, 8));
  }

  private DatanodeFixture.Node twoTiers(int fastExtents) {
    return rig.node("a", disk("fast", true, fastExtents), disk("large", false, 64));
  }
}
