package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.problem.Problem;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class SystemdStatusReporterTest {
  private static final Map<String, String> ENVIRONMENT =
      Map.of("NOTIFY_SOCKET", "/run/here", "WATCHDOG_USEC", "40000");

  private final List<String> sent = new CopyOnWriteArrayList<>();
  private final AtomicInteger failuresLeft = new AtomicInteger();
  private final SystemdNotifier systemd =
      new SystemdNotifier(name -> Optional.ofNullable(ENVIRONMENT.get(name)), _ -> this::receive);

  @Test
  void aFailingComponentIsShownAndDoesNotStarveTheWatchdog() {
    var faults =
        new CopyOnWriteArrayList<>(List.of(ComponentSupervisor.fault("state", "down\nSTOPPING=1")));

    try (var _ = new SystemdStatusReporter(systemd, "serving", () -> faults)) {
      await().until(() -> Collections.frequency(sent, "WATCHDOG=1") >= 3);
      faults.clear();
      await().until(() -> sent.contains("STATUS=serving"));
    }

    assertThat(sent)
        .filteredOn(line -> !line.equals("WATCHDOG=1"))
        .containsExactly(
            "READY=1\nSTATUS=serving; FAILING: state (down STOPPING=1)",
            "STATUS=serving",
            "STOPPING=1");
  }

  /// systemd would stop a server that never becomes ready.
  @Test
  void readinessIsRepeatedUntilItArrives() {
    failuresLeft.set(5);

    try (var _ = new SystemdStatusReporter(systemd, "serving", List::of)) {
      await().until(() -> sent.contains("READY=1\nSTATUS=serving"));
    }
  }

  @Test
  void theWatchdogIsFedAlthoughTheFaultsCannotBeListed() {
    Supplier<List<Problem>> broken =
        () -> {
          throw new IllegalStateException("broken");
        };

    try (var _ = new SystemdStatusReporter(systemd, "serving", broken)) {
      await().until(() -> sent.contains("WATCHDOG=1"));
    }
  }

  private void receive(String message) throws IOException {
    if (failuresLeft.getAndDecrement() > 0) {
      throw new IOException("the queue is full");
    }
    sent.add(message);
  }
}
