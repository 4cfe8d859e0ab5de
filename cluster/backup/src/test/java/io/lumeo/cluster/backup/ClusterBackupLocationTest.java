package io.lumeo.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.backup.BackupCatalog;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterBackupLocationTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  @TempDir Path directory;
  @TempDir Path stateDirectory;
  private ClusterBackupLocation place;

  @BeforeEach
  void open() throws IOException {
    place = at(directory, "secret");
  }

  private static ClusterBackupLocation at(Path path, String password) throws IOException {
    return ClusterBackupLocation.of(
        path.toString(), name -> Optional.of(password).filter(_ -> name.equals("RESTIC_PASSWORD")));
  }

  @AfterEach
  void close() throws IOException {
    place.close();
  }

  @Test
  void anEmptyDirectoryHasNoBackup() {
    assertThatThrownBy(place::readMetadata).isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void theLatestArchiveIsReadEvenIfTheClockWasSetBack() throws Exception {
    write(NOW.plusSeconds(60));
    write(NOW);
    assertThat(place.readMetadata().description().takenAt()).isEqualTo(NOW);
  }

  @Test
  void twoBackupsInOneSecondAreBothKept() throws Exception {
    var first = write(NOW);
    assertThat(write(NOW)).isNotEqualTo(first);
  }

  @Test
  void expiryNeverDeletesTheLatestBackup() throws Exception {
    var older = write(NOW.minusSeconds(60));
    var latest = write(NOW);
    place.expire(ClusterBackupKind.METADATA, NOW.plusSeconds(60), false, ProgressMonitor.none());
    assertThatThrownBy(at(older, "secret")::readMetadata)
        .isInstanceOf(StorageException.NotFound.class);
    assertThat(at(latest, "secret").readMetadata().description().takenAt()).isEqualTo(NOW);
  }

  @Test
  void aBackupNeedsItsPassword() throws Exception {
    write(NOW);

    assertThatThrownBy(at(directory, "wrong")::readMetadata)
        .isInstanceOf(StorageException.Denied.class);
  }

  @Test
  void anUnencryptedArchiveIsStillRead(@TempDir Path plain) throws Exception {
    var file = Files.write(plain.resolve(ClusterBackupKind.METADATA.nameAt(NOW)), archive());

    for (var path : List.of(plain, file)) {
      assertThat(at(path, "unused").readMetadata().description().takenAt()).isEqualTo(NOW);
    }
  }

  @Test
  void everyTruncationOfAnArchiveIsDetected() throws Exception {
    var archive = archive();
    for (int length = 0; length < archive.length; length++) {
      var truncated = Arrays.copyOf(archive, length);
      assertThatThrownBy(() ->
              MasterMetadataArchive.unpack(() -> new ByteArrayInputStream(truncated), "archive")
                  .state())
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  private byte[] archive() throws IOException {
    return MasterMetadataArchiveTest.pack(state(NOW));
  }

  private Path write(Instant at) throws IOException {
    place.prepare(new BackupCatalog(stateDirectory, _ -> {}), _ -> {});
    return Path.of(place.write(state(at)).path());
  }

  private static MasterBackupContents state(Instant at) {
    return MasterBackupContents.ofState(
        new MasterBackupContents.BackupDescriptor("cluster", at, List.of()),
        new ClusterState(ExtentGeometry.STANDARD));
  }

  @Test
  void aBackupFromTheFutureDoesNotHideLaterOnes() throws Exception {
    write(NOW.plus(Duration.ofDays(36_500)));
    write(NOW);

    assertThat(place.readMetadata().description().takenAt()).isEqualTo(NOW);
  }

  @Test
  void anotherWritersBackupsExpireOnlyOnceAdopted(@TempDir Path otherState) throws Exception {
    var original = write(NOW.minusSeconds(60));
    stateDirectory = otherState;
    open();
    write(NOW);

    assertThat(place.expire(ClusterBackupKind.METADATA, NOW, false, ProgressMonitor.none()))
        .isOne();
    assertThat(at(original, "secret").readMetadata()).isNotNull();

    assertThat(place.expire(ClusterBackupKind.METADATA, NOW, true, ProgressMonitor.none()))
        .isZero();
    assertThatThrownBy(at(original, "secret")::readMetadata)
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void noRepositoryIsCreatedInPlaceOfAMissingOne(@TempDir Path elsewhere) throws Exception {
    write(NOW);
    Files.move(directory, elsewhere.resolve("unmounted"));
    open();

    assertThatThrownBy(() -> write(NOW)).isInstanceOf(StorageException.NotFound.class);
    assertThat(directory).doesNotExist();
  }
}
