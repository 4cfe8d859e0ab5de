package io.lumeo.nbd.server;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.protocol.NbdError;
import java.lang.System.Logger.Level;
import org.junit.jupiter.api.Test;

class FailureLogThrottleTest {
  private final FailureLogThrottle log = new FailureLogThrottle();

  @Test
  void eachFailureOfStorageIsAWarningOnceAMinute() {
    assertThat(log.level(NbdError.ENOSPC, 0)).isEqualTo(Level.WARNING);
    assertThat(log.level(NbdError.ENOSPC, SECONDS.toNanos(59))).isEqualTo(Level.DEBUG);
    assertThat(log.level(NbdError.EIO, SECONDS.toNanos(59))).isEqualTo(Level.WARNING);
    assertThat(log.level(NbdError.ENOSPC, SECONDS.toNanos(60))).isEqualTo(Level.WARNING);
  }

  @Test
  void aFastZeroThatIsRefusedIsNoWarning() {
    assertThat(log.level(NbdError.ENOTSUP, 0)).isEqualTo(Level.DEBUG);
  }
}
