package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two installations with the same policy id manage one host without claiming each other's
/// snapshots.
class InstallationsTest {
  @TempDir Path directory;
  private final SimulatedHost host = new SimulatedHost();
  private final List<AgentFixture> places = new ArrayList<>();

  @AfterEach
  void close() throws IOException {
    for (var fixture : places) {
      fixture.close();
    }
  }

  private final class Site {
    private final AgentFixture fixture;
    private final InstallationId installation;
    private final HostWorkerHarness agent;

    Site(String name, int kept) throws IOException {
      var own = Files.createDirectories(directory.resolve(name));
      fixture = new AgentFixture(own);
      places.add(fixture);
      fixture.configure(
          """
          policies:
            - id: nightly
              volumes:
                - name: home
              schedule: 0 * * * *
              retention:
                last: %d
          """
              .formatted(kept));
      installation =
          InstallationId.open(fixture.state().database(), own, new Random(name.hashCode()));
      agent = new HostWorkerHarness(fixture, host, own, new Random(name.hashCode()), installation);
    }

    void hourPasses() throws IOException, InterruptedException {
      fixture.time.pass(Duration.ofHours(1));
      assertThat(agent.round()).isEmpty();
    }

    /// Returns the owner of each snapshot on the host, as seen by this installation.
    List<String> owners() throws Exception {
      return VolumeSelection.snapshots(agent.setup.system().inventory(), Set.of()).stream()
          .map(RetentionCandidate::owner)
          .toList();
    }
  }

  private long snapshots() {
    return host.shape().lines().filter(line -> line.contains("lumeo.policy=nightly")).count();
  }

  @Test
  void eachKeepsItsOwnSnapshotsOfAPolicyThatBothHave() throws Exception {
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "/home");
    var here = new Site("here", 3);
    var there = new Site("there", 1);
    assertThat(here.agent.round()).isEmpty();
    assertThat(there.agent.round()).isEmpty();
    for (int i = 0; i < 3; i++) {
      here.hourPasses();
    }
    assertThat(snapshots()).isEqualTo(3);
    there.hourPasses();

    assertThat(here.owners())
        .containsExactlyInAnyOrder(
            "nightly", "nightly", "nightly", "nightly@" + there.installation.id());
    assertThat(there.owners()).containsOnlyOnce("nightly").hasSize(4);
    assertThat(host.shape())
        .contains(VolumeTags.installation(here.installation.id()))
        .contains(VolumeTags.installation(there.installation.id()));
  }

  @Test
  void snapshotWithoutInstallationBelongsToPolicyOwner() throws Exception {
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "/home");
    host.thin("older", "pool", 100).of("home").tagged("lumeo.managed", "lumeo.policy=nightly");
    assertThat(new Site("here", 3).owners()).containsExactly("nightly");
    assertThat(new Site("there", 3).owners()).containsExactly("nightly");
  }

  @Test
  void aStateKeepsItsInstallation() throws IOException {
    InstallationId first;
    var copy = directory.resolve("backup.db");
    try (var database = StateDatabase.open(directory.resolve("state.db"))) {
      first = InstallationId.open(database, directory, new Random(1));
      assertThat(InstallationId.open(database, directory, new Random(2))).isEqualTo(first);
      database.copyTo(copy);
    }
    try (var restored = StateDatabase.open(copy)) {
      assertThat(InstallationId.in(restored, directory)).contains(first);
    }
  }
}
