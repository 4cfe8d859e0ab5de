package io.lumeo.agent.process;

import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.problem.Problem;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Tells systemd that the process is ready, keeps the line in `systemctl status` current, and feeds
/// the watchdog. A failing component changes only that line: killing the process would stop its
/// volumes, and would not revive a dead mount.
public final class SystemdStatusReporter implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SystemdStatusReporter.class.getName());
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(1);

  /// systemd drops a message of more than 4,096 bytes.
  private static final int MAX_STATUS_LENGTH = 1000;

  private final SystemdNotifier systemd;
  private final String activity;
  private final Supplier<List<Problem>> faults;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;

  // Only the thread uses these.
  private @Nullable String shown;
  private long feedAtNanos = System.nanoTime();

  SystemdStatusReporter(SystemdNotifier systemd, String activity, Supplier<List<Problem>> faults) {
    this.systemd = systemd;
    this.activity = activity;
    this.faults = faults;
    this.thread = Thread.ofPlatform().daemon().name("systemd status").start(this::run);
  }

  /// Starts reporting; does nothing without systemd.
  ///
  /// @param activity what the process does while nothing fails, such as `serving volumes`
  public static SystemdStatusReporter start(String activity, ComponentSupervisor supervisor) {
    return new SystemdStatusReporter(SystemdNotifier.ofProcess(), activity, supervisor::faults);
  }

  /// Tells systemd that the process is stopping.
  @Override
  public void close() {
    closed.countDown();
    try {
      thread.join();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      do {
        report();
      } while (!closed.await(systemd.within(STATUS_INTERVAL).toNanos() / 2, TimeUnit.NANOSECONDS));
      systemd.stopping();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// A message that fails is repeated by the next call.
  private void report() {
    try {
      try {
        showStatus();
      } finally {
        feedWatchdog();
      }
    } catch (RuntimeException | OutOfMemoryError e) {
      LOG.log(System.Logger.Level.WARNING, "cannot notify systemd", e);
    }
  }

  private void showStatus() {
    var status = status();
    if (!status.equals(shown) && (shown == null ? systemd.ready(status) : systemd.status(status))) {
      shown = status;
    }
  }

  private void feedWatchdog() {
    if (System.nanoTime() - feedAtNanos >= 0 && systemd.alive()) {
      feedAtNanos = System.nanoTime() + systemd.within(Duration.ofMinutes(1)).toNanos();
    }
  }

  private String status() {
    var status =
        faults.get().stream()
            .map(fault -> "; FAILING: %s (%s)".formatted(fault.subject(), fault.detail()))
            .collect(Collectors.joining("", activity, ""))
            .replaceAll("\\p{Cntrl}", " ");
    return status.substring(0, Math.min(status.length(), MAX_STATUS_LENGTH));
  }
}
