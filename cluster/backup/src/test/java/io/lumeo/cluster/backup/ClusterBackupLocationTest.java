package io.lumeo.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.common.ProgressMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  private ClusterBackupLocation place;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    place = ClusterBackupLocation.of(directory.toString(), _ -> Optional.empty());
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
  void theLatestArchiveIsRead() throws Exception {
    write(NOW);
    write(NOW.minusSeconds(60));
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
    place.expire(ClusterBackupKind.METADATA, NOW.plusSeconds(60), ProgressMonitor.none());
    assertThat(older).doesNotExist();
    assertThat(latest).exists();
  }

  @Test
  void everyTruncationOfAnArchiveIsDetected() throws Exception {
    var archive = Files.readAllBytes(write(NOW));
    for (int length = 0; length < archive.length; length++) {
      var truncated = Arrays.copyOf(archive, length);
      assertThatThrownBy(() -> MasterMetadataArchive.unpack(truncated, "archive"))
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  private Path write(Instant at) throws IOException {
    var description = new MasterBackupContents.BackupDescriptor("cluster", at, List.of());
    var saved =
        MasterBackupContents.ofState(description, new ClusterState(ExtentGeometry.STANDARD));
    return Path.of(place.write(saved).path());
  }
}
