package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.rig.PostgresServer;
import io.lumeo.testing.rig.SyncRecorder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo state …`: a restore recovers the backup and preserves the state that it replaces.
class StateBackupCommandsTest {
  @TempDir Path directory;

  private HostFixture lumeo;
  private Path archive;

  @BeforeEach
  void prepare() throws IOException {
    lumeo =
        new HostFixture(
            directory,
            ScriptedCommandRunner.answering(command -> ScriptedCommandRunner.success("")));
    archive = directory.resolve("backup.zip");
    Files.createDirectories(directory.resolve("conf.d"));
    Files.createDirectories(directory.resolve("state"));
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        "state: %1$s/state\n%2$s\naudit:\n  file: %1$s/log/audit.jsonl\n  anchor: %1$s/anchor\n"
            .formatted(directory, database()));
    lumeo.environment.put("STATE", PostgresServer.PASSWORD);
    Files.writeString(
        directory.resolve("conf.d/hosts.yaml"), "hosts:\n  - name: here\n    kind: lvm\n");
  }

  /// Returns the database section of the configuration.
  String database() {
    return "";
  }

  private StateDatabaseLocation state() throws IOException {
    return lumeo
        .processEnvironment()
        .stateLocation(new ConfigurationFile(directory.resolve("lumeo.yaml")).read());
  }

  private void note(String reason) throws IOException {
    try (var database = StateDatabase.open(state());
        var log =
            AuditLog.open(
                new AuditLogLocation(
                    directory.resolve("log/audit.jsonl"),
                    Optional.of(directory.resolve("anchor")),
                    1 << 20),
                database,
                () -> lumeo.now,
                new Random(1),
                SecretRedactor.none())) {
      log.append(AuditEntry.of("agent", "local", "grow.pool", AuditResult.DONE, reason));
    }
  }

  private List<Object> reasons() throws IOException {
    return ((List<?>) lumeo.json("audit list"))
        .stream().<Object>map(item -> ((Map<?, ?>) item).get("reason")).toList();
  }

  @Test
  void backupAndRestoreAreDurableWhenTheyReturn() throws IOException {
    note("before");
    var backups = Files.createDirectory(directory.resolve("backups"));
    var file = backups.resolve("state.zip");

    var byBackup = SyncRecorder.during(backups, () -> lumeo.ok("state backup " + file));
    var byRestore = SyncRecorder.during(directory, () -> lumeo.ok("state restore --yes " + file));

    assertThat(byBackup).hasSize(2).endsWith(backups);
    assertThat(byBackup.getFirst())
        .as("synced before it gets its name")
        .isNotEqualTo(file)
        .hasParentRaw(backups);
    assertThat(backups.toFile().list()).containsExactly("state.zip");
    assertThat(byRestore).contains(directory.resolve("state"), directory.resolve("log"));
  }

  @Test
  void restoreRecoversBackupAndKeepsReplacedState() throws IOException {
    note("before");
    assertThat(lumeo.ok("state backup " + archive)).contains("files backed up to " + archive);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(archive)))
        .isEqualTo("rw-------");
    note("after");
    Files.delete(directory.resolve("conf.d/hosts.yaml"));

    assertThat(lumeo.ok("state restore --yes " + archive)).contains("*.replaced-*");
    assertThat(reasons()).containsExactly("before");
    assertThat(lumeo.ok("audit verify")).contains("all 1 records are intact");
    assertThat(directory.resolve("conf.d/hosts.yaml")).content().contains("name: here");
    try (var files = Files.list(directory.resolve("log"))) {
      assertThat(files.filter(file -> file.toString().contains(".replaced-")))
          .singleElement()
          .satisfies(file -> assertThat(file).content().contains("before").contains("after"));
    }
    note("later");
    assertThat(reasons()).containsExactly("later", "before");
    assertThat(lumeo.ok("audit verify")).contains("all 2 records");
  }

  @Test
  void aNewMachineGetsAllOfIt() throws IOException {
    note("before");
    lumeo.ok("state backup " + archive);
    for (var name : List.of("lumeo.yaml", "conf.d/hosts.yaml", "log/audit.jsonl")) {
      Files.delete(directory.resolve(name));
    }
    Files.deleteIfExists(directory.resolve("state/state.db"));
    Files.delete(directory.resolve("anchor"));
    lumeo.ok("state restore --yes " + archive);
    assertThat(reasons()).containsExactly("before");
  }

  @Test
  void restoreRejectsIncompleteBackupOrStateInUse() throws IOException {
    note("before");
    lumeo.ok("state backup " + archive);
    lumeo.fails(11, "already exists", "state backup " + archive);
    lumeo.fails(3, "does not exist", "state restore --yes " + directory.resolve("missing.zip"));

    var bytes = Files.readAllBytes(archive);
    bytes[60] ^= 1;
    Files.write(directory.resolve("damaged.zip"), bytes);
    Files.writeString(directory.resolve("other.zip"), "no archive at all");
    for (var bad : List.of("damaged.zip", "other.zip")) {
      lumeo.fails(1, bad, "state restore --yes " + directory.resolve(bad));
    }
    try (var _ = StateDatabase.open(state())) {
      lumeo.fails(7, "in use by process", "state restore --yes " + archive);
    }
    assertThat(reasons()).containsExactly("before");
  }

  /// Moving from a file to PostgreSQL takes one setting. Every other move uses backup and restore.
  @Test
  void backupIsRestoredToCurrentlyConfiguredLocation() throws IOException {
    note("before");
    lumeo.ok("state backup " + archive);
    var main = directory.resolve("lumeo.yaml");
    Files.writeString(
        main,
        Files.readString(main)
            .replaceAll("(?m)^database.*$", "")
            .replace("/state\n", "/elsewhere\n"));
    assertThat(reasons()).isEmpty();

    assertThat(lumeo.ok("state restore --yes --keep-configuration " + archive))
        .contains("files restored");
    assertThat(reasons()).containsExactly("before");
    assertThat(main).content().contains("/elsewhere").doesNotContain("database");
    assertThat(directory.resolve("elsewhere/state.db")).exists();
  }
}
