package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A recovered machine equals the lost one, except for what the recovery lists beforehand. Machines
/// are generated, and lost in the middle of a policy's uploads.
@Tag("copies")
@Tag("configuration")
@Tag("service")
@Tag("model")
class RandomMachineRecoveryIT {
  private static final int MIB = BackupRig.MIB;

  /// Every field is in this list or the next, so a new one fails the test until somebody decides.
  private static final Set<String> RESTORED =
      Set.of(
          """
          Volume.uuid Volume.name Volume.kind Volume.sizeBytes Volume.path Volume.data Volume.tags Volume.active Volume.open
          Volume.readOnly Volume.fileSystem Volume.health Volume.capabilities Volume.layout
          Attributes.address Attributes.properties Attributes.exclusiveBytes Attributes.dataPool Attributes.sequence Attributes.alias
          Pool.name Pool.traits Pool.parent Pool.unitBytes Pool.tags Pool.health Pool.capabilities Pool.layout Pool.usable
          Inventory.system Inventory.isStale Inventory.totals
          Configuration.hosts Configuration.repositories Configuration.policies Configuration.trash Configuration.scrub
          Configuration.growth Configuration.overProvisioning Configuration.trim Configuration.monitors Configuration.alerts
          Configuration.channels Configuration.reports Configuration.metrics Configuration.server Configuration.senders Configuration.file
          """
              .strip()
              .split("\\s+", -1));

  /// By the words with which the recovery lists them. Those without words describe the old disk, or
  /// are listed only if they were set.
  private static final Map<String, String> NOT_RESTORED =
      Map.of(
          "attachments and blocked guests", "Attributes.holders",
          "origins and creation times", "Volume.origin Volume.createdAt",
          "the pool's UUID, size", "Volume.pool Pool.uuid Pool.data Pool.metadata Pool.sequence",
          "auto-extend, low-water", "Pool.autoExtend",
          "the state database", "Configuration.state Configuration.database Configuration.audit",
          "",
              "Pool.dataFile Pool.metadataFile Pool.ioErrors Pool.checksums Attributes.damage Attributes.externalOrigin Inventory.takenAt Inventory.devices Inventory.warnings");

  /// The tags that record where a volume came from, and its last backup.
  private static final String PROVENANCE =
      "lumeo\\.(run|origin|clone|installation|restored|backup|backup-history)(=.*)?";

  private static final List<String> SETTINGS =
      List.of(
          "trash: {thin: 3d}",
          "scrub: {readLimit: 5MiB}",
          "monitors: {pollInterval: 20s}",
          "alerts: {repeat: 7h}",
          "senders: [{name: office, maximumAge: 3h}]",
          "overProvisioning: {provisioned: 900%}",
          "server: {names: [storage.example]}",
          "trim: [{name: t, volumes: [{name: v}], schedule: '@weekly'}]",
          "reports: [{name: r, schedule: '@weekly'}]",
          "growth: [{name: g, volume: v, threshold: 70%, step: 8M, maximum: 64M}]",
          "channels: [{name: c, kind: command, command: [/bin/true, 'a: b #']}]");

  @TempDir Path directory;
  private BackupRig rig;
  private String listed = "";

  @BeforeEach
  void createPool() {
    rig =
        new BackupRig(
            directory,
            directory.resolve("repository").toString(),
            ExternalTool.find("restic"),
            4 * MIB);
    rig.ok("backup init offsite REPO");
  }

  @SeededTest(seeds = 4, nightly = 40)
  void everyFieldAndByteComesBackFromOnePointInTime(Random random) throws Exception {

    var names = generate(random);
    rig.ok("policy add %s --name all --daily --backup offsite".formatted(String.join(" ", names)));
    var policies = rig.pool.resolve("conf.d/policies.yaml");
    Files.writeString(
        policies,
        Files.readString(policies)
            .replace(
                "name: offsite",
                "name: offsite, retention: {last: 1, minKeep: 1, daily: 0, weekly: 0, monthly: 0}"));
    rig.runPolicy("all");
    var lost = inventory();
    var configuration = configuration();
    var contents = contents(names);

    for (int runs = random.nextInt(1, 3); runs > 0; runs--) {
      for (var name : names) {
        write(name, random);
      }
      runWithOneFailedUpload(names.get(random.nextInt(names.size())));
    }
    ExternalTool.named("rm").run("-r", rig.pool).expectSuccess();
    listed =
        rig.lumeo("backup restore REPO --all --yes --adopt " + rig.pool).expectSuccess().stderr();

    assertThat(contents(names)).isEqualTo(contents);
    assertThat(listed).contains("the rest of its group");
    compare(lost, inventory());
    compare(configuration, configuration());
    assertThat(inventory().pools().getFirst().data().usedBytes())
        .isLessThanOrEqualTo(lost.pools().getFirst().data().usedBytes() * 5 / 4);
  }

  @Test
  void clonesThatDifferInEverySlotFitOnAnEqualDisk() throws IOException {
    rig.ok("volume resize v 32M");
    rig.write(0, 32 * MIB, new Random(1));
    var names = new ArrayList<>(List.of("v"));
    for (int i = 0; i < 4; i++) {
      names.add("clone" + i);
      rig.ok("volume clone v " + names.getLast());
      try (var pool = ThinVolumeManager.open(PoolFiles.in(rig.pool), null);
          var clone = pool.open(names.getLast())) {
        for (long at = 0; at < 32 * MIB; at += MIB / 2) {
          clone.write(at, MemorySegment.ofArray(names.getLast().getBytes(StandardCharsets.UTF_8)));
        }
      }
    }
    rig.ok("policy add * --name all --daily --backup offsite");
    rig.runPolicy("all");

    var target = directory.resolve("recovered");
    rig.ok("pool create --data-size 40M --dir " + target);
    var command = "backup restore REPO --all --yes " + target;
    var tooSmall = rig.lumeo(command + " --dry-run");
    assertThat(tooSmall.exit()).isNotZero();
    assertThat(tooSmall.stdout()).contains("need about 48 MiB");
    rig.ok("pool extend --data-size 52M --dir " + target);
    rig.ok(command);
    for (var name : names) {
      assertThat(
              Arrays.mismatch(BackupRig.content(target, name), BackupRig.content(rig.pool, name)))
          .isEqualTo(-1);
    }
  }

  @Test
  void aGroupThatWasNeverCompleteIsReported() {
    rig.ok("volume create wal 4M");
    rig.ok("policy add v wal --name all --daily --backup offsite");
    runWithOneFailedUpload("wal");

    var result = rig.lumeo("backup restore REPO --all --yes " + directory.resolve("new"));

    assertThat(result.exit()).isNotZero();
    assertThat(result.stdout()).contains("no backups from one point in time");
  }

  @Test
  void anOlderLargerGroupDisplacesNoNewerOne() throws IOException {
    rig.ok("volume create wal 4M");
    rig.ok("volume create logs 4M");
    rig.ok("policy add v wal logs --name all --weekly --backup offsite");
    rig.ok("policy add v wal --name db --hourly --backup offsite");
    rig.runPolicy("all");
    rig.write(0, new byte[] {1});
    rig.runPolicy("db");
    var target = directory.resolve("new");

    assertThat(rig.lumeo("backup restore REPO --all --yes " + target).expectSuccess().stderr())
        .contains("a common point in time for logs@");
    assertThat(BackupRig.content(target, "v")[0]).isEqualTo((byte) 1);
  }

  @Test
  void aResumedRecoveryCompletesTheGroupThatItBegan() throws IOException {
    rig.ok("volume create wal 4M");
    rig.ok("policy add v wal --name all --daily --backup offsite");
    rig.runPolicy("all");
    var target = directory.resolve("new");
    rig.ok("backup restore REPO --all --yes " + target);
    rig.ok("volume delete wal --now --yes --dir " + target);
    rig.write("wal", 0, new byte[] {1});
    rig.runPolicy("all");

    rig.ok("backup restore REPO --all --yes " + target);

    assertThat(BackupRig.content(target, "wal")[0]).isZero();
  }

  private List<String> generate(Random random) throws IOException {
    rig.write(0, 3 * MIB, random);
    var names = new ArrayList<>(List.of("v"));
    for (int i = random.nextInt(2, 5); i > 0; i--) {
      var name = "volume" + i;
      rig.ok(
          random.nextBoolean()
              ? "volume create %s %dM".formatted(name, random.nextInt(4, 9))
              : "volume clone %s %s".formatted(names.get(random.nextInt(names.size())), name));
      names.add(name);
      write(name, random);
      for (var command :
          List.of(
              "volume set %s quota=9M",
              "volume set %s --add-tag team=a",
              "volume set %s --add-tag lumeo.csi.name=1f",
              "volume set %s max-iops=500",
              "volume grant %s --user nobody",
              "volume resize %s +1M",
              "snapshot create %s")) {
        if (random.nextBoolean()) {
          rig.ok(command.formatted(name));
        }
      }
    }
    rig.ok(
        "pool set commit-period=%d discard=%s"
            .formatted(random.nextInt(2, 9), random.nextBoolean() ? "ignore" : "nopassdown"));
    Files.write(
        rig.pool.resolve("conf.d/more.yaml"),
        SETTINGS.stream().filter(_ -> random.nextInt(4) > 0).toList());
    return names;
  }

  private void write(String name, Random random) throws IOException {
    var bytes = new byte[random.nextInt(1, 100_000)];
    random.nextBytes(bytes);
    rig.write(name, random.nextInt(3 * MIB), bytes);
  }

  /// Leaves the repository as a kill between two uploads does, and also lets retention run on that.
  private void runWithOneFailedUpload(String name) {
    var mark =
        new DamageMark(new VolumeRange(0, 1024), DamageMark.UNKNOWN, DamageMark.UNKNOWN).tag();
    rig.ok("volume set %s --add-tag %s".formatted(name, mark));
    assertThatThrownBy(() -> rig.runPolicy("all")).hasMessageContaining("damaged");
    rig.ok("volume set %s --remove-tag %s".formatted(name, mark));
  }

  private Map<String, String> contents(List<String> names) throws IOException {
    var checksums = new TreeMap<String, String>();
    for (var name : names) {
      checksums.put(name, Sha256.hex(BackupRig.content(rig.pool, name)));
    }
    return checksums;
  }

  private Inventory inventory() throws StorageException {
    var all =
        new PoolStorageSystem(
                "local",
                DirectoryPoolStorageSystem.files(rig.pool),
                directory.resolve("state"),
                InstantSource.system(),
                new Random(0))
            .inventory();
    return all.withVolumes(
        all.volumes().stream()
            .filter(volume -> !volume.isSnapshot())
            .map(volume ->
                volume.withTags(
                    new TreeSet<>(
                        volume.tags().stream().filter(tag -> !tag.matches(PROVENANCE)).toList())))
            .toList());
  }

  /// The recovery stores the repository's password in a file of its own.
  private Configuration configuration() throws IOException {
    var file = new ConfigurationFile(rig.pool.resolve("lumeo.yaml"));
    return file.parse(
        file.sources().stream()
            .map(source ->
                new ConfigSourceFile(
                    source.file(),
                    source.text().replaceAll("passwordFile: \\S+", "passwordFile: /password")))
            .toList());
  }

  private void compare(Object lost, Object recovered) throws ReflectiveOperationException {
    for (var component : lost.getClass().getRecordComponents()) {
      var field = lost.getClass().getSimpleName() + "." + component.getName();
      var before = component.getAccessor().invoke(lost);
      var after = component.getAccessor().invoke(recovered);
      switch (field) {
        case "Volume.attributes" -> compare(before, after);
        case "Pool.properties" ->
            assertThat(((PropertyValues) after).keptBy(Property.Operation.BACKUP))
                .isEqualTo(((PropertyValues) before).keptBy(Property.Operation.BACKUP));
        case "Inventory.volumes", "Inventory.pools" -> {
          assertThat((List<?>) after).hasSameSizeAs((List<?>) before);
          for (int i = 0; i < ((List<?>) before).size(); i++) {
            compare(((List<?>) before).get(i), ((List<?>) after).get(i));
          }
        }
        default -> {
          if (RESTORED.contains(field)) {
            assertThat(after).as(field).isEqualTo(before);
          } else {
            assertThat(NOT_RESTORED.entrySet())
                .as("restore %s, or list it in RecoveryPlan.differences", field)
                .anyMatch(entry ->
                    List.of(entry.getValue().split(" ", -1)).contains(field)
                        && listed.contains(entry.getKey()));
          }
        }
      }
    }
  }
}
