package io.lumeo.accounts;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class LogInRateLimitTest {
  private static final Instant NOW = Instant.EPOCH;

  private final LogInRateLimit limits = new LogInRateLimit();

  @Test
  void anAttackerWithManyNamesPushesOutOnlyTheOldestFailures() {
    for (int i = 0; i < 100_000; i++) {
      limits.failed("user" + i, "10.0.0.1", NOW);
    }

    assertThat(limits.waitFor("somebody", "10.0.0.1", NOW)).isEqualTo(LogInRateLimit.WINDOW);
    assertThat(limits.waitFor("somebody", "10.0.0.2", NOW)).isZero();
    assertThat(limits.size()).isLessThanOrEqualTo(10_000);
  }
}
