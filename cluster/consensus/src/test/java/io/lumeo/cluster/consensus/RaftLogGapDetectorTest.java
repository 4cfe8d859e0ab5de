package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.DurableFiles;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Replaces parts of a crashed master's directory with older copies.
@Slow
class RaftLogGapDetectorTest {
  @TempDir Path directory;
  @TempDir Path older;
  private RatisTestCluster cluster;
  private Path group;

  @BeforeEach
  void startAndCopy() throws Exception {
    cluster = new RatisTestCluster(directory, "a");
    group = cluster.directory("a").resolve(cluster.uuid());
    cluster.commit("early", 16);
    cluster.stop("a");
    assertThat(
            new ProcessBuilder("cp", "-aT", group.toString(), older.toString()).start().waitFor())
        .isZero();
    cluster.start("a");
    cluster.commit("late", 16);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void olderEmptyOrMissingSnapshotDirectoryIsDamageOnceTheLogIsPurged() throws IOException {
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> {
          for (int i = 0; i < 8; i++) {
            cluster.commit("filler", ReplicatedLog.MAX_COMMAND_BYTES);
          }
          cluster.callLeader(log -> ((ConsensusProvider.Log) log).compact());
          return RaftSnapshotStorage.list(group.resolve("current")).stream()
              .noneMatch(file -> file.getFileName().toString().matches("log_1?\\d-.*"));
        });

    rollBack("sm", CommitIndexFile.NAME);
    assertRefused("are missing");
    DurableFiles.deleteRecursively(group.resolve("sm"));
    assertRefused("entries 0 to");
    Files.createDirectories(group.resolve("sm"));
    assertRefused("entries 0 to");
  }

  @Test
  void olderSnapshotIsUsedWhileTheLogHasTheRest() throws IOException {
    rollBack("sm");
    cluster.start("a");
    assertThat(cluster.awaitConvergence("late")).startsWith("early");
  }

  @Test
  void logThatEndsBeforeTheCommitIndexIsDamage() throws IOException {
    rollBack("sm", "current");
    assertRefused("are missing");
  }

  @Test
  void logFromBeforeTheTermOfTheSnapshotIsDamage() throws IOException {
    rollBack("current");
    assertRefused("older than the snapshot");
  }

  private void rollBack(String... names) throws IOException {
    cluster.stop("a");
    new RaftDirectoryManifest(cluster.directory("a")).recordRunning(cluster.uuid());
    for (var name : names) {
      DurableFiles.deleteRecursively(group.resolve(name));
      Files.move(older.resolve(name), group.resolve(name));
    }
  }

  /// The first refusal must not destroy the evidence.
  private void assertRefused(String reason) {
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> cluster.start("a"))
          .isInstanceOf(StorageException.Damaged.class)
          .hasMessageContaining(reason);
    }
  }
}
