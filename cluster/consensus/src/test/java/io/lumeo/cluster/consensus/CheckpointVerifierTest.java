package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.DurableFiles;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointVerifierTest {
  private final RatisTestCluster.RecordingStateMachine state =
      new RatisTestCluster.RecordingStateMachine();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private Path image;
  private SnapshotInfo snapshot;
  @TempDir Path group;

  @BeforeEach
  void createCheckpoint() throws IOException {
    Files.createFile(Files.createDirectories(group.resolve("sm/checkpoint.1_7")).resolve("table"));
    image = Files.createFile(group.resolve("sm/snapshot.1_7"));
    snapshot = new SingleFileSnapshotInfo(new FileInfo(image, null), TermIndex.valueOf(1, 7));
  }

  @Test
  void checkpointMayBeDeletedDuringItsVerification() throws Exception {
    state.intact = new CompletableFuture<>();
    var verified = new FutureTask<>(start()::verifyLatest);
    Thread.ofPlatform().daemon().start(verified);
    await().atMost(TestTimeouts.HANG).until(() -> state.verifications.get() > 0);

    DurableFiles.deleteRecursively(group.resolve("sm"));
    state.intact.complete(true);

    assertThat(verified.get()).isEqualTo(7);
    assertThat(group.resolve("work/verifying")).doesNotExist();
  }

  @Test
  void partlyDeletedCheckpointIsNotReadAndVerificationStaysDue() throws IOException {
    var verifier = start();
    verifier.verifyLatest();
    Files.delete(image);
    assertThatThrownBy(verifier::verifyLatest).hasMessageContaining("has been replaced");
    assertThat(state.verifications).hasValue(1);
    assertThat(verifier.isDue()).isTrue();
  }

  @Test
  void restartsDoNotPostponeVerification() throws IOException {
    start().verifyLatest();
    now = now.plus(CheckpointVerifier.INTERVAL).minusSeconds(1);
    assertThat(start().isDue()).isFalse();
    now = now.plusSeconds(1);
    assertThat(start().isDue()).isTrue();
  }

  private CheckpointVerifier start() throws IOException {
    return new CheckpointVerifier(group, () -> Optional.of(snapshot), state, () -> now);
  }
}
