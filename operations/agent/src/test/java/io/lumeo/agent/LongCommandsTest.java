package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.audit.AuditResult;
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

/// Tests commands that process a whole volume, which can take hours or hang.
class LongCommandsTest {
  private static final String RULES =
      """
      policies:
        - id: hourly
          volumes:
            - name: home
          schedule: 0 * * * *
          verification:
            schedule: 30 * * * *
            deadline: 20m
      trim:
        - name: often
          volumes:
            - name: home
          schedule: 30 * * * *
          deadline: 10m
      growth:
        - name: pools
          pool: vg/*
          threshold: 80%
          step: 20%
          maximum: 3GiB
      """;

  @TempDir Path directory;
  private AgentFixture fixture;
  private final SimulatedHost host = new SimulatedHost();
  private HostWorkerHarness agent;

  /// The slow program, and the action to run while it executes.
  private String program = "";

  private Happening meanwhile = _ -> {};

  private interface Happening {
    void during(HostCommand command) throws HostCommandException, InterruptedException;
  }

  private final class Slow implements CommandRunner {
    @Override
    public String host() {
      return host.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      if (command.program().equals(program)) {
        meanwhile.during(command);
      }
      return host.run(command);
    }
  }

  @BeforeEach
  void open() throws IOException, InterruptedException {
    fixture = new AgentFixture(directory);
    fixture.configure(RULES);
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "/home");
    agent = new HostWorkerHarness(fixture, new Slow(), directory, new Random(1));
    assertThat(agent.round()).isEmpty();
    fixture.time.pass(Duration.ofHours(1));
    assertThat(agent.round()).isEmpty();
    fixture.time.pass(Duration.ofMinutes(30));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void aPoolGrowsWhileAVolumeInItIsTrimmed() throws Exception {
    program = "fstrim";
    meanwhile =
        _ -> {
          host.fill("pool", "85.00");
          try {
            agent.work.monitor();
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        };

    agent.work.maintain();

    assertThat(host.named("pool").extents()).isEqualTo(240);
    assertThat(fixture.results("grow.pool-data")).containsExactly(AuditResult.DONE);
    assertThat(fixture.results("volume.trim").getLast()).isEqualTo(AuditResult.DONE);
  }

  private Duration untilCut() throws Exception {
    var began = fixture.time.instant();
    meanwhile =
        command -> {
          fixture.time.pass(command.timeout());
          throw new HostCommandException.TimedOut(command + " did not end in time");
        };
    agent.work.maintain();
    program = "";
    return Duration.between(began, fixture.time.instant());
  }

  @Test
  void aTrimThatHangsIsCutAtItsDeadline() throws Exception {
    program = "fstrim";

    assertThat(untilCut()).isEqualTo(Duration.ofMinutes(10));

    assertThat(
            fixture.runs().last(RecurringHostJob.trim("often"), "host").orElseThrow().succeeded())
        .isFalse();
    fixture.time.pass(Duration.ofHours(1));
    assertThat(agent.round()).isEmpty();
    assertThat(fixture.results("volume.trim").getLast()).isEqualTo(AuditResult.DONE);
    assertThat(fixture.recorder().open("host")).isEmpty();
  }

  @Test
  void aCheckThatHangsIsCutAtItsDeadline() throws Exception {
    program = "e2fsck";

    assertThat(untilCut()).isEqualTo(Duration.ofMinutes(20));

    assertThat(fixture.results("snapshot.verify").getLast()).isEqualTo(AuditResult.FAILED);
    assertThat(host.find("home").isPresent()).isTrue();
    fixture.time.pass(Duration.ofHours(1));
    assertThat(agent.round()).isEmpty();
    assertThat(fixture.results("snapshot.verify").getLast()).isEqualTo(AuditResult.DONE);
  }
}
