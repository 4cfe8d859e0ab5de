package io.lumeo.copies.restic;

import static java.util.stream.IntStream.range;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.copies.objects.InMemoryObjectStore;
import io.lumeo.testing.Slow;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests prunes without free space, as in restic's issues 1140, 1153 and 4595.
class RepositoryPrunerTest {
  private static final int BLOB_BYTES = 64 << 10;

  private final InMemoryObjectStore store = new InMemoryObjectStore();

  @ParameterizedTest
  @ValueSource(longs = {-BLOB_BYTES, 0, 300, 600, BLOB_BYTES})
  @Slow
  void aFullBucketCanBeVerifiedAndPruned(long freeBytes) throws Exception {
    var it = BlobFixture.create(store, BLOB_BYTES);
    var kept = halfUsedPacks(it);
    var unwanted = it.backUp(range(100, 106));
    store.leaveFree(freeBytes);

    it.assertIntact();
    it.forget(unwanted);
    assertThat(it.prune()).isGreaterThan(46L * BLOB_BYTES);

    it.assertIntact();
    it.assertReads(kept);
    assertThat(store.keys("locks/")).isEmpty();
  }

  @Test
  void aPruneThatCannotRewriteAnythingSaysWhatToDo() throws Exception {
    var it = BlobFixture.create(store, BLOB_BYTES);
    halfUsedPacks(it);
    store.leaveFree(0);

    assertThatThrownBy(it::prune)
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining("forget another backup");
    it.assertIntact();
  }

  @Test
  void aPruneWithoutSpaceForItsLockStillYieldsToBackups() throws Exception {
    var it = BlobFixture.create(store, BLOB_BYTES);
    it.forget(it.backUp(range(0, 4)));
    try (var _ = SnapshotWriter.open(it.repository(), BlobFixture.QUIET)) {
      store.leaveFree(-1000);
      assertThatThrownBy(it::prune).isInstanceOf(Busy.class);
    }
    store.once(
        "list data/",
        _ -> {
          store.leaveFree(1 << 20);
          it.backUp(range(0, 4));
        });

    assertThatThrownBy(it::prune).isInstanceOf(Busy.class);
    it.assertIntact();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void ofTwoCopiesTheIntactOneIsKept(int damaged) throws Exception {
    var it = BlobFixture.create(store, BLOB_BYTES);
    it.backUp(range(0, 2));
    var before = store.copy();
    for (var key : before.keys("data/")) {
      store.delete(key);
    }
    it.backUp(range(0, 2));
    for (var key : before.keys("data/")) {
      store.put(key, before.get(key, 4 * BLOB_BYTES).orElseThrow());
    }
    var pack =
        store.list("data/").stream()
            .filter(file -> file.sizeBytes() > BLOB_BYTES)
            .toList()
            .get(damaged);
    store.put(pack.key(), new byte[(int) pack.sizeBytes()]);

    it.prune();

    it.assertIntact();
  }

  @Test
  void aLargeIndexFileIsRewrittenOnlyIfItListsADeletedPack() throws Exception {
    var it = BlobFixture.create(store, 16);
    var large = it.backUp(range(0, 8200));
    var files = store.keys("index/");
    it.backUp(range(0, 10));

    it.prune();
    assertThat(store.keys("index/")).containsAll(files);
    it.forget(large);
    it.prune();
    assertThat(store.keys("index/")).doesNotContainAnyElementsOf(files);
    it.assertIntact();
  }

  static ResticSnapshot halfUsedPacks(BlobFixture it) throws StorageException {
    for (int first = 0; first < 80; first += 8) {
      it.forget(it.backUp(range(first, first + 8)));
    }
    return it.backUp(range(0, 40).map(number -> 2 * number));
  }
}
