package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  private static final long SECOND = 1_000_000_000;

  @Test
  void longPauseEarnsOnlyTheBurst() {
    var bucket = new TokenBucket(100, Duration.ofSeconds(1), 0);
    assertThat(bucket.isFull(3600 * SECOND)).isTrue();
    assertThat(bucket.reserve(100, 3600 * SECOND)).isZero();
    assertThat(bucket.isFull(3600 * SECOND)).isFalse();
    assertThat(bucket.reserve(1, 3600 * SECOND)).isEqualTo(SECOND / 100);
  }

  @Test
  void amountAboveTheBurstPassesAndDelaysItsSuccessors() {
    var bucket = new TokenBucket(1L << 30, Duration.ZERO, 0);
    assertThat(bucket.reserve(1L << 40, 0)).isEqualTo(1024 * SECOND);
    assertThat(bucket.reserve(1L << 30, 0)).isEqualTo(1025 * SECOND);
  }

  @Test
  void lateWakeUpsAndAWrappingClockKeepTheRate() {
    long start = Long.MAX_VALUE - SECOND;
    var bucket = new TokenBucket(1000, Duration.ofMillis(20), start);
    long now = start;
    for (int i = 0; i < 10_000; i++) {
      long delay = bucket.reserve(1, now);
      now += delay == 0 ? 0 : delay + SECOND / 100;
    }
    assertThat(now - start).isBetween(10 * SECOND, 10 * SECOND + SECOND / 100);
  }

  @Test
  void rateZeroNeverDelays() {
    assertThat(new TokenBucket(0, Duration.ZERO, 0).reserve(Long.MAX_VALUE, 0)).isZero();
  }
}
