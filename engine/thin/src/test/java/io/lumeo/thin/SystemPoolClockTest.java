package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SystemPoolClockTest {
  /// A user may set a huge no-space timeout, not knowing that 0 means unlimited.
  @Test
  void aWaitOfAnyLengthCanBegin() {
    assertThatCode(() ->
            PoolClock.system().schedule(Duration.ofSeconds(Long.MAX_VALUE), () -> {}).cancel())
        .doesNotThrowAnyException();
  }
}
