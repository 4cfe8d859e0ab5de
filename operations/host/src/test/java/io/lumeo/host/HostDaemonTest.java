package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.UnixSockets;
import io.lumeo.host.records.LockFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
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

  @Test
  void daemonThatHangsIsBypassedAtItsStartAndReportedLater() throws Exception {
    var files = HostDaemon.DaemonFiles.create(directory, "own");
    var start = Instant.parse("2001-01-01T00:00:00Z");
    assertThat(files.prepareStart(start)).isTrue();
    try (var _ = LockFile.acquire(files.startLock())) {
      assertThat(files.prepareStart(start.plus(HostDaemon.START_TIMEOUT))).isFalse();
      assertThat(files.prepareStart(start.plus(HostDaemon.START_TIMEOUT).plusSeconds(1))).isTrue();
      assertThat(LockFile.isHeld(files.startLock())).isFalse();
    }

    daemon(_ -> true).runOnDemand();
    var limit =
        Files.getLastModifiedTime(files.heartbeat()).toInstant().plus(HostDaemon.HEARTBEAT_TIMEOUT);
    assertThat(files.isStuck(limit.plusSeconds(1))).as("after its exit").isFalse();
    try (var _ = LockFile.acquire(files.lock())) {
      assertThat(files.isStuck(limit)).isFalse();
      assertThat(files.isStuck(limit.plusSeconds(1))).isTrue();
    }
  }

  @Test
  void daemonSupervisesWithoutItsSocket() throws Exception {
    host.mount("a");
    host.unmount("a");
    Files.createDirectories(directory.resolve("own.sock/occupied"));

    daemon(_ -> false).runOnDemand();

    assertThat(host.proxies).isEmpty();
  }

  @Test
  void socketIsRetriedUntilItsPathIsFree() throws Exception {
    var socket = directory.resolve("own.sock");
    var obstacle = Files.createDirectories(socket.resolve("occupied"));

    daemon(_ -> !obstacle.toFile().delete() && UnixSockets.isListening(socket))
        .runAsHelper(Set.of());

    assertThat(UnixSockets.isListening(socket)).isFalse();
  }

  private HostDaemon daemon(HostDaemon.StopCondition stop) throws IOException {
    return new HostDaemon(host.attacher, host, directory, stop, () -> {}, _ -> {});
  }
}
