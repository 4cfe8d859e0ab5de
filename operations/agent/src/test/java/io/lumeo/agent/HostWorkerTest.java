package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.testing.FakeDriver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostWorkerTest {
  /// Records the arguments of all commands.
  private record Recording(CommandRunner real, List<String> arguments) implements CommandRunner {
    @Override
    public String host() {
      return real.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      arguments.addAll(command.arguments());
      return real.run(command);
    }
  }

  @Test
  void aRefreshThatFailsIsTriedAgainAtTheNextPoll(@TempDir Path directory) throws Exception {
    var host = new SimulatedHost();
    var arguments = new ArrayList<String>();
    try (var fixture = new AgentFixture(directory)) {
      fixture.configure("policies: []");
      var work =
          new HostWorkerHarness(fixture, new Recording(host, arguments), directory, new Random(1))
              .work;
      work.monitor();
      arguments.clear();
      work.monitor();
      assertThat(arguments).as("an ordinary poll").doesNotContain("fullreport");

      work.changed(new Change.Trim("v"), false);
      host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
      work.monitor();
      host.heal();
      arguments.clear();
      work.monitor();

      assertThat(arguments).contains("fullreport");
    }
  }

  @Test
  void aRefreshReadsOnlyWhatTheChangesAffect(@TempDir Path directory) throws Exception {
    try (var fixture = new AgentFixture(directory)) {
      fixture.configure("policies: []");
      var scopes = new ArrayList<InventoryScope>();
      var rack =
          new ForwardingStorageSystem(
              new FakeDriver().open("host", Map.of(), directory, fixture.time)) {
            @Override
            public Inventory inventory() throws StorageException {
              return inventory(InventoryScope.ALL);
            }

            @Override
            public Inventory inventory(InventoryScope scope) throws StorageException {
              scopes.add(scope);
              return super.inventory(scope);
            }
          };
      var work =
          new HostWorker(
              AgentFixture.host(rack, new SimulatedHost()),
              fixture.state(),
              new HostWorkerHarness.NoOpMonitoring(),
              new ClockJumpDetector(fixture.time),
              _ -> Optional.empty(),
              () -> false);
      work.monitor();
      scopes.clear();

      for (var name : List.of("a", "b")) {
        work.changed(
            new Change.CreateSnapshot("v", name, null, true, true, new TreeSet<>()), false);
        assertThat(work.refresh()).isTrue();
      }

      assertThat(work.refresh()).isFalse();
      assertThat(scopes)
          .containsExactly(
              InventoryScope.of("v", "v@a").probingContent(),
              InventoryScope.of("v", "v@b").probingContent());
    }
  }

  @Test
  void aFileSystemThatFillsInBurstsGrowsAtEachPoll(@TempDir Path directory) throws Exception {
    try (var fixture = new AgentFixture(directory)) {
      fixture.configure("growth: [{name: h, volume: v, step: 300M, maximum: 2G}]");
      // As on pools and clusters, the plan to grow a file system is never empty.
      var rack =
          new ForwardingStorageSystem(
              new FakeDriver().open("host", Map.of(), directory, fixture.time)) {
            @Override
            public Plan plan(Change change) throws StorageException {
              return super.plan(
                  change instanceof Change.GrowFileSystem
                      ? new Change.SetTags(
                          change.subject(),
                          new TreeSet<>(Set.of(UUID.randomUUID().toString())),
                          new TreeSet<>())
                      : change);
            }
          };
      var contents = FakeDriver.opened("host", directory);
      var volume = contents.thinVolume("upper", "v", 300L << 20);
      var work =
          new HostWorker(
              AgentFixture.host(rack, new SimulatedHost()),
              fixture.state(),
              new HostWorkerHarness.NoOpMonitoring(),
              new ClockJumpDetector(fixture.time),
              _ -> Optional.empty(),
              () -> false);

      for (long mebibytes : List.of(600L, 900L)) {
        assertThat(work.monitor()).isEqualTo(fixture.time.instant().plusSeconds(5));
        contents.write(volume, 280L << 20);
        work.monitor();
        assertThat(contents.contents().volume(volume).orElseThrow().sizeBytes())
            .isEqualTo(mebibytes << 20);
      }
    }
  }
}
