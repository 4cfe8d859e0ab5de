package io.lumeo.agent.process;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Feeds systemd's watchdog when the agent could not be opened, so that a server that still serves
/// its pool is not killed.
public final class Standby implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);

  Standby(Supervisor supervisor, String status) {
    Thread.ofVirtual().name("standby").start(() -> answer(supervisor, status));
  }

  /// Says that the process is ready, and feeds its watchdog until this is closed by any thread.
  ///
  /// @param status what `systemctl status` shows
  public static Standby begin(String status) {
    return new Standby(Supervisor.ofProcess(), status);
  }

  private void answer(Supervisor supervisor, String status) {
    try {
      supervisor.ready(status);
      do {
        supervisor.alive();
      } while (!closed.await(
          supervisor.within(Duration.ofDays(1)).toNanos(), TimeUnit.NANOSECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
