package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.SimulatedHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A running agent removes the leftovers of an inspection without a restart.
class InspectionCleanupTest {
  @TempDir Path directory;
  private AgentFixture fixture;
  private final SimulatedHost host = new SimulatedHost();
  private boolean isWeak;
  private boolean isLost;

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    fixture.configure(
        """
        policies:
          - id: hourly
            volumes:
              - name: home
            schedule: 0 * * * *
            verification:
              schedule: 30 * * * *
        """);
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "/home");
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  /// Drops the connection when the inspection clone is about to be removed.
  private final class Remote implements CommandRunner {
    @Override
    public String host() {
      return host.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      isLost = isLost || (isWeak && command.arguments().contains("lvremove"));
      if (isLost) {
        throw new HostCommandException.Unreachable("the connection is lost");
      }
      return host.run(command);
    }
  }

  @Test
  void theCloneOfAnInspectionGoesWhenTheHostAnswersAgain() throws Exception {
    var agent = new HostWorkerHarness(fixture, new Remote(), directory, new Random(1));
    agent.round();
    fixture.time.pass(Duration.ofHours(1));
    agent.round();
    fixture.time.pass(Duration.ofMinutes(30));
    isWeak = true;
    agent.work.maintain();
    assertThat(host.shape()).contains("lumeo-verify-");

    isWeak = false;
    isLost = false;
    fixture.time.pass(Duration.ofMinutes(5));
    agent.work.monitor();
    assertThat(host.shape()).doesNotContain("lumeo-verify-");
  }
}
