package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Timings;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RunningTimeTest {
  private final AtomicLong real = new AtomicLong(-7);
  private final RunningTime clock = new RunningTime(real::get);

  @Test
  void aStandstillCountsAsOneHeartbeatAndOtherTimeInFull() {
    var heartbeat = Timings.STANDARD.heartbeat();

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
