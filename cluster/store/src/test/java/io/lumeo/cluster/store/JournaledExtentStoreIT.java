package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;
import static io.lumeo.cluster.store.TestDataPatterns.HEADER;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static io.lumeo.cluster.store.TestDataPatterns.holds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A store on a full file system. Needs root.
class JournaledExtentStoreIT {
  @TempDir Path dir;

  private JournaledExtentStore open(long blocks) throws IOException {
    return JournaledExtentStore.open(dir, blocks * BLOCK, GEOMETRY);
  }

  @Test
  void survivesFullFileSystemAndReclaimsDeletedSpace() throws IOException {
    try (var disk = SmallTmpfs.mount(dir, 64)) {
      try (var store = open(4096)) {
        for (long pid = 1; pid <= 30; pid++) {
          store.create(pid, 0, HEADER);
          store.write(pid, 0, filled(3 * BLOCK, 1));
        }
        disk.fill();

        assertThatThrownBy(() -> store.write(1, 2 * BLOCK, filled(2 * BLOCK, 2)))
            .isInstanceOf(StorageException.OutOfSpace.class)
            .hasMessageContaining("its file system is full");
        assertThatThrownBy(() -> store.write(1, 3 * BLOCK, filled(1, 2)))
            .isInstanceOf(StorageException.OutOfSpace.class);
        assertThat(holds(store, 1, 0, 3 * BLOCK, 1)).isTrue();
        assertThat(store.mappedBlocks(1).stream()).containsExactly(0, 1, 2);
        for (int round = 0; round < 100; round++) { // more than a lap of the log
          store.write(1, 0, filled(3 * BLOCK, 3));
        }
        store.create(31, 1, HEADER);
      }
      try (var store = open(4096)) {
        for (long pid = 2; pid <= 30; pid++) {
          store.delete(pid);
        }
        store.write(1, 2 * BLOCK, filled(2 * BLOCK, 4));
        assertThat(holds(store, 1, 2 * BLOCK, 2 * BLOCK, 4)).isTrue();
        assertThat(holds(store, 31, 0, 3 * BLOCK, 3)).isTrue();
      }
    }
  }

  @Test
  void usableCapacityFollowsTheFileSystem() throws IOException {
    try (var disk = SmallTmpfs.mount(dir, 64);
        var store = open(4096)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(3 * BLOCK, 1));
      disk.fill();
      await().until(() -> store.usableCapacityBytes() == store.usedBytes());
      disk.free();
      await().until(() -> store.usableCapacityBytes() > store.usedBytes());
      assertThat(store.usableCapacityBytes()).isLessThan(64 << 20);
    }
  }
}
