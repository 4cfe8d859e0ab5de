package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.EXTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/// Days and nights of a volume three times as large as the tier. Half of the tier is hot, the hot
/// set shifts, and a snapshot is taken every hour. On the last day, the fast disk is lost.
class TieringModelTest {
  private static final int TIER = 8;
  private static final int SLOTS = 3 * TIER;
  private static final int KEEP = 3;

  /// The time that a new hot set gets. Each of its extents sees one request in three seconds.
  private static final int WARM_UP_MINUTES = 30;

  @Slow
  @SeededTest(seeds = 1, nightly = 30)
  void theTierHoldsTheHotSet(Random random) {
    var volume = new TieredVolume(random, TIER);
    volume.fill(0, SLOTS);
    var hot = chooseHotSet(random);
    work(volume, hot, random, WARM_UP_MINUTES);
    for (int day = 0; day < 2; day++) {
      passNight(volume, random);
      assertThat(volume.fastSlots()).as("on the morning of day %d", day).containsAll(hot);
      for (int hour = 0; hour < 6; hour++) {
        if (hour % 3 == 2) {
          hot = chooseHotSet(random);
          work(volume, hot, random, WARM_UP_MINUTES);
        }
        volume.snapshot(KEEP);
        assertThat(work(volume, hot, random, 60))
            .as("day %d, hour %d", day, hour)
            .isGreaterThan(0.95);
      }
      assertThat(volume.node.store(0).usedBytes() + volume.node.store(1).usedBytes())
          .isLessThanOrEqualTo((SLOTS + (KEEP + 2L) * hot.size()) * EXTENT);
    }

    volume.loseFastDisk();
    volume.fill(0, SLOTS);
    work(volume, hot, random, 60);
    volume.scan(EXTENT);
  }

  private static List<Integer> chooseHotSet(Random random) {
    var slots = new ArrayList<>(IntStream.range(0, SLOTS).boxed().toList());
    Collections.shuffle(slots, random);
    return slots.subList(0, TIER / 2);
  }

  /// Returns the part of the time that the hot set was in the tier.
  private static double work(TieredVolume volume, List<Integer> hot, Random random, int minutes) {
    int fast = 0;
    for (int minute = 0; minute < minutes; minute++) {
      for (int slot : hot) {
        volume.readRandomly(slot, 19);
        if (random.nextInt(1 + slot) == 0) { // some are mostly read, and keep sharing their blocks
          volume.writeRandomly(slot, 1);
        }
        fast += volume.isFast(slot) ? 1 : 0;
      }
      volume.readRandomly(random.nextInt(SLOTS), 1);
      volume.rig.pass(Duration.ofMinutes(1));
    }
    return (double) fast / (minutes * hot.size());
  }

  /// A backup reads everything, a job writes temporary data, and otherwise nothing moves.
  private static void passNight(TieredVolume volume, Random random) {
    volume.rig.pass(Duration.ofMinutes(10));
    var evening = volume.counters();
    volume.rig.pass(Duration.ofHours(4));
    volume.scan(BLOCK << random.nextInt(4));
    volume.rig.pass(Duration.ofHours(1));
    assertThat(volume.counters()).isEqualTo(evening);

    volume.fill(SLOTS, SLOTS + 2 * TIER);
    volume.truncate(SLOTS);
    volume.rig.pass(Duration.ofHours(4));
    assertThat(volume.counters().promotedBytes()).isEqualTo(evening.promotedBytes());
  }
}
