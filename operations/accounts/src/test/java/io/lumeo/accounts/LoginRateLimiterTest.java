package io.lumeo.accounts;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class LoginRateLimiterTest {
  private static final Instant NOW = Instant.EPOCH;

  private final LoginRateLimiter limits = new LoginRateLimiter();

  @Test
  void anAttackerWithManyNamesPushesOutOnlyTheOldestFailures() {
    for (int i = 0; i < 100_000; i++) {
      limits.recordFailure("user" + i, "10.0.0.1", NOW);
    }

    assertThat(limits.retryAfter("somebody", "10.0.0.1", NOW)).isEqualTo(LoginRateLimiter.WINDOW);
    assertThat(limits.retryAfter("somebody", "10.0.0.2", NOW)).isZero();
    assertThat(limits.size()).isLessThanOrEqualTo(10_000);
  }
}
