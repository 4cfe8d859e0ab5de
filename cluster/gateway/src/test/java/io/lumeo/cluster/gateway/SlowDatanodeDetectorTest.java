package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import org.junit.jupiter.api.Test;

class SlowDatanodeDetectorTest {
  private static final long SLOW_NANOS = 500_000_000;

  private final SlowDatanodeDetector slowDatanodes =
      new SlowDatanodeDetector(ClusterTimeouts.STANDARD);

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
      found =
          slowDatanodes.recordAndCheck(
              "a", new ReplicaLatency(SLOW_NANOS, SLOW_NANOS), othersNanos);
      slowDatanodes.onHeartbeat();
    }
    return found;
  }
}
