package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.testing.FakeDriver;
import io.lumeo.testing.RecordCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A host that has LVM, and is set up for a system of another kind.
class DiscoveredSystemTest {
  private static final String FULL = "Data of shelf upper on rack";

  @TempDir Path directory;

  private final SimulatedHost host = new SimulatedHost();
  private HostFixture lumeo;

  /// Registered in `META-INF/services`. Its basic inventory omits volume usage.
  public static final class RackDriver implements StorageDriver {
    @Override
    public String kind() {
      return "rack";
    }

    @Override
    public Map<String, String> options() {
      return Map.of("room", "where it stands; this one if left out");
    }

    @Override
    public boolean matchesLocalSystem(Map<String, String> options) {
      return !options.containsKey("room");
    }

    @Override
    public StorageSystem open(
        String name, Map<String, String> options, Path state, InstantSource clock)
        throws StorageException {
      return new ForwardingStorageSystem(new FakeDriver().open(name, options, state, clock)) {
        @Override
        public Inventory inventory(InventoryScope scope) throws StorageException {
          return scope.probesContent() ? inventory() : basicInventory();
        }

        @Override
        public Inventory basicInventory() throws StorageException {
          var all = inventory();

          var bare =
              all.volumes().stream()
                  .map(it -> RecordCopy.of(it).set(Volume::data).to(null).build())
                  .toList();
          return all.withVolumes(bare);
        }
      };
    }
  }

  @BeforeEach
  void make() {
    lumeo = new HostFixture(directory, host);
    lumeo.found.add(
        new HostSettings("rack", new HostSettings.DriverLocation(new RackDriver(), Map.of())));
  }

  private void configure(String hosts) throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        "state: %1$s/state\naudit: {file: %1$s/audit.jsonl}\n%2$s\n".formatted(directory, hosts));
  }

  private void fill() {
    lumeo.ok("volume create rack:upper/huge 2G");
    var rack = FakeDriver.opened("rack", directory.resolve("state"));
    rack.write(rack.contents().volume("upper/huge").orElseThrow().uuid(), 1000L << 20);
  }

  @Test
  void theDoctorExaminesItFoundOrConfigured() throws IOException {
    assertThat(lumeo.run("doctor").out()).contains("checked: local, rack");
    fill();
    assertThat(lumeo.run("doctor").out()).contains(FULL);
    assertThat(lumeo.run("doctor", "--nagios").out()).startsWith("LUMEO CRITICAL");
    assertThat(lumeo.run("doctor", "local").out()).doesNotContain(FULL);

    configure("hosts: [{name: rack, kind: rack}]");
    lumeo.found.clear();
    assertThat(lumeo.run("doctor").out()).contains(FULL);
    lumeo.hasLvm = false;
    assertThat(lumeo.run("doctor").exitCode()).isEqualTo(14);
  }

  @Test
  void doctorListsOmissions() throws IOException {
    configure("hosts: [{name: mine, kind: rack}, {name: db, kind: lvm, ssh: db1}]");

    assertThat(lumeo.run("doctor").out().lines())
        .endsWith("checked: local, mine", "to check db too, run: lumeo doctor db");
  }

  @Test
  void anotherOfItsKindDoesNotHideIt() throws IOException {
    configure("hosts: [{name: far, kind: rack, room: cellar}]");
    fill();

    assertThat(lumeo.ok("pool list")).contains("far:upper", "rack:upper");
    assertThat(lumeo.run("doctor").out()).contains(FULL, "checked: local, far, rack");

    configure("hosts: [{name: mine, kind: rack}]");
    assertThat(lumeo.ok("pool list")).contains("mine:upper").doesNotContain("rack:");
  }

  @Test
  void aSystemThatDoesNotAnswerIsNoAllClearAndHidesNoOther() {
    host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
    assertThat(lumeo.run("doctor", "--nagios").out()).startsWith("LUMEO UNKNOWN");
    fill();

    host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
    var outcome = lumeo.run("doctor");

    assertThat(outcome.out())
        .contains(FULL, "to check this machine's LVM too, run: lumeo doctor local");
    assertThat(outcome.exitCode()).isEqualTo(15);
  }

  private void followAdvice(String volume) throws IOException {
    Files.deleteIfExists(directory.resolve("lumeo.yaml"));
    var said = lumeo.run("policy", "add", volume, "--hourly").err();
    configure(said.replaceFirst("(?s).*'(hosts: .*)' and see .*", "$1"));
    assertThat(lumeo.ok("policy add %s --hourly --dry-run".formatted(volume))).contains("policy");
  }

  @Test
  void theAdvisedConfigurationHasTheSystemThatWasAddressed() throws IOException {
    host.pool("pool", 200);
    host.thin("data", "pool", 50);
    followAdvice("rack:upper/books");
    followAdvice("local:vg/data");
    followAdvice("me@db1:vg/data");
    lumeo.hasLvm = false;
    followAdvice("upper/books");
  }

  @Test
  void systemMissingFromConfigurationSuggestsEntry() throws IOException {
    var add = "policy add rack:upper/books --hourly --dry-run";
    var others = "{name: here, kind: lvm}, {name: far, kind: rack, room: cellar}";
    configure("hosts: [%s]".formatted(others));
    lumeo.fails(
        3, "add '{name: rack, kind: rack}' to 'hosts' in " + directory.resolve("lumeo.yaml"), add);

    configure("hosts: [%s, {name: rack, kind: rack}]".formatted(others));
    assertThat(lumeo.ok(add)).startsWith("would add policy");

    configure("hosts: [{name: mine, kind: rack}]");
    lumeo.fails(3, "use mine: instead of rack:", add);
  }

  @Test
  void poolWidePolicyIsNamedAfterPool() throws IOException {
    configure("hosts: [{name: rack, kind: rack}]");

    assertThat(lumeo.ok("policy add rack:upper/* --daily --dry-run")).contains("policy 'upper'");
  }

  @Test
  void listsHaveItAndRefusalsNameIt() {
    assertThat(lumeo.ok("pool list")).contains("rack:upper");
    assertThat(lumeo.ok("volume list")).contains("rack:upper/books");
    lumeo.fails(3, "add its prefix ('rack:')", "volume create upper/mine 32M");
    lumeo.fails(3, "did you mean rack:?", "volume list rack");
    lumeo.fails(3, "pool or volume nope does not exist on rack", "volume list rack:nope");
  }

  @Test
  void exactListShowsVolumeUsage() {
    assertThat(lumeo.ok("volume list rack:")).containsPattern("512 MiB +- ");
    assertThat(lumeo.ok("volume list rack: --exact")).containsPattern("512 MiB +\\d");
  }

  @Test
  void originIsDistinguishedFromVolumeWithSameName() {
    lumeo.ok("volume create rack:lower/maps 8M");
    lumeo.ok("snapshot create rack:upper/books base");
    lumeo.ok("snapshot create rack:lower/maps base");
    lumeo.ok("volume clone rack:upper/books@base copy");

    assertThat(lumeo.ok("volume list rack:copy")).contains(" upper/books@base ");
  }
}
