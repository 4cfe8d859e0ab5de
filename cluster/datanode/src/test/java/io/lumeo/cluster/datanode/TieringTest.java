package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.EXTENT;
import static io.lumeo.cluster.datanode.DatanodeFixture.child;
import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static io.lumeo.cluster.datanode.TieredVolume.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SetProvisioning;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What is promoted and demoted, and who waits for it. The tier has space for eight extents.
class TieringTest {
  private static final Duration MOMENT = Duration.ofSeconds(5);
  private static final int OFTEN = 400;

  private final TieredVolume volume = new TieredVolume(new Random(1), 8);
  private final DatanodeFixture rig = volume.rig;
  private final DatanodeFixture.Node node = volume.node;

  @Test
  void idleDataStaysInATierWithFreeSpace() {
    volume.fill(0, 6);
    rig.pass(Duration.ofHours(2));
    node.crash();
    rig.pass(MOMENT);
    assertThat(volume.fastSlots()).containsExactly(0, 1, 2, 3, 4, 5);
  }

  @Test
  void aNearlyFullTierDemotesTheColdestAndNoMore() {
    volume.fill(0, 7);
    volume.readRandomly(0, 20);
    volume.fill(7, 8);
    assertThat(volume.fastSlots()).containsExactly(0, 3, 4, 5, 6, 7);
  }

  @ParameterizedTest
  @ValueSource(strings = {"random reads", "random writes", "log", "rewrites", "rereads"})
  void dataThatIsUsedOftenIsPromoted(String use) {
    volume.fill(0, 12);
    rig.pass(Duration.ofHours(1));
    assertThat(volume.isFast(0)).isFalse();
    switch (use) {
      case "random reads" -> volume.readRandomly(0, OFTEN);
      case "random writes" -> volume.writeRandomly(0, OFTEN);
      case "log" -> IntStream.range(0, OFTEN).forEach(i -> volume.write(0, i * SMALL, SMALL));
      case "rewrites" -> IntStream.range(0, 3).forEach(_ -> volume.fill(0, 1));
      default -> IntStream.range(0, 9).forEach(_ -> volume.read(0, 0, EXTENT));
    }
    rig.pass(MOMENT);
    assertThat(volume.isFast(0)).isTrue();
  }

  /// As Open CAS's users report of periodic scrubs.
  @ParameterizedTest
  @ValueSource(ints = {SMALL, BLOCK, 16 * BLOCK})
  void scansAndScrubsPromoteNothing(int requestBytes) {
    volume.fill(0, 10);
    volume.truncate(4); // so that the tier has space for them
    var before = volume.fastSlots();
    for (int pass = 0; pass < 3; pass++) {
      volume.scan(requestBytes);
      node.tell(new DatanodeRequest.Scrub(DatanodeRequest.ScrubAction.START));
      rig.pass(MOMENT);
    }
    assertThat(volume.fastSlots()).isEqualTo(before).hasSizeLessThan(4);
  }

  /// As Dragonfly's users report of bulk loads.
  @Test
  void aNightlyBulkLoadDoesNotDisplaceTheDaysData() {
    volume.fill(0, 4);
    IntStream.range(0, 4).forEach(slot -> volume.readRandomly(slot, OFTEN));
    rig.pass(Duration.ofHours(8));
    volume.fill(4, 24);
    assertThat(volume.fastSlots()).startsWith(0, 1, 2, 3);
  }

  /// As a user of bcachefs reports, whose SSD wore out within months.
  @Test
  void aHotSetLargerThanTheTierCausesNoEndlessMoves() {
    volume.fill(0, 12);
    for (int minute = 0; minute < 90; minute++) {
      IntStream.range(0, 12).forEach(slot -> volume.readRandomly(slot, 20));
      rig.pass(Duration.ofMinutes(1));
    }
    assertThat(volume.fastSlots()).hasSizeGreaterThanOrEqualTo(6);
    assertThat(volume.counters().promotedBytes()).isLessThanOrEqualTo(EXTENT);
  }

  @Test
  void aNewHotSetReplacesAMuchHotterOneWithinMinutes() {
    volume.fill(0, 12);
    var old = volume.fastSlots();
    old.forEach(slot -> volume.readRandomly(slot, 25 * OFTEN));
    for (int minute = 0; minute < 7; minute++) {
      IntStream.range(0, 4).forEach(slot -> volume.readRandomly(slot, OFTEN));
      rig.pass(Duration.ofMinutes(1));
    }
    assertThat(old).doesNotContain(0, 1, 2, 3);
    assertThat(volume.fastSlots()).startsWith(0, 1, 2, 3);
  }

  @Test
  void aRoundTripThroughTheTierKeepsWhatSnapshotsShare() {
    volume.fill(0, 10);
    volume.truncate(1);
    assertThat(volume.isFast(0)).isFalse();
    volume.snapshot(2);
    volume.write(0, 0, SMALL);
    volume.readRandomly(0, OFTEN);
    rig.pass(MOMENT);
    assertThat(volume.isFast(0)).isTrue();

    node.store(0).fill();
    rig.pass(MOMENT);
    assertThat(node.store(1).usedBytes()).isEqualTo(EXTENT + BLOCK);
    volume.scan(EXTENT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void demotedClonesStillShareTheirImage(boolean deleted) {
    node.write(first(1, 1), IntStream.rangeClosed(1, 16).toArray());
    for (long pid = 2; pid <= 6; pid++) {
      node.write(child(pid, pid, 1), 90 + (int) pid);
    }
    node.tell(new DatanodeRequest.DeleteReplicas(7, deleted ? List.of(1L) : List.of()));
    node.store(0).setCapacity(0);
    rig.pass(MOMENT);
    assertThat(node.store(0).usedBytes()).isZero();
    assertThat(node.store(1).usedBytes()).isEqualTo(EXTENT + (deleted ? 4 : 5) * BLOCK);
    assertThat(node.blocks(6)).startsWith(96, 2, 3);
  }

  @Test
  void pinnedReplicasArePromotedAndNeverDemoted() {
    node.store(0).fill();
    node.write(first(1, 1), 1, 2);
    node.store(0).resetCapacity();
    node.write(new PrepareEntry(2, 1, 0, 0, 0, false, true, SessionMode.FRESH), 3);
    assertThat(node.status().performance())
        .isEqualTo(new DatanodeStatus.TierUsage(8 * EXTENT, 0, BLOCK, EXTENT));

    node.write(new PrepareEntry(3, 2, 0, 1, 1, false, true, SessionMode.FRESH));
    node.tell(new SetProvisioning(3, List.of(1L), true, true));
    rig.pass(MOMENT);
    node.store(0).fill();
    rig.pass(MOMENT);
    assertThat(node.store(1).usedBytes()).isZero();
    assertThat(node.blocks(3)).containsExactly(1, 2);
  }

  @Test
  void coldDataIsDemotedForAPinnedReplica() {
    node.store(0).setCapacity(5L * EXTENT / 2);
    volume.fill(0, 2);
    node.write(new PrepareEntry(99, 99, 0, 0, 0, false, true, SessionMode.FRESH), 7);
    rig.pass(MOMENT);
    assertThat(node.store(0).holds(99)).isTrue();
    assertThat(volume.fastSlots()).containsExactly(1);
  }

  @Test
  void theMastersSeeOnlyTheDataThatCannotBeDemoted() {
    volume.fill(0, 6);
    var all = new DatanodeStatus.TierUsage(8 * EXTENT, 6 * EXTENT, 0, 0);
    assertThat(node.status().tier()).contains(all);
    assertThat(node.status().performance())
        .isEqualTo(new DatanodeStatus.TierUsage(8 * EXTENT, 0, 0, 0));

    node.store(1).fill();
    assertThat(node.status().performance()).isEqualTo(all);
  }

  /// Each child of a thick extent reserves a whole extent, which the capacity tier can hold.
  @Test
  void aSnapshotOfAThickVolumeMovesNothing() {
    var full = IntStream.rangeClosed(1, 15).toArray();
    for (long pid = 1; pid <= 6; pid++) {
      node.write(new PrepareEntry(pid, 1, 0, 0, 0, pid == 6, false, SessionMode.FRESH), full);
    }
    for (long pid = 1; pid <= 5; pid++) {
      node.write(new PrepareEntry(10 + pid, 2, 0, pid, 1, false, false, SessionMode.FRESH), 99);
    }
    node.tell(fill(6, 1, 16, 15, 99, true));
    rig.pass(MOMENT);
    assertThat(node.store(1).usedBytes()).isZero();
  }

  @Test
  void aStreamOfNewExtentsDoesNotKeepHotDataOut() {
    volume.fill(0, 12);
    volume.readRandomly(0, OFTEN);
    for (int slot = 12; slot < 120 && !volume.isFast(0); slot++) {
      volume.write(slot, 0, EXTENT);
      rig.pass(Duration.ofMillis(10));
    }
    assertThat(volume.isFast(0)).isTrue();
  }

  /// Scattered first writes create many extents in the tier, which then all grow.
  @Test
  void onlyWritersThatFillTheTierWaitForADemotion() {
    node.store(0).setCapacity(32L * EXTENT);
    for (int block = 0; block < 16; block++) {
      for (int slot = 0; slot < 48; slot++) {
        volume.write(slot, block * BLOCK, SMALL);
        rig.pass(Duration.ofMillis(1));
      }
    }
    assertThat(volume.counters().throttled()).isTrue();
    volume.scan(EXTENT);

    rig.pass(Duration.ofMinutes(1));
    long waited = volume.counters().throttledNanos();
    node.store(0).fill();
    while (volume.counters().demotedBytes() < 19L * EXTENT) {
      volume.write(47, 0, SMALL);
    }
    assertThat(volume.counters().throttledNanos()).isEqualTo(waited);
    assertThat(volume.counters().throttled()).isFalse();
  }

  @Test
  void nobodyWaitsIfNothingCanBeDemoted() {
    node.store(1).fill();
    volume.fill(0, 8);
    assertThat(volume.fastSlots()).hasSize(8);
    assertThat(volume.counters().throttledNanos()).isZero();
  }

  @Test
  void aLostTierIsReportedLikeNone() {
    node.write(first(1, 1), 1);
    node.store(0).fail();
    assertThat(node.refusal(fill(1, 1, 2, 0, 2, true))).isNotNull();

    assertThat(node.status().performance()).isNull();
    assertThat(node.status().tier()).contains(new DatanodeStatus.TierUsage(0, 0, 0, 0));
  }
}
