package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.PoolHandoverRequest;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A server starts while a command has its pool open.
class PoolHandoverTest extends LumeoServerTestBase {
  private static final int BYTES = 1 << 20;
  private static final List<VolumeRange> ALL = List.of(new VolumeRange(0, BYTES));

  private final byte[] data = new byte[BYTES];
  private StorageSystem command;
  private String volume;
  private String snapshot;

  @BeforeEach
  void createPool() throws IOException {
    new Random(1).nextBytes(data);
    try (var server = start()) {
      var volumes = server.volumes().volumes();
      try (var device = volumes.open("vol0")) {
        device.write(0, MemorySegment.ofArray(data));
      }
      volume = volumes.uuid(volumes.get("vol0"));
      snapshot = volumes.uuid(volumes.createSnapshot("monday", "vol0", Set.of()));
    }
    command =
        new DirectoryPoolStorageSystem(
            "here", directory, directory.resolve("state"), InstantSource.system(), new Random(1));
  }

  @Test
  void aStalledCommandYieldsAndContinuesThroughTheServer() throws Exception {
    try (var _ = command.keepOpen();
        var ofVolume = command.data().open(volume, ALL, false)) {
      var ofSnapshot = command.data().open(snapshot, ALL, false);
      try (var _ = start();
          ofSnapshot) {
        assertThat(ofSnapshot.read(0, BYTES)).isEqualTo(ByteBuffer.wrap(data));
        assertThatThrownBy(() -> ofVolume.read(0, BYTES), "a client may have written to it")
            .isInstanceOf(StorageException.Busy.class)
            .hasMessageContaining("run the command again");
      }
    }
    assertThat(command.inventory().volumes()).as("from the files again").hasSize(2);
    assertThat(directory).isDirectoryNotContaining("glob:**.wanted");
  }

  /// Root keeps its own state for another user's pool.
  @Test
  void anInspectionIsNotTakenForAbandonedFromAnotherState(@TempDir Path otherState)
      throws Exception {
    var abandoned = new ArrayList<UnfinishedPlan>();
    VolumeFileSystemInspector inspector =
        (_, _, _, _) -> {
          abandoned.addAll(command.recovery().unfinishedPlans());
          throw new StorageException.Cancelled("inspected");
        };
    var root =
        new DirectoryPoolStorageSystem(
            "other", directory, inspector, otherState, InstantSource.system(), new Random(2));
    var request =
        new SnapshotInspectionRequest(snapshot, true, List.of(), Map.of(), List.of(), null);

    try (var _ = start()) {
      assertThatThrownBy(() -> root.data().inspect(request, ProgressMonitor.none()))
          .hasMessageContaining("inspected");
    }

    assertThat(abandoned).isEmpty();
  }

  @Test
  void aBatchDoesNotKeepToAServerThatHasStopped() throws Exception {
    Closeable batch;
    try (var _ = start()) {
      batch = command.keepOpen();
    }
    try (batch;
        var _ = start()) {
      assertThatThrownBy(command::inventory).isInstanceOf(StorageException.class);
      assertThat(command.inventory().volumes()).hasSize(2);
    }
  }

  @Test
  void aScrubNeverMistakesTheHandoverForDamage() throws Exception {
    var expected = command.scrub().checksums(snapshot, ALL, 4096);
    var server = new FutureTask<>(this::start);
    try (var _ = command.keepOpen()) {
      Thread.ofPlatform().start(server);
      while (!server.isDone()) {
        assertThat(command.scrub().checksums(snapshot, ALL, 4096)).isEqualTo(expected);
      }
    } finally {
      server.get().close();
    }
  }

  @Test
  void theServerWaitsForAHolderThatCannotYield() throws Exception {
    var files = PoolFiles.in(directory);
    var server = new FutureTask<>(this::start);
    try (var _ = ThinVolumeManager.openReadOnly(files)) {
      Thread.ofPlatform().start(server);
      await().until(() -> PoolHandoverRequest.isPending(files));
    }
    try (var _ = server.get()) {
      assertThat(PoolHandoverRequest.isPending(files)).isFalse();
    }
  }
}
