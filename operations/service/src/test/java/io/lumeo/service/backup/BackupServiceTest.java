package io.lumeo.service.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.service.ConfirmationDeclinedException;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceFixture;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BackupServiceTest extends ServiceFixture {
  private RepositoryOptions options;
  private BackupService backups;

  @BeforeEach
  void open() {
    options =
        new RepositoryOptions(
            directory.resolve("repository").toString(), null, "echo secret", null, false);
    backups = new BackupService(context);
  }

  @Test
  void aDryRunCreatesNeitherARepositoryNorASnapshot() throws Exception {
    isDryRun = true;

    assertThat(backups.create(options, at("db"), null, false).results())
        .map(OperationResult::status)
        .containsExactly(OperationResult.Status.DRY_RUN);

    assertThat(Path.of(options.repository())).doesNotExist();
    assertThat(names("a").inventory().volumes()).hasSize(1);
  }

  @Test
  void aDryRunRestoresNothing() throws Exception {
    backups.create(options, at("db"), null, false);
    var before = names("b").inventory().volumes();
    isDryRun = true;

    assertThat(backups.restore(options, "db@latest", on("b"), null, false).results())
        .map(OperationResult::status)
        .containsExactly(OperationResult.Status.DRY_RUN);

    assertThat(names("b").inventory().volumes()).isEqualTo(before);
  }

  @Test
  void aRestoreCreatesTheVolumeOnlyUnderAFreeName() throws Exception {
    backups.create(options, at("db"), null, false);
    assertThat(VolumeTags.lastBackupIn(names("a").volume("db").tags())).isPresent();

    assertThat(backups.restore(options, "db@latest", on("b"), null, false).snapshot()).isNull();
    assertThat(names("b").volume("db").sizeBytes()).isEqualTo(64 * MIB);
    assertThat(backups.restore(options, "db@latest", on("a"), null, false).snapshot()).isNotNull();
    assertThatThrownBy(() -> backups.restore(options, "db@latest", on("a"), "db", false))
        .isInstanceOf(Refused.class);
  }

  @Test
  void aBackupNameIsNotTakenForARepository() {
    var swapped = new RepositoryOptions("db@monday", null, "echo secret", null, false);

    assertThatThrownBy(() ->
            backups.restore(swapped, "./backups", SnapshotCopyDestination.DEFAULT, null, false))
        .hasMessageContaining("order of the arguments");
  }

  @Test
  void forgettingNeedsConfirmation() throws Exception {
    backups.create(options, at("db"), null, false);
    declines = true;
    assertThatThrownBy(() -> backups.forget(options, List.of("db@latest")))
        .isInstanceOf(ConfirmationDeclinedException.class);
    assertThat(backups.list(options).backups()).hasSize(1);

    declines = false;
    backups.forget(options, List.of("db@latest"));

    assertThat(backups.list(options).backups()).isEmpty();
    assertThat(directory.resolve("audit.jsonl"))
        .content()
        .contains("backup.create", "backup.forget")
        .doesNotContain("secret");
  }

  private static SnapshotCopyDestination on(String system) {
    return new SnapshotCopyDestination(system, Optional.empty());
  }
}
