package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PauseExcludingClockTest {
  private final AtomicLong real = new AtomicLong(-7);
  private final PauseExcludingClock clock = new PauseExcludingClock(real::get);

  @Test
  void pauseCountsAsOneHeartbeat() {
    var heartbeat = ClusterTimeouts.STANDARD.heartbeat();

    assertThat(counted(Duration.ofMillis(3))).hasMillis(3);
    assertThat(counted(Duration.ofMinutes(1))).isEqualTo(heartbeat);
    assertThat(counted(heartbeat)).isEqualTo(heartbeat);
    assertThat(counted(Duration.ZERO)).isZero();
  }

  private Duration counted(Duration gap) {
    long before = clock.getAsLong();
    real.addAndGet(gap.toNanos());
    return Duration.ofNanos(clock.getAsLong() - before);
  }
}
