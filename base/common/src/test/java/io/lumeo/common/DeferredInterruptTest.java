package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeferredInterruptTest {

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void cleanupRunsUninterruptedAndInterruptIsRestored(boolean wasInterrupted) {
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
    try (var _ = DeferredInterrupt.begin()) {
      assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
    assertThat(Thread.interrupted()).isEqualTo(wasInterrupted);
  }
}
