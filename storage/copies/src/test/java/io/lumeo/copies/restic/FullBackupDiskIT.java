package io.lumeo.copies.restic;

import static java.util.stream.IntStream.range;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.copies.objects.InMemoryObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.testing.rig.SmallTmpfs;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a repository and an index cache on a real file system without a free block.
class FullBackupDiskIT {
  private static final int BLOB_BYTES = 64 << 10;

  @Test
  void aFullDiskWithoutAnUnusedPackIsPrunedWithItsReserve(@TempDir Path directory)
      throws Exception {
    try (var disk = SmallTmpfs.mount(directory.resolve("disk"), 8)) {
      var it =
          BlobFixture.create(
              ObjectStores.open(
                  disk.directory() + "/repository", _ -> Optional.empty(), RateLimiter.unlimited()),
              BLOB_BYTES);
      RepositoryPrunerTest.halfUsedPacks(it);
      var unwanted = it.backUp(range(0, 80));
      disk.fill();
      assertThatThrownBy(() -> it.backUp(range(100, 120))).isInstanceOf(OutOfSpace.class);

      it.forget(unwanted);
      it.prune();

      it.backUp(range(100, 120));
      it.assertIntact();
    }
  }

  @Test
  void withoutAReserveAnUnusedPackMakesTheSpace(@TempDir Path directory) throws Exception {
    try (var disk = SmallTmpfs.mount(directory.resolve("disk"), 8)) {
      var store =
          ObjectStores.open(
              disk.directory() + "/repository", _ -> Optional.empty(), RateLimiter.unlimited());
      var it = BlobFixture.create(store, BLOB_BYTES);
      RepositoryPrunerTest.halfUsedPacks(it);
      var unwanted = it.backUp(range(100, 106));
      store.reserve(0);
      disk.fill();
      it.forget(unwanted);
      disk.fill();

      assertThat(it.prune()).isGreaterThan(46L * BLOB_BYTES);
      it.assertIntact();
    }
  }

  @Test
  void aBackupNeedsNoSpaceForItsCache(@TempDir Path directory) throws Exception {
    var store = new InMemoryObjectStore();
    var it = BlobFixture.create(store, 100);
    try (var disk = SmallTmpfs.mount(directory.resolve("disk"), 1)) {
      store.cacheIn(disk.directory());
      it.backUp(range(0, 200));
      disk.fill();

      it.assertReads(it.backUp(range(100, 400)));
      it.assertIntact();
    }
  }
}
