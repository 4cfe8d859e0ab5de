package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.ExecutedCommand;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo audit …` on an audit log written by an agent.
class AuditCommandsTest {
  @TempDir Path directory;

  private HostFixture lumeo;
  private Path record;

  @BeforeEach
  void prepare() throws IOException {
    lumeo =
        new HostFixture(
            directory,
            ScriptedCommandRunner.answering(command -> ScriptedCommandRunner.success("")));
    record = directory.resolve("audit.jsonl");
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        "state: %s\naudit:\n  file: %s\n".formatted(directory.resolve("state"), record));
  }

  private void write(AuditEntry... more) throws IOException {
    Files.createDirectories(directory.resolve("state"));
    try (var database = StateDatabase.open(directory.resolve("state/state.db"));
        var log =
            AuditLog.open(
                new AuditLogLocation(record, Optional.empty(), 1 << 20),
                database,
                () -> lumeo.now,
                new Random(1),
                SecretRedactor.none())) {
      log.append(
          AuditEntry.of("policy:homes", "schedule", "snapshot.create", AuditResult.DONE, "due")
              .withTargets(List.of("uuid-1"), "abc")
              .withCommands(
                  List.of(new ExecutedCommand(List.of("lvm", "lvcreate"), 0, Duration.ofMillis(5))),
                  Duration.ofMillis(9),
                  Optional.of("b.vg")));
      lumeo.now = lumeo.now.plus(Duration.ofHours(2));
      log.append(AuditEntry.of("agent", "local", "grow.pool", AuditResult.REFUSED, "no room"));
      log.append(
          AuditEntry.of("uid:0", "local", "snapshot.create", AuditResult.DRY_RUN, "asked")
              .withTargets(List.of("snapshots/a", "uuid-2", "snapshots/b"), ""));
      for (var entry : more) {
        log.append(entry);
      }
    }
  }

  @Test
  void recordsAreListedAndFiltered() throws IOException {
    assertThat(lumeo.json("audit list")).isEqualTo(List.of());
    write();
    assertThat(lumeo.ok("audit list"))
        .containsPattern("2 +2026-03-01T14:00:00Z +agent +grow.pool +- +refused +no room")
        .containsPattern("snapshot.create +uuid-1 +done")
        .containsPattern("snapshot.create +snapshots/a \\(\\+1\\) +dry-run");
    assertThat(numbers("audit list")).containsExactly(3L, 2L, 1L);
    assertThat(numbers("audit list --limit 1")).containsExactly(3L);
    assertThat(numbers("audit list --since 1h")).containsExactly(3L, 2L);
    assertThat(numbers("audit list --verb snapshot.")).containsExactly(3L, 1L);
    assertThat(numbers("audit list --actor agent")).containsExactly(2L);
    assertThat(numbers("audit list --result dry-run")).containsExactly(3L);
    assertThat(numbers("audit list --target uuid-1")).containsExactly(1L);
    lumeo.fails(2, "'good' is not one of done, partial", "audit list --result good");
    lumeo.fails(2, "is negative", "audit list --limit=-1");
    assertThat(lumeo.ok("audit list --target uuid-1 --output yaml"))
        .contains("backup: b.vg")
        .contains("- lvcreate");
  }

  @Test
  void aRecordedPathIsNotTakenForAVolumeInAPool() throws IOException {
    write(
        AuditEntry.of("uid:0", "local", "volume.extend", AuditResult.DONE, "asked")
            .withTargets(List.of("uuid-3"), "")
            .withChanges(new TreeMap<>(Map.of("name", "a")), new TreeMap<>()));

    assertThat(numbers("audit list --target snapshots/a")).containsExactly(3L);
    assertThat(numbers("audit list --target vg/a")).containsExactly(4L);
  }

  @Test
  void aSnapshotTargetExcludesOtherVolumes() throws IOException {
    write(mondayOf("a"), mondayOf("b"));

    assertThat(numbers("audit list --target a@monday")).containsExactly(4L);
    assertThat(numbers("audit list --target vg/b@monday")).containsExactly(5L);
    assertThat(numbers("audit list --target monday")).containsExactly(5L, 4L);
  }

  private static AuditEntry mondayOf(String volume) {
    return AuditEntry.of("uid:0", "local", "snapshot.create", AuditResult.DONE, "asked")
        .withTargets(List.of("volume-" + volume, "snapshot-" + volume), "")
        .withChanges(
            new TreeMap<>(Map.of("name", volume)), new TreeMap<>(Map.of("name", "monday")));
  }

  private List<Object> numbers(String line) throws IOException {
    return ((List<?>) lumeo.json(line))
        .stream().<Object>map(item -> ((Map<?, ?>) item).get("sequence")).toList();
  }

  @Test
  void aRecordThatWasChangedIsFound() throws IOException {
    assertThat(lumeo.ok("audit verify")).isEqualTo("all 0 records are intact\n");
    write();
    assertThat(lumeo.ok("audit verify")).isEqualTo("all 3 records are intact\n");
    assertThat(lumeo.fields("audit verify")).containsEntry("records", 3L);
    Files.writeString(record, Files.readString(record).replace("no room", "a room"));
    lumeo.fails(14, "audit.jsonl:2: was changed", "audit verify");
  }
}
