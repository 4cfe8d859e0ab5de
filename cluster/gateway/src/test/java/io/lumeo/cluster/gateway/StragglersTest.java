package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Timings;
import org.junit.jupiter.api.Test;

class StragglersTest {
  private static final long SLOW_NANOS = 500_000_000;

  private final Stragglers stragglers = new Stragglers(Timings.STANDARD);

  @Test
  void onlyPersistentSlownessCounts() {
    assertThat(stragglesAfter(2, 0)).isFalse();
    assertThat(stragglesAfter(8, 0)).isTrue();
  }

  @Test
  void aLoadThatSlowsAllReplicasDoesNotCount() {
    assertThat(stragglesAfter(20, SLOW_NANOS / 2)).isFalse();
  }

  private boolean stragglesAfter(int heartbeats, long othersNanos) {
    boolean found = false;
    for (int i = 0; i < heartbeats; i++) {
      found = stragglers.straggles("a", new Waits(SLOW_NANOS, SLOW_NANOS), othersNanos);
      stragglers.beat();
    }
    return found;
  }
}
