package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AdaptiveLimitTest {
  private static final long SECOND = 1_000_000_000;
  private final AdaptiveLimit limit = new AdaptiveLimit(10, 10_000, Duration.ofSeconds(1));
  private long now;

  @Test
  void followsTheRateUpAndDown() {
    assertThat(saturate(1000, 10)).isBetween(1000L, 1010L);
    assertThat(saturate(500, 1)).isBetween(500L, 510L);
    assertThat(saturate(1_000_000, 10)).isEqualTo(10_000);
  }

  @Test
  void oneFastRoundOnlyDoublesIt() {
    assertThat(saturate(1_000_000, 1)).isEqualTo(30);
  }

  @Test
  void lightLoadDoesNotKeepAnOldLimit() {
    saturate(1000, 10);
    for (int i = 0; i < 10; i++) {
      now += SECOND;
      limit.record(1, 1000, now);
    }
    assertThat(limit.get(now)).isEqualTo(10);
  }

  private long saturate(long perSecond, int rounds) {
    for (int i = 0; i < rounds; i++) {
      long amount = limit.get(now);
      long took = amount * SECOND / perSecond;
      now += took;
      limit.record(amount, took, now);
    }
    return limit.get(now);
  }
}
