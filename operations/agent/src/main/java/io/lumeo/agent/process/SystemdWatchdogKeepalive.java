package io.lumeo.agent.process;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Feeds systemd's watchdog when the agent could not be opened, so that a server that still serves
/// its pool is not killed.
public final class SystemdWatchdogKeepalive implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);

  SystemdWatchdogKeepalive(SystemdNotifier supervisor, String status) {
    Thread.ofPlatform().daemon().name("standby").start(() -> run(supervisor, status));
  }

  /// Says that the process is ready, and feeds its watchdog until this is closed by any thread.
  ///
  /// @param status what `systemctl status` shows
  public static SystemdWatchdogKeepalive start(String status) {
    return new SystemdWatchdogKeepalive(SystemdNotifier.ofProcess(), status);
  }

  private void run(SystemdNotifier supervisor, String status) {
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
