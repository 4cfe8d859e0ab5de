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
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Counts the commands that an agent runs on a host: each costs a process, and a round trip if the
/// host is remote.
class AgentCommandCountTest {
  @TempDir Path directory;
  private AgentFixture fixture;
  private HostWorkerHarness agent;
  private final SimulatedHost host = new SimulatedHost();
  private final List<String> ran = new ArrayList<>();

  private final class Counted implements CommandRunner {
    @Override
    public String host() {
      return host.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      boolean hasMany = List.of("lvm", "dmsetup").contains(command.program());
      ran.add(String.join(" ", command.arguments().subList(0, hasMany ? 2 : 1)));
      return host.run(command);
    }
  }

  @BeforeEach
  void open() throws IOException, InterruptedException {
    fixture = new AgentFixture(directory);
    fixture.configure(
        """
        policies:
          - id: hourly
            volumes:
              - name: data
              - name: logs
            schedule: 0 * * * *
        """);
    host.thick("data", 50).with("ext4", "/srv");
    host.thick("logs", 50).with("xfs", "/var/log");
    agent = new HostWorkerHarness(fixture, new Counted(), directory, new Random(1));
    assertThat(agent.round()).isEmpty();
    fixture.time.pass(Duration.ofHours(1));
    assertThat(agent.round()).isEmpty();
    agent.work.monitor(); // picks up the changes from that round's snapshots
    ran.clear();
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void aQuietRoundIsOneCommand() throws Exception {
    fixture.time.pass(Duration.ofSeconds(30));
    agent.work.monitor();
    assertThat(ran).containsExactly("dmsetup status");
  }

  @Test
  void eachSnapshotOfARunTakesSixCommands() throws Exception {
    fixture.time.pass(Duration.ofMinutes(59));
    agent.work.snapshot();
    ran.clear();
    fixture.time.pass(Duration.ofMinutes(1));
    agent.work.snapshot();
    assertThat(ran)
        .containsExactly(
            "lvm fullreport", // Find and validate the snapshots that are due.
            "grep", // Is it found by its UUID at boot?
            "lsblk", // Is it mounted through another device?
            "lvm fullreport",
            "lsblk",
            "lvm vgcfgbackup",
            "lvm lvcreate",
            "lvm fullreport",
            "ls",
            "lsblk", // Is it mounted through another device?
            "lvm fullreport",
            "lsblk",
            "lvm vgcfgbackup",
            "lvm lvcreate",
            "lvm fullreport",
            "lvm fullreport"); // Find expired snapshots.
  }
}
