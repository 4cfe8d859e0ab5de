package io.lumeo.cluster.protocol.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PerformanceTierSpaceTest {
  @Test
  void thinDataHasPriorityAfterDiskFailure() {
    assertEquals(40, tier(100, 30, 0, 40).thickValidBytes());
    assertEquals(20, tier(50, 30, 0, 40).thickValidBytes());
    assertEquals(0, tier(20, 30, 0, 40).thickValidBytes());
  }

  @Test
  void thinGetsSpaceUnusedByPinnedExtents() {
    var tier = new PerformanceTierSpace(new DatanodeStatus.TierUsage(100, 30, 25, 20), 20, 40, 5);
    assertEquals(25, tier.thickAllocatedBytes());
    assertEquals(40, tier.thickOccupiedBytes());
    assertEquals(60, tier.thinValidBytes());
    assertEquals(35, tier.thinAllocatedBytes());
    assertEquals(25, tier.thinFreeBytes());
    assertTrue(tier.admitsPinned(25));
    assertFalse(tier.admitsPinned(26));
  }

  @Test
  void demotionHasHysteresis() {
    assertFalse(tier(100, 89, 0, 0).shouldDemote(false));
    assertTrue(tier(100, 90, 0, 0).shouldDemote(false));
    assertTrue(tier(100, 85, 0, 0).shouldDemote(true));
    assertFalse(tier(100, 84, 0, 0).shouldDemote(true));
    assertTrue(tier(0, 1, 0, 0).shouldDemote(false));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void writersAreThrottledBeforeAnythingIsRefused(long seed) {
    var random = new Random(seed);
    for (int run = 0; run < 10_000; run++) {
      long scale = 1L << random.nextInt(48);
      var sizes = random.longs(7, 0, 12).map(each -> each * scale).toArray();
      var report = new DatanodeStatus.TierUsage(2 * sizes[0], sizes[1], sizes[2], sizes[3]);
      var tier = new PerformanceTierSpace(report, sizes[4], sizes[5], sizes[6]);
      assertTrue(
          tier.admitsThin() || (tier.shouldThrottle(false) && tier.shouldThrottle(true)),
          tier::toString);
      assertTrue(tier.shouldThrottle(true) || !tier.shouldThrottle(false), tier::toString);
    }
  }

  private static PerformanceTierSpace tier(
      long valid, long thinUsed, long thickUsed, long thickReserved) {
    return PerformanceTierSpace.of(
        new DatanodeStatus.TierUsage(valid, thinUsed, thickUsed, thickReserved));
  }
}
