package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SystemPoolClockTest {
  /// A user may set a huge no-space timeout, not knowing that 0 means unlimited.
  @Test
  void aWaitOfAnyLengthCanBegin() {
    assertThatCode(() ->
            PoolClock.system().schedule(Duration.ofSeconds(Long.MAX_VALUE), () -> {}).cancel())
        .doesNotThrowAnyException();
  }

  @Test
  void actionsNeedNoCarrierOfVirtualThreads() {
    var thread = new CompletableFuture<Thread>();
    PoolClock.system().schedule(Duration.ZERO, () -> thread.complete(Thread.currentThread()));
    assertThat(thread.join().isVirtual()).isFalse();
  }
}
