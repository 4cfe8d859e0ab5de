package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RetryWindowTest {
  @Test
  void endsAtItsDeadline() {
    assertThat(new RetryWindow(Duration.ZERO, Duration.ZERO).awaitNextAttempt()).isFalse();
  }

  @Test
  void endsOnAnInterruptAndKeepsTheFlag() {
    var window = new RetryWindow(Duration.ofDays(1), Duration.ZERO);
    assertThat(window.awaitNextAttempt()).isTrue();
    Thread.currentThread().interrupt();
    assertThat(window.awaitNextAttempt()).isFalse();
    assertThat(Thread.interrupted()).isTrue();
  }
}
