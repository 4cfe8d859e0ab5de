package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.Agent;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.HostResolver;
import io.lumeo.service.local.LocalStateSession;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Policies, auditing and auto-extension on a real Lumeo pool that no server has open.
class NativePoolOperationsTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private final List<List<String>> programs = new ArrayList<>();
  private HostFixture lumeo;
  private Path pool;

  @BeforeEach
  void make() throws IOException {
    lumeo =
        new HostFixture(
            directory,
            ScriptedCommandRunner.answering(command -> {
              programs.add(command.arguments());
              return ScriptedCommandRunner.success("");
            }));
    // Snapshot timestamps come from the system clock.
    lumeo.now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    pool = Files.createDirectory(directory.resolve("images"));
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 32L * MIB, 4L * MIB, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(pool), format)) {
      volumes.createVolume("web", 64L * MIB, Set.of(), null, null);
      volumes.createVolume("scratch", MIB, Set.of(), null, null);
    }
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit:
          file: %1$s/audit.jsonl
        metrics:
          port: 0
        hosts:
          - name: images
            kind: pool
            directory: %2$s
        policies:
          - id: nightly
            volumes:
              - pool: pool
                name: web
            schedule: "@daily"
            retention:
              daily: 0
              weekly: 0
              monthly: 0
              last: 1
              minKeep: 1
            before:
              - command: [/bin/quiesce, web]
        growth:
          - name: pools
            pool: pool
            threshold: 80%%
            step: 16MiB
            maximum: 40MiB
        trim:
          - name: weekly
            volumes:
              - name: web
            schedule: 0 3 * * 6
        """
            .formatted(directory, pool));
  }

  private void write(int firstMib, int mib, int value) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
        var web = volumes.open("web")) {
      var bytes = MemorySegment.ofArray(new byte[mib * MIB]).fill((byte) value);
      web.write((long) firstMib * MIB, bytes);
      web.flush();
    }
  }

  private List<?> volumes() throws IOException {
    return (List<?>) lumeo.fields("system show --system images").get("volumes");
  }

  private List<String> snapshots() throws IOException {
    return volumes().stream()
        .map(Map.class::cast)
        .filter(volume -> volume.get("kind").equals("thin-snapshot"))
        .map(volume -> String.valueOf(volume.get("name")))
        .sorted()
        .toList();
  }

  private long dataBytes() throws IOException {
    var found = (List<?>) lumeo.fields("system show --system images").get("pools");
    var data = (Map<?, ?>) ((Map<?, ?>) found.getFirst()).get("data");
    return (Long) data.get("sizeBytes");
  }

  /// Commands are audited even when the pool is offline.
  @Test
  void manualChangesAreAudited() throws IOException {
    lumeo.ok("volume resize web 128M --dir " + pool);
    lumeo.ok("snapshot create web monday --dir " + pool);
    lumeo.ok("volume delete scratch --yes --dir " + pool);

    var record = (List<?>) Objects.requireNonNull(lumeo.json("audit list"));

    assertThat(record)
        .map(Map.class::cast)
        .extracting(line -> line.get("verb") + " " + line.get("result"))
        .containsExactly(
            "volume.delete done",
            "begin.volume.delete done",
            "snapshot.create done",
            "begin.snapshot.create done",
            "volume.extend done",
            "begin.volume.extend done");
    var resized = (Map<?, ?>) record.get(4);
    assertThat(String.valueOf(resized.get("actor"))).startsWith("uid:");
    assertThat(resized.get("source")).isEqualTo("local");
    assertThat(String.valueOf(resized.get("before"))).contains("=" + 64L * MIB);
    assertThat(String.valueOf(resized.get("after"))).contains("=" + 128L * MIB);
    assertThat(String.valueOf(resized.get("targets"))).matches("\\[[0-9a-f-]{36}]");
  }

  @Test
  void theAuditLogNamesSnapshotsWithTheirVolumes() throws IOException {
    lumeo.ok("snapshot create web monday --dir " + pool);
    lumeo.ok("snapshot delete web@monday --now --yes --dir " + pool);

    assertThat(lumeo.ok("audit list"))
        .containsPattern("snapshot.create +web@monday ")
        .containsPattern("snapshot.purge +web@monday ");
  }

  @Test
  void aRepositoryInThePoolsDirectoryIsRefused() throws IOException {
    lumeo.environment.put("RESTIC_PASSWORD", "secret");
    lumeo.run("backup init %s-old --dir %1$s".formatted(pool).split(" "));
    Files.move(Path.of(pool + "-old"), Path.of(pool + "/old"));
    assertThat(lumeo.run("backup init old %s/old --dir %1$s".formatted(pool).split(" ")).out())
        .contains("add one elsewhere with 'lumeo backup init NAME ADDRESS --dir")
        .doesNotContain("policy add");
    for (var command :
        List.of(
            "backup init %s/new --dir %1$s",
            "backup create web %s/new/first --dir %1$s",
            "backup init inside %s/new --dir %1$s",
            "backup create web old --dir %s",
            "policy add web --daily --backup old --dir %s")) {
      assertThat(lumeo.run(command.formatted(pool).split(" ")).err())
          .as(command)
          .contains("is in the pool's directory, so its backups would be lost");
    }
    assertThat(Path.of(pool + "/new")).doesNotExist();
    assertThat(Path.of(pool + "/old/snapshots"))
        .satisfiesAnyOf(
            it -> assertThat(it).doesNotExist(), it -> assertThat(it).isEmptyDirectory());
    assertThat(lumeo.run("policy", "list", "--dir", pool.toString()).out()).doesNotContain("old");
    assertThat(
            lumeo
                .run("backup init %s-beside --dry-run --dir %1$s".formatted(pool).split(" "))
                .err())
        .isEmpty();
  }

  @Test
  void theRecordIsReadAndSearchedByNames() throws IOException {
    lumeo.ok("volume create photos 1M --dir " + pool);
    lumeo.ok("snapshot create photos monday --dir " + pool);
    lumeo.ok("volume delete scratch --yes --dir " + pool);
    lumeo.ok("trash restore scratch --dir " + pool);
    lumeo.ok("volume rename web www --keep-references --dir " + pool);

    assertThat(lumeo.ok("audit list --all"))
        .containsPattern(" volume.create +photos +done")
        .containsPattern(" snapshot.create +photos@monday +done")
        .containsPattern(" begin.volume.delete +scratch +started")
        .contains("'scratch' is in the trash until", "'scratch' is restored")
        .doesNotContain("lumeo-trash-")
        .doesNotContainPattern("[0-9a-f-]{36}");
    assertThat(lumeo.ok("audit list --all --target photos"))
        .containsSubsequence(" snapshot.create", " begin.snapshot.create", " volume.create")
        .doesNotContain("scratch");
    assertThat(lumeo.ok("audit list --target monday")).contains(" snapshot.create");
    assertThat(lumeo.ok("audit list --target photos@monday")).contains(" snapshot.create");
    assertThat(lumeo.ok("audit list --target www")).contains(" volume.rename");
    assertThat((List<?>) lumeo.json("audit list --target scratch --limit 3")).hasSize(3);
    assertThat(lumeo.json("audit list --target photo")).isEqualTo(List.of());
  }

  @Test
  void forecastDoesNotAdviseExtendingNearlyEmptyStorage() throws IOException {
    assertThat(lumeo.ok("forecast --system images"))
        .contains("metadata")
        .doesNotContain("To add space");
    write(0, 20, 1);
    assertThat(lumeo.ok("forecast --system images")).contains("To add space for the data");
  }

  @Test
  void changeIsRejectedIfAuditFails() throws IOException {
    Files.deleteIfExists(directory.resolve("audit.jsonl"));
    Files.createDirectory(directory.resolve("audit.jsonl"));

    assertThat(lumeo.run("volume", "delete", "scratch", "--yes", "--dir", pool.toString()).err())
        .contains("rejected because it cannot be audited");
    assertThat(lumeo.ok("volume list --dir " + pool)).contains("scratch");
  }

  @Test
  void verifyNamesAChangeThatHasNoOutcome() throws IOException {
    var configuration = ConfigurationFile.of(null, lumeo.processEnvironment()).read();
    try (var workplace =
        LocalStateSession.open(lumeo.processEnvironment(), Optional.of(configuration), false)) {
      var pending =
          workplace.begin(
              AuditEntry.of("uid:0", "local", "volume.delete", AuditResult.DONE, "")
                  .withTargets(List.of("volumes/web"), ""));
      assertThat(lumeo.ok("audit verify"))
          .contains("without a recorded outcome: record 1 (volume.delete volumes/web by uid:");

      pending.end(List.of());
    }
    assertThat(lumeo.ok("audit verify")).doesNotContain("outcome");
  }

  /// Uses the name that 'lumeo snapshot list' prints.
  @Test
  void aHeldSnapshotIsDeletedOnlyOnceItIsReleased() throws IOException {
    lumeo.ok("snapshot create web monday --dir " + pool);
    assertThat(lumeo.ok("snapshot hold images:monday --by anna"))
        .contains("'monday' is held by anna");
    for (var how : List.of("--yes", "--dry-run")) {
      lumeo.fails(4, "monday is held by anna", "snapshot delete monday --dir " + pool + " " + how);
    }
    lumeo.fails(4, "monday is held by anna", "pool message delete 2 --yes --dir " + pool);
    assertThat(lumeo.ok("snapshot release images:monday --by anna"))
        .contains("'monday' is released by anna");
    lumeo.ok("snapshot delete monday --yes --dir " + pool);
    lumeo.fails(3, "monday on images is in the trash", "snapshot hold images:monday --by anna");
  }

  @Test
  void itIsShownAsAHostIs() {
    assertThat(lumeo.ok("system show --system images"))
        .containsPattern("pool +lumeo-pool +32 MiB")
        .containsPattern("pool/web +thin +64 MiB");
    assertThat(lumeo.ok("system usage --system images")).contains("pool/web");
    lumeo.fails(13, "a Lumeo pool", "lvm volume deactivate pool/web --system images");
  }

  @Test
  void policyCreatesSnapshotAndRetentionExplainsKeepingIt() throws IOException {
    write(0, 4, 7);
    assertThat(lumeo.ok("policy run nightly --dry-run"))
        .containsPattern("images +pool/web +dry-run +would ");
    assertThat(snapshots()).isEmpty();

    assertThat(lumeo.ok("policy run nightly")).containsPattern("images +pool/web +done ");
    assertThat(programs).containsExactly(List.of("/bin/quiesce", "web"));
    var first = snapshots().getFirst();
    assertThat(first).startsWith("web-nightly-");
    assertThat(lumeo.ok("system show --system images"))
        .containsPattern(first + " +thin-snapshot .*policy nightly");
    lumeo.now = lumeo.now.plusSeconds(60);
    assertThat(lumeo.ok("policy explain nightly"))
        .containsPattern("images +pool/web +" + first + " +\\S+ +.*keep");

    assertThat(lumeo.ok("policy run nightly")).containsPattern(first + " +done ");
    assertThat(snapshots()).anyMatch(name -> name.startsWith("lumeo-trash-"));
    assertThat(lumeo.ok("trash list --system images")).contains(first);
    lumeo.ok("trash restore pool/" + first + " --system images");
    assertThat(snapshots()).hasSize(2).contains(first);
    assertThat(lumeo.ok("audit verify")).contains("are intact");
  }

  @Test
  void thePoolGrowsUpToItsMaximum() throws IOException {
    assertThat(lumeo.ok("auto-extend explain")).containsPattern("images +pool data +nothing ");
    write(0, 28, 7);
    assertThat(lumeo.ok("auto-extend explain")).containsPattern("images +pool data +grow ");
    assertThat(lumeo.ok("auto-extend run")).containsPattern("images +pool data +done ");
    assertThat(dataBytes()).isEqualTo(40L * MIB);
    write(28, 10, 7);
    lumeo.now = lumeo.now.plus(Duration.ofHours(1));
    assertThat(lumeo.run("auto-extend", "run").out())
        .containsPattern("images +pool data +refused ");
    assertThat(dataBytes()).isEqualTo(40L * MIB);
  }

  @Test
  void trimReclaimsZeroBlocks() throws IOException {
    write(0, 8, 7);
    write(0, 8, 0);
    assertThat(lumeo.ok("volume trim --schedule weekly"))
        .containsPattern("images +pool/web +done ")
        .contains("8 MiB reclaimed");
  }

  @Test
  void restoringInPlaceAsksFirst() {
    lumeo.ok("snapshot create images:web@old");

    lumeo.fails(2, "consume the snapshot", "snapshot rollback images:web@old --consume");
  }

  @Test
  void itsLocksAreWhereTheAgentHasThem() {
    lumeo.ok("volume rename pool/scratch spare --system images");
    assertThat(directory.resolve("state/locks/images")).isDirectory();
  }

  @Test
  void theAgentLetsItGrow() throws Exception {
    write(0, 28, 7);
    var parts =
        new Agent.Dependencies(
            TimeSource.system(),
            new Random(1),
            this::open,
            agentState -> AgentMonitoring.open(agentState, "test"),
            new SecretReader(_ -> Optional.empty()));
    try (var agent = Agent.open(directory.resolve("lumeo.yaml"), parts)) {
      var running =
          Thread.ofPlatform()
              .start(() -> {
                try {
                  agent.run();
                } catch (IOException | InterruptedException e) {
                  throw new AssertionError(e);
                }
              });
      while (!hasGrown()) {
        assertThat(running.isAlive()).isTrue();
        Thread.onSpinWait();
      }
      agent.stop();
      running.join();
    }
    assertThat(dataBytes()).isEqualTo(40L * MIB);
  }

  private boolean hasGrown() throws IOException {
    return Files.readString(directory.resolve("audit.jsonl")).contains("\"grow.pool-data\"");
  }

  private ManagedHost open(HostSettings settings, Path state) {
    try {
      return new HostResolver(lumeo.processEnvironment()).setup(settings, state, false);
    } catch (StorageException e) {
      throw new AssertionError(e);
    }
  }
}
