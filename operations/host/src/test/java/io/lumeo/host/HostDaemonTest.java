package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostDaemonTest {
  @TempDir private Path directory;
  private SimulatedDevices host;

  @BeforeEach
  void start() {
    host = new SimulatedDevices(directory);
  }

  @Test
  void idleDaemonExitsAfterTenSeconds() throws Exception {
    var waits = new ArrayList<Duration>();

    daemon(timeout -> !waits.add(timeout)).runOnDemand();

    assertThat(waits.stream().reduce(Duration.ZERO, Duration::plus)).hasSeconds(10);
  }

  @Test
  void helperReplacesTheOnlyDaemonOnDemandAndHandsBack() throws Exception {
    host.mount("a");
    var isRunning = new CountDownLatch(1);
    var first =
        new FutureTask<>(() -> {
          daemon(
                  _ -> {
                    isRunning.countDown();
                    return false;
                  })
              .runOnDemand();
          return true;
        });
    Thread.ofPlatform().daemon().start(first);
    isRunning.await();
    host.daemonStarts = 0;

    daemon(_ -> false).runOnDemand(); // returns at once
    assertThat(first).isNotDone();
    daemon(_ -> first.isDone() && Files.exists(directory.resolve("own.sock")))
        .runAsHelper(Set.of());

    assertThat(first.get()).isTrue();
    assertThat(host.daemonStarts).isOne();
  }

  private HostDaemon daemon(HostDaemon.StopCondition stop) throws IOException {
    return new HostDaemon(host.attacher, host, directory, stop);
  }
}
