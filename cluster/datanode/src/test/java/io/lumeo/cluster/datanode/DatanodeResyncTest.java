package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.EXTENT;
import static io.lumeo.cluster.datanode.DatanodeFixture.child;
import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static io.lumeo.cluster.datanode.DatanodeFixture.next;
import static io.lumeo.cluster.datanode.DatanodeFixture.sync;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareResult;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.Resync;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.Scrub;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.WriteZeroes;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests copying, reconciling and repairing replicas.
class DatanodeResyncTest {
  private final DatanodeFixture rig = new DatanodeFixture();
  private final DatanodeFixture.Node a = rig.node("a");
  private final DatanodeFixture.Node b = rig.node("b");
  private final DatanodeFixture.Node c = rig.node("c");

  @Test
  void onlyBlocksThatDifferTravelAndHolesStayHoles() {
    a.write(first(1, 3), 1, 0, 9, 4);
    b.write(first(1, 1), 1, 2, 3);
    assertThat(b.finish(new Resync(1, 4, 1, ResyncMode.FINAL, 3, 0, true, false, List.of("a"), 0)))
        .isEqualTo(2);
    b.crash();
    assertThat(b.blocks(1)).containsExactly(1, 0, 9, 4);
    assertThat(b.report(1))
        .isEqualTo(new ReplicaReport(1, ReplicaState.COMPLETE, 3, 4, true, 0, 3, 0, 3));
  }

  @Test
  void aChildIsCopiedAsItsDifferenceFromItsParent() {
    a.write(first(1, 1), 1, 2, 3);
    a.write(child(2, 2, 1), 0, 9);
    assertThat(b.finish(sync(1, 3, 1, ResyncMode.FINAL, "a"))).isEqualTo(3);
    assertThat(b.finish(new Resync(2, 4, 1, ResyncMode.FINAL, 2, 1, true, false, List.of("a"), 0)))
        .isEqualTo(1);
    assertThat(b.blocks(2)).containsExactly(1, 9, 3);
    assertThat(b.store().usedBytes()).isEqualTo(4 * BLOCK);
  }

  @Test
  void aThinCopyRespectsThickReservations() {
    var small = rig.node("small", DatanodeFixture.disk("disk", false, 1));
    small.write(new PrepareEntry(2, 1, 0, 0, 0, false, false, SessionMode.FRESH), 7);
    a.write(first(1, 1), 1, 2, 3);

    assertThat(small.refusal(sync(1, 2, 1, ResyncMode.FINAL, "a"))).isEqualTo(Code.NO_SPACE);

    assertThat(small.store().usedBytes()).isEqualTo(BLOCK);
  }

  @Test
  void sourcesStandInForEachOther() {
    a.write(first(1, 1), 1, 2, 3, 4);
    b.write(first(1, 1), 1, 2, 3, 4);
    assertThat(
            a.store().flip(1, 0)
                && a.store().flip(1, 1)
                && b.store().flip(1, 2)
                && b.store().flip(1, 3))
        .isTrue();
    assertThat(c.finish(sync(1, 2, 1, ResyncMode.FINAL, "gone", "a", "b", "gone too")))
        .isEqualTo(4);
    assertThat(c.blocks(1)).containsExactly(1, 2, 3, 4);
  }

  @Test
  void aCopyThatLacksABlockNeverBecomesComplete() {
    a.write(first(1, 1), 1, 2);
    assertThat(a.store().flip(1, 1)).isTrue();
    assertThat(b.refusal(sync(1, 2, 1, ResyncMode.FINAL, "a"))).isEqualTo(Code.DAMAGED);
    assertThat(b.refusal(sync(1, 2, 2, ResyncMode.FINAL, "c"))).isEqualTo(Code.BUSY);
    assertThat(b.report(1).state()).isEqualTo(ReplicaState.SYNCING);
    assertThat(b.refusal(new Read(1, 0, DatanodeRequest.CLOSED, 0, 1))).isEqualTo(Code.NOT_FOUND);
  }

  @Test
  void aLaterRoundComparesOnlyChangedBlocks() {
    a.write(first(1, 1), 1, 2, 3);
    assertThat(b.finish(sync(1, 2, 1, ResyncMode.PRECOPY, "a"))).isEqualTo(3);
    assertThat(b.report(1).state()).isEqualTo(ReplicaState.SYNCING);
    a.tell(fill(1, 1, 4, 1, 9, false));
    a.tell(new WriteZeroes(1, 1, 5, 2 * BLOCK, BLOCK, true));
    assertThat(a.store().flip(1, 0)).as("would fail a round that looked at it").isTrue();
    assertThat(b.finish(sync(1, 2, 2, ResyncMode.FINAL, "a"))).isEqualTo(1);
    assertThat(b.blocks(1)).containsExactly(1, 9);
  }

  @SeededTest(seeds = 50)
  void roundsConvergeDespiteWritesAndRestarts(Random random) {
    var rig = new DatanodeFixture(random);
    var source = rig.node("a");
    var copy = rig.node("b");
    long generation = 1;
    long sequence = 0;
    source.write(first(1, generation));
    for (int round = 1; round <= 5; round++) {
      var copied = copy.send(sync(1, 2, round, ResyncMode.PRECOPY, "a"));
      for (int i = random.nextInt(12); i > 0; i--) {
        int block = random.nextInt(16);
        source.tell(
            random.nextInt(4) == 0
                ? new WriteZeroes(1, generation, ++sequence, (long) block * BLOCK, BLOCK, true)
                : fill(1, generation, ++sequence, block, random.nextInt(100), false));
      }
      switch (random.nextInt(6)) {
        case 0 -> copy.crash();
        case 1 -> {
          source.crash();
          source.write(next(1, ++generation, SessionMode.REPLAY));
          sequence = 0;
        }
        case 2 -> {} // the next round replaces this one
        default -> rig.outcome(copied);
      }
    }
    copy.finish(sync(1, 2, 6, ResyncMode.FINAL, "a"));
    copy.crash();
    assertThat(copy.bytes(1)).isEqualTo(source.bytes(1));
  }

  @Test
  void aBlockThatRecoveryTookFromAnotherReplicaIsCopiedAgain() {
    a.write(first(1, 1), 2);
    b.write(first(1, 1), 1);
    c.finish(sync(1, 2, 1, ResyncMode.PRECOPY, "a"));
    assertThat(a.store().flip(1, 0)).isTrue();
    b.finish(sync(1, 3, 1, ResyncMode.RECONCILE, "a", "b"));

    c.finish(sync(1, 2, 2, ResyncMode.FINAL, "a", "b"));

    assertThat(c.blocks(1)).isEqualTo(b.blocks(1));
  }

  @Test
  void blocksFromASecondSourceAreComparedAgain() {
    a.write(first(1, 1), 1, 1);
    b.write(first(1, 1), 2, 2);
    c.finish(sync(1, 2, 1, ResyncMode.FINAL, "a", "b"));
    c.finish(sync(1, 2, 2, ResyncMode.FINAL, "a"));
    assertThat(c.blocks(1)).containsExactly(1, 1);
  }

  @SeededTest
  void aPowerCutAtAnyStepLeavesTheOldReplicaTheNewOneOrNone(Random random) {
    var order = new Resync(1, 4, 1, ResyncMode.FINAL, 3, 0, true, false, List.of("a"), 0);
    boolean finished = false;
    for (int step = 0; !finished; step++) {
      var rig = new DatanodeFixture(random);
      rig.node("a").write(first(1, 3), 7, 0, 9);
      var copy = rig.node("b");
      copy.write(first(1, 1), 1, 2, 3);
      copy.store().cutPowerAfter(step);
      finished = copy.refusal(order) == null;
      copy.crash();
      var report = copy.report(1);
      if (finished || report.state() == ReplicaState.COMPLETE) {
        assertThat(copy.blocks(1))
            .isEqualTo(finished || report.generation() == 3 ? List.of(7, 0, 9) : List.of(1, 2, 3));
      }
      copy.finish(order);
      assertThat(copy.blocks(1)).containsExactly(7, 0, 9);
    }
  }

  @Test
  void aLateSyncDoesNotTouchAReplicaThatMayBeCurrent() {
    a.write(first(1, 1), 1);
    b.finish(sync(1, 3, 1, ResyncMode.PRECOPY, "a"));
    b.finish(sync(1, 3, 2, ResyncMode.FINAL, "a"));
    a.kill();
    b.crash();
    assertThat(b.refusal(sync(1, 3, 1, ResyncMode.PRECOPY, "a"))).isEqualTo(Code.STALE);
    assertThat(b.refusal(sync(1, 2, 9, ResyncMode.FINAL, "a"))).isEqualTo(Code.STALE);
    assertThat(b.finish(sync(1, 3, 2, ResyncMode.FINAL, "a"))).isZero();
    assertThat(b.blocks(1)).containsExactly(1);
  }

  @Test
  void allSyncsOfADatanodeShareTheLimit() {
    var full = IntStream.rangeClosed(1, 16).toArray();
    a.write(first(1, 1), full);
    a.write(first(2, 1), full);
    long began = rig.clock.nanos();
    var orders = List.of(slow(1, ResyncMode.FINAL, 8), slow(2, ResyncMode.FINAL, 8));
    while (!orders.stream().map(b::send).toList().stream()
        .allMatch(asked -> rig.await(asked).done())) {
      assertThat(rig.clock.nanos() - began).isLessThan(Duration.ofSeconds(5).toNanos());
    }
    assertThat(Duration.ofNanos(rig.clock.nanos() - began))
        .isBetween(Duration.ofMillis(3700), Duration.ofMillis(4500));
    assertThat(b.datanode().counters().syncedBytes()).isEqualTo(2 * EXTENT);
  }

  @Test
  void raisedOrRemovedLimitDoesNotDelayResync() {
    for (long pid = 1; pid <= 2; pid++) {
      a.write(first(pid, 1), IntStream.rangeClosed(1, 16).toArray());
      var crawling = new Resync(pid, 2, 1, ResyncMode.FINAL, 1, 0, true, false, List.of("a"), 1);
      assertThat(b.call(crawling).done()).isFalse();

      assertThat(b.call(slow(pid, ResyncMode.FINAL, pid == 1 ? 1000 : 0)).done()).isTrue();
    }
  }

  @Test
  void anUnpolledResyncStops() {
    a.write(first(1, 1), IntStream.rangeClosed(1, 16).toArray());
    assertThat(b.call(slow(1, ResyncMode.FINAL, 1)).done()).isFalse();
    rig.pass(Duration.ofMinutes(1));
    assertThat(b.report(1).state()).isEqualTo(ReplicaState.SYNCING);
  }

  @Test
  void aPrepareEndsASync() {
    a.write(first(1, 1), IntStream.rangeClosed(1, 16).toArray());
    b.write(first(1, 1));
    assertThat(b.call(slow(1, ResyncMode.RECONCILE, 2)).done()).isFalse();
    assertThat(b.prepare(next(1, 3, SessionMode.FRESH)))
        .isEqualTo(new PrepareResult(1, null, null));
    var fenced = b.blocks(1);
    rig.pass(Duration.ofSeconds(10));
    assertThat(b.blocks(1)).isEqualTo(fenced).hasSizeLessThan(16);
  }

  @Test
  void reconciledReplicasTakeEachBlockFromTheFirstThatCanReadIt() {
    a.write(first(1, 1), 1, 1);
    b.write(first(1, 1), 2, 2, 2);
    c.write(first(1, 1), 3);
    assertThat(a.store().flip(1, 1)).isTrue();
    var nodes = List.of(a, b, c);
    nodes.stream()
        .map(node -> node.send(sync(1, 2, 1, ResyncMode.RECONCILE, "a", "b", "c")))
        .toList()
        .forEach(rig::await);
    for (var node : nodes) {
      node.crash();
      assertThat(node.blocks(1)).containsExactly(1, 2);
    }
  }

  @Test
  void aReconciliationPassesNoSourceOver() {
    b.write(first(1, 1), 2);
    a.kill();
    assertThat(b.refusal(sync(1, 2, 1, ResyncMode.RECONCILE, "a", "b"))).isEqualTo(Code.BUSY);
    assertThat(b.blocks(1)).containsExactly(2);
  }

  @Test
  void damageFoundByAReadIsReportedAndRepaired() {
    a.write(first(1, 1), 1, 2);
    b.write(first(1, 1), 1, 2);
    assertThat(a.store().flip(1, 1)).isTrue();
    assertThat(a.refusal(new Read(1, 1, 2, 0, EXTENT))).isEqualTo(Code.DAMAGED);
    rig.pass(Duration.ofSeconds(1));
    a.crash();
    assertThat(a.report(1).state()).isEqualTo(ReplicaState.DAMAGED);
    assertThat(a.finish(sync(1, 2, 1, ResyncMode.RECONCILE, "a"))).isZero();
    assertThat(a.report(1).state()).isEqualTo(ReplicaState.DAMAGED);
    assertThat(a.finish(sync(1, 2, 2, ResyncMode.RECONCILE, "a", "b"))).isEqualTo(1);
    assertThat(a.report(1).state()).isEqualTo(ReplicaState.COMPLETE);
    assertThat(a.blocks(1)).containsExactly(1, 2);
  }

  @Test
  void damageFoundByACachedReadIsReported() {
    a.write(first(1, 1), 1, 2);
    a.store().cacheEverything();
    assertThat(a.store().flip(1, 1)).isTrue();
    assertThat(a.refusal(new Read(1, 1, 2, 0, EXTENT))).isEqualTo(Code.DAMAGED);
    rig.pass(Duration.ofSeconds(1));
    assertThat(a.report(1).state()).isEqualTo(ReplicaState.DAMAGED);
  }

  @Test
  void aWriteIntoADamagedPageLeavesNoPosition() {
    a.write(first(1, 1), 1);
    assertThat(a.store().flip(1, 0)).isTrue();
    assertThat(a.refusal(new WriteZeroes(1, 1, 2, 1, 1, false))).isEqualTo(Code.DAMAGED);
    assertThat(a.prepare(next(1, 2, SessionMode.NONE)))
        .isEqualTo(new PrepareResult(1, null, null, 1L));
    assertThat(a.report(1).state()).isEqualTo(ReplicaState.DAMAGED);
  }

  @Test
  void theScrubReadsSharedBlocksOnceAndFindsDamageInAllThatShareIt() {
    a.write(first(1, 1), 1, 2);
    a.write(child(2, 2, 1), 9);
    assertThat(scrub().checkedBytes()).isEqualTo(3 * BLOCK);
    assertThat(a.store().flip(1, 1)).isTrue();
    assertThat(scrub().damagedBlocks()).isEqualTo(2);
    assertThat(a.datanode().counters().damagedReplicas()).isEqualTo(2);
    a.tell(fill(2, 2, 2, 1, 8, false));
    assertThat(scrub().damagedBlocks()).isEqualTo(1);
    assertThat(a.report(2).state()).isEqualTo(ReplicaState.COMPLETE);
  }

  @Test
  void theScrubRunsAutomaticallyWithinADay() {
    a.write(first(1, 1), 1);
    b.kill();
    c.kill();
    assertThat(a.store().flip(1, 0)).isTrue();
    for (int hour = 0;
        hour < 26 && a.call(new Scrub(ScrubAction.NONE)).lastFinished() == null;
        hour++) {
      rig.heartbeats.clear();
      rig.pass(Duration.ofHours(1));
    }
    assertThat(a.report(1).state()).isEqualTo(ReplicaState.DAMAGED);
  }

  private ScrubProgress scrub() {
    var progress = a.call(new Scrub(ScrubAction.START));
    while (progress.running()) {
      progress = a.call(new Scrub(ScrubAction.NONE));
    }
    return progress;
  }

  private static Resync slow(long pid, ResyncMode mode, long blocksPerSecond) {
    return new Resync(pid, 2, 1, mode, 1, 0, true, false, List.of("a"), blocksPerSecond * BLOCK);
  }
}
