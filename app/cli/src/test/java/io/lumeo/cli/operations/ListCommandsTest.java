package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.Agent;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.alerts.AlertEngine;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.local.HostResolver;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.Slow;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the list commands with a local pool, local LVM, a second configured pool and an
/// unreachable host.
class ListCommandsTest {
  @TempDir Path directory;
  private HostFixture lumeo;

  @BeforeEach
  void haveSomethingEverywhere() throws IOException {
    lumeo = new HostFixture(directory, HostFixture.example());
    lumeo.environment.put("PWD", directory.toString());
    lumeo.ok("pool create --data-size 64M --dir " + directory.resolve("lumeo-data"));
    lumeo.ok("pool create --data-size 64M --dir " + directory.resolve("images"));
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        hosts:
          - {name: images, kind: pool, directory: %1$s/images}
        """
            .formatted(directory));
    lumeo.ok("volume create photos 1G");
    write(3);
    lumeo.ok("snapshot create photos@monday");
    write(1);
    lumeo.ok("volume create images:base 1G");
  }

  private void write(int blocks) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory.resolve("lumeo-data")), null);
        var device = volumes.open("photos");
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(blocks * 65536L).fill((byte) 7));
    }
  }

  @Test
  void volumeListShowsEverythingIHaveWithAddressesThatCanBePasted() throws IOException {
    var list = lumeo.ok("volume list");
    var addresses = list.lines().skip(1).map(line -> line.split(" ", 2)[0]).toList();
    assertThat(addresses).contains("photos", "local:vg/home", "images:base");
    assertThat(list).doesNotContain("lumeo.managed");
    assertThat(lumeo.ok("volume list -o wide")).doesNotContain("lumeo.managed");
    assertThat(lumeo.ok("volume list -o json")).contains("lumeo.managed");
    for (var address : addresses) {
      assertThat(lumeo.ok("volume list " + address)).hasLineCount(2).contains(address);
    }
    assertThat(lumeo.ok("snapshot list")).contains("\nphotos@monday ", "local:vg/home@home-snap");
    assertThat(lumeo.ok("pool list")).contains("\npool ", "local:vg/pool", "images:pool");
    assertThat(lumeo.ok("volume list images:")).hasLineCount(2);
    assertThat(lumeo.ok("volume list --system images")).hasLineCount(2);

    lumeo.addSilentHost();
    var partly = lumeo.run("volume", "list");
    assertThat(partly.exitCode()).isZero();
    assertThat(partly.out()).isEqualTo(list);
    assertThat(partly.err()).startsWith("lumeo: skipping silent: ").hasLineCount(1);
    lumeo.fails(9, "does not answer", "volume list silent:");
    lumeo.fails(
        9, "does not answer", "trash list"); // otherwise it would report the whole trash as empty
  }

  @Test
  void volumeListWarnsOfTheFullPoolsOfTheListedVolumes() throws IOException {
    assertThat(lumeo.run("volume", "list").err()).isEmpty();

    write(1024 - 3); // the snapshot has the other blocks

    assertThat(lumeo.run("volume", "list").err()).contains("is full").hasLineCount(1);
    assertThat(lumeo.run("volume", "list", "images:").err()).isEmpty();
  }

  @Test
  void theCommandsOfHostShowNameTheirSystem() {
    lumeo.ok("pool set read-only=true");
    lumeo.ok("pool set images: read-only=true");

    assertThat(lumeo.ok("system show"))
        .contains(
            "'lumeo pool set read-only=false --dir %s'".formatted(directory.resolve("lumeo-data")));
    assertThat(lumeo.ok("system show images"))
        .contains(
            "'lumeo pool set read-only=false --dir %s'".formatted(directory.resolve("images")));
  }

  @Test
  @Slow
  void reclaimableSpaceOfALargePoolIsComputedOnDemandAndShownWithAge() {
    assertThat(lumeo.ok("volume list")).containsPattern("photos .* 192 KiB +64 KiB +64 KiB +- ");
    lumeo.ok("volume create empty 1M");
    for (int i = 0; i < 200; i++) {
      lumeo.ok("snapshot create empty s" + i);
    }
    assertThat(lumeo.ok("volume list"))
        .containsPattern("photos +volume +1 GiB +192 KiB +unknown +unknown ");
    assertThat(lumeo.ok("volume list photos --exact"))
        .containsPattern("192 KiB +64 KiB +64 KiB +- ");
    lumeo.now = lumeo.now.plusSeconds(20);
    assertThat(lumeo.ok("volume list"))
        .containsPattern("photos .* 192 KiB +64 KiB \\(<1 min ago\\) +64 KiB \\(<1 min ago\\)");
    lumeo.now = lumeo.now.plus(Duration.ofHours(3));
    assertThat(lumeo.ok("volume list"))
        .containsPattern("photos .* 192 KiB +64 KiB \\(3 h ago\\) +64 KiB \\(3 h ago\\)");
  }

  @Test
  void volumeExportGivesADeviceToAVirtualMachine() {
    assertThat(lumeo.ok("volume export local:vg/home"))
        .startsWith("/dev/vg/home\n")
        .contains(
            "file=/dev/vg/home,format=raw", "<disk type='block'", "<source dev='/dev/vg/home'/>");
    var images = directory.resolve("images");
    lumeo.fails(15, "run: lumeo up " + directory.resolve("lumeo-data"), "volume export photos");
    lumeo.fails(15, "run: lumeo up " + images, "volume export images:base");
    lumeo.fails(15, "run: lumeo up " + images, "volume export %s:base".formatted(images));
    lumeo.ok("lvm volume deactivate vg/home");
    lumeo.fails(15, "lumeo lvm volume activate local:vg/home", "volume export local:vg/home");
  }

  @Test
  void mountAndUmountTakeTheAddressesOfTheList() {
    lumeo.now = Instant.now(); // snapshot timestamps come from the system clock

    var images = directory.resolve("images");
    lumeo.fails(15, "no server is running for " + images, "volume mount images:base " + directory);
    lumeo.fails(3, "'base' is not mounted", "volume umount images:base");
    lumeo.ok("snapshot create images:base@monday");
    lumeo.fails(3, "'monday' is not mounted", "volume umount images:base@latest");
    lumeo.fails(3, "snapshot web@monday does not exist", "volume umount images:web@monday");
    assertThat(lumeo.run("volume", "umount", "local:vg/home").err())
        .contains("'home' is not mounted");
  }

  @Test
  void aPoolThatIsNearlyFullIsNotCalledOk() throws IOException {
    assertThat(lumeo.ok("pool list")).containsPattern("\npool +ok ");
    write(840);
    assertThat(lumeo.ok("status")).containsPattern("\npool +warning ");
    write(940);
    assertThat(lumeo.ok("df")).containsPattern("\npool +critical ");
    assertThat(lumeo.run("status").exitCode()).isEqualTo(14);
    assertThat(lumeo.ok("system show")).containsPattern("\npool .* critical ");
    assertThat(lumeo.fields("pool show"))
        .containsEntry("state", "ok")
        .containsEntry("status", "critical");
  }

  @Test
  void typosGetSuggestions() {
    lumeo.fails(3, "not a volume; delete it with: lumeo snapshot delete monday", "rm monday");
    lumeo.fails(2, "did you mean '--file note'?", "snapshot restore photos@monday note");
  }

  @Test
  void growingAWrittenVolumeRemindsOfItsFileSystem() {
    assertThat(lumeo.ok("volume grow photos +1G"))
        .contains("resized to 2 GiB", "grows when Lumeo mounts it");
    assertThat(lumeo.ok("volume grow images:base +1G"))
        .doesNotContain("grows when Lumeo mounts it");
  }

  @Test
  void theRecordIsSearchedByAnAddressAsListsPrintIt() throws IOException {
    lumeo.ok("pool create --data-size 64M --dir " + directory.resolve("spare"));
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        "  - {name: spare, kind: pool, directory: %s/spare}\n".formatted(directory),
        StandardOpenOption.APPEND);
    lumeo.ok("volume create spare:base 1G");

    for (var address : List.of("images:base", "images:pool/base", directory + "/images:base")) {
      assertThat(lumeo.ok("audit list --target " + address))
          .containsPattern(" volume.create +base +done +images: ")
          .doesNotContain("spare");
    }
    assertThat(lumeo.ok("audit list --target %s/lumeo-data:photos@monday".formatted(directory)))
        .isEqualTo(lumeo.ok("audit list --target monday"));
    lumeo.fails(3, "system far is not in any known configuration", "audit list --target far:base");
    lumeo.fails(2, "names only a system", "audit list --target images:");
  }

  @Test
  void reportCoversAllOrOneSystemAndWarnsWithoutAgent() throws IOException, InterruptedException {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(file, Files.readString(file).replace("images", "lumeo-data"));
    var parts = agentDependencies(lumeo.processEnvironment());
    Agent.open(file, parts).close();

    var report = lumeo.run("report", "--config", file.toString());

    assertThat(report.out()).contains("### lumeo-data");
    assertThat(report.err()).contains("no agent is running");

    var pool =
        "hosts:\n  - {name: images, kind: pool, directory: %s/images}\n".formatted(directory);
    Files.writeString(file, Files.readString(file).replace("hosts:\n", pool));
    for (var system : List.of("images:", directory + "/images:")) {
      assertThat(lumeo.run("report", system, "--config", file.toString()).out())
          .contains("### images", "systems reachable: 1 of 1")
          .doesNotContain("### lumeo-data");
    }
    lumeo.fails(3, "system far is not in any known configuration", "report far:");
  }

  @Test
  void alertsAreFlaggedAsStaleWithoutAgent() throws IOException {
    var command = "alerts list --config " + directory.resolve("lumeo.yaml");
    var settings =
        new AlertSettings(
            BuiltInAlertRules.defaults(),
            List.of(),
            new AlertSettings.Routes(List.of(), Map.of()),
            Duration.ofHours(4),
            Duration.ZERO);
    var context =
        new NotificationChannelContext(
            _ -> {
              throw new AssertionError();
            },
            (_, _, _) -> {
              throw new AssertionError();
            },
            () -> HostFixture.NOW);
    var labels = Map.of("host", "images", "vg", "vg", "pool", "", "lv", "full");
    Files.createDirectories(directory.resolve("state"));
    try (var database = StateDatabase.open(directory.resolve("state/state.db"))) {
      new AlertEngine(
              database, new AlertEngine.Config(settings, List.of(), Map.of()), context, _ -> {})
          .evaluate(
              List.of(Metric.SNAPSHOT_COW_USED_RATIO.of(labels, 0.95)), _ -> Optional.empty());
      assertThat(lumeo.ok(command)).contains("95 %");
    }
    var stopped = lumeo.run(command.split(" ", -1));
    assertThat(stopped.out()).contains("95 %");
    assertThat(stopped.err())
        .hasLineCount(1)
        .contains("no agent is running", HostFixture.NOW.toString());

    Files.writeString(
        directory.resolve("lumeo.yaml"),
        "  - {name: own, kind: pool, directory: %s/lumeo-data}\n".formatted(directory),
        StandardOpenOption.APPEND);
    assertThat(lumeo.run((command + " images:").split(" ", -1)).out()).contains("95 %");
    assertThat(lumeo.ok(command + " own:")).doesNotContain("95 %");
  }

  private static Agent.Dependencies agentDependencies(ProcessEnvironment environment) {
    return new Agent.Dependencies(
        environment.time(),
        environment.random(),
        new HostResolver(environment).hostFactory(),
        agentState -> AgentMonitoring.open(agentState, "1"),
        environment.secrets());
  }
}
