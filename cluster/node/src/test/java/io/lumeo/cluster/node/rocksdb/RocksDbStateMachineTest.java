package io.lumeo.cluster.node.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.LoopCaller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksDbStateMachineTest {
  private static final byte[] KEY = {1};
  @TempDir Path directory;

  @Test
  void imageLoadsOnlyWithItsOwnCheckpoint() throws IOException {
    try (var state = create("ours")) {
      var images = new LinkedHashMap<String, byte[]>();
      for (var name : List.of("absent", "older", "newer")) {
        images.put(name, save(state, name));
        state.store().put(KEY, new byte[] {(byte) images.size()});
      }
      Files.createDirectory(directory.resolve("empty"));

      for (var image : images.entrySet()) {
        for (var checkpoint : List.of("absent", "empty", "older", "newer")) {
          if (checkpoint.equals(image.getKey())) {
            load(state, image.getValue(), checkpoint);
          } else {
            assertThatThrownBy(() -> load(state, image.getValue(), checkpoint))
                .isInstanceOf(StorageException.Damaged.class);
          }
        }
      }
    }
  }

  @Test
  void snapshotOfAnotherClusterIsDamage() throws IOException {
    try (var ours = create("ours");
        var theirs = create("theirs")) {
      theirs.store().put(KEY, KEY);
      var image = save(theirs, "checkpoint");

      assertThatThrownBy(() -> load(ours, image, "checkpoint"))
          .isInstanceOf(StorageException.Damaged.class)
          .hasMessageContaining("belongs to cluster theirs");
    }
  }

  @Test
  void imageOfAnEarlierReleaseNeedsNoTrailer() throws IOException {
    try (var state = create("ours")) {
      var image = new ByteArrayOutputStream();
      state.store().put(KEY, KEY);
      state.machine().saveHeap(image, LoopCaller.DIRECT);
      state.store().checkpoint(directory.resolve("checkpoint"));
      state.store().clear();

      load(state, image.toByteArray(), "checkpoint");

      assertThat(state.store().get(KEY)).isEqualTo(KEY);
    }
  }

  private RocksDbStateMachine create(String cluster) throws IOException {
    return RocksDbStateMachine.of(RocksDbStore.temporary(directory.resolve(cluster)), cluster);
  }

  private byte[] save(RocksDbStateMachine state, String checkpoint) throws IOException {
    var image = new ByteArrayOutputStream();
    state.saveCheckpoint(image, directory.resolve(checkpoint), LoopCaller.DIRECT);
    return image.toByteArray();
  }

  private void load(RocksDbStateMachine state, byte[] image, String checkpoint) throws IOException {
    state.loadCheckpoint(
        new ByteArrayInputStream(image), directory.resolve(checkpoint), LoopCaller.DIRECT);
  }
}
