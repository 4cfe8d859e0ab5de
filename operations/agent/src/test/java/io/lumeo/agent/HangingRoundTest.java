package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.audit.AuditIndex;
import io.lumeo.audit.AuditQuery;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.configuration.SecretReader;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.storage.plan.PoolLockManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An agent that is stopped or reloaded while a command hangs aborts only that command.
class HangingRoundTest {
  @TempDir Path directory;
  private final ManualTime time = new ManualTime(AgentFixture.START);
  private final SimulatedHost host = new SimulatedHost();
  private final CountDownLatch hangs = new CountDownLatch(1);

  /// Hangs on the first snapshot command.
  private final class Hanging implements CommandRunner {
    @Override
    public String host() {
      return host.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      if (command.arguments().contains("lvcreate") && hangs.getCount() > 0) {
        hangs.countDown();
        new CountDownLatch(1).await();
      }
      return host.run(command);
    }
  }

  @BeforeEach
  void prepare() throws IOException {
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "/home");
    write("2m");
  }

  private Path write(String deadline) throws IOException {
    return Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit:
          file: %1$s/audit.jsonl
        hosts:
          - name: one
            kind: lvm
            deadline: %2$s
        policies:
          - id: hourly
            volumes:
              - name: home
            schedule: 0 * * * *
        """
            .formatted(directory, deadline));
  }

  /// Runs an agent on a separate thread.
  private final class Running implements AutoCloseable {
    private final Agent agent;
    private final Thread thread;

    Running() throws IOException {
      agent =
          Agent.open(
              directory.resolve("lumeo.yaml"),
              new Agent.Dependencies(
                  time,
                  new Random(1),
                  (settings, state) ->
                      LvmHosts.setup(
                          settings,
                          new Hanging(),
                          Duration.ofMinutes(2),
                          state,
                          time,
                          new Random(2)),
                  _ -> new HostWorkerHarness.NoOpMonitoring(),
                  new SecretReader(_ -> Optional.empty())));
      agent.grace(Duration.ofMillis(1));
      thread =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  agent.run();
                } catch (IOException | InterruptedException e) {
                  throw new AssertionError(e);
                }
              });
    }

    void untilItHangs() {
      await()
          .until(() -> {
            time.pass(Duration.ofMinutes(5));
            return hangs.getCount() == 0;
          });
    }

    void awaitSnapshot() {
      await()
          .until(() -> {
            time.pass(Duration.ofMinutes(5));
            return host.shape().contains("home-hourly-");
          });
    }

    @Override
    public void close() throws IOException {
      agent.stop();
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      assertThat(agent.state().recorder().open("one")).as("changes without an end").isEmpty();
      var lines =
          AuditIndex.view(agent.state().database()).find(AuditQuery.latest(10_000)).stream()
              .map(record -> record.entry())
              .toList();
      var begun = new ArrayList<String>();
      var ended = new ArrayList<String>();
      for (var line : lines) {
        if (!line.decision().isEmpty()) {
          (line.isIntent() ? begun : ended).add(line.decision());
        }
      }
      assertThat(ended).containsExactlyInAnyOrderElementsOf(begun);
      agent.close();
    }
  }

  private void noLockIsLeft() throws IOException {
    var locks = directory.resolve("state/locks/one");
    try (var files = Files.list(locks)) {
      for (var file : files.toList()) {
        var name = String.valueOf(file.getFileName());
        new PoolLockManager(locks).acquire(name.substring(0, name.lastIndexOf('.')), "it").close();
      }
    }
  }

  @Test
  void anAgentThatIsStoppedLeavesNothingOpen() throws Exception {
    try (var running = new Running()) {
      running.untilItHangs();
    }
    noLockIsLeft();
    try (var next = new Running()) {
      next.awaitSnapshot();
    }
    noLockIsLeft();
  }

  @Test
  void hostIsReopenedWhenItsSettingsChange() throws Exception {
    try (var running = new Running()) {
      running.untilItHangs();
      write("3m");
      running.agent.reload();
      running.awaitSnapshot();
    }
    noLockIsLeft();
  }
}
