package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;
import static io.lumeo.cluster.store.TestDataPatterns.HEADER;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static io.lumeo.cluster.store.TestDataPatterns.holds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CachingExtentStoreTest {
  private static final int PAGE = PageCache.PAGE_BYTES;

  @TempDir Path dir;

  @SeededTest(seeds = 1, nightly = 20)
  void readsMatchTheStoreAfterAnyChange(Random random) throws IOException {
    var disk = SimulatedStoreFiles.formatted(12).open();
    try (var store = new CachingExtentStore(disk, GEOMETRY, 100 * PAGE)) {
      var workload = new RandomStoreWorkload(store, ExtentStoreModel.EMPTY, random);
      for (int step = 0; step < 100; step++) {
        workload.step();
        for (long pid : store.headers().keySet()) {
          for (int i = 0; i < 5; i++) {
            int length = 1 + random.nextInt(6 * PAGE);
            long offset = random.nextLong(GEOMETRY.extentBytes() - length);
            assertThat(read(store, pid, offset, length)).isEqualTo(read(disk, pid, offset, length));
          }
        }
      }
      assertThat(store.counts().hits()).isPositive();
    }
  }

  @Test
  void itKeepsNoMoreThanItsSizeAndNothingOfADeletedExtent() throws IOException {
    try (var store = withOneBlock(SimulatedStoreFiles.formatted(4).open(), 2)) {
      for (long page : new long[] {0, 1, 0, 2, 0, 1}) {
        assertThat(holds(store, 1, page * PAGE, PAGE, 1)).isTrue();
      }
      assertThat(store.counts()).isEqualTo(new CachingExtentStore.CacheStats(2, 4));

      store.delete(1);
      store.create(1, 0, HEADER);
      assertThat(holds(store, 1, 0, PAGE, 0)).isTrue();
    }
  }

  @Test
  void aReadThatRacesWithAWriteIsNotCached() throws IOException {
    var disk = SimulatedStoreFiles.formatted(4).open();
    var afterReads = new ArrayDeque<GroupCommitter.Action>();
    var slow =
        (ExtentStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ExtentStore.class},
                (_, method, arguments) -> {
                  var result = method.invoke(disk, arguments);
                  if (method.getName().equals("read") && !afterReads.isEmpty()) {
                    afterReads.remove().run();
                  }
                  return result;
                });
    try (var store = withOneBlock(slow, 2)) {
      afterReads.add(() -> store.write(1, 0, filled(PAGE, 2)));

      assertThat(holds(store, 1, 0, PAGE, 1)).isTrue();
      assertThat(holds(store, 1, 0, PAGE, 2)).isTrue();
    }
  }

  @Test
  void theReadOfAWholeBlockFindsDamageThatTheCacheWouldHide() throws IOException {
    try (var store =
        withOneBlock(JournaledExtentStore.open(dir, 4L * BLOCK, GEOMETRY), BLOCK / PAGE)) {
      store.checkpoint();
      assertThat(holds(store, 1, 0, BLOCK / 2, 1)).isTrue();
      assertThat(holds(store, 1, BLOCK / 2, BLOCK / 2, 1)).isTrue();
      try (var data = new RandomAccessFile(dir.resolve("store.data").toFile(), "rw")) {
        data.seek(1 << 20);
        data.write(9);
      }

      assertThat(holds(store, 1, 0, PAGE, 1)).isTrue();
      assertThatThrownBy(() -> read(store, 1, 0, BLOCK))
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  @Test
  void aChildTakesOneTickOfTheSnapshotClock() throws IOException {
    try (var store = withOneBlock(SimulatedStoreFiles.formatted(4).open(), 2)) {
      assertThat(store.snapshotTicksLeft()).isEqualTo((1 << 24) - 1);
      store.create(2, 1, HEADER);
      assertThat(store.snapshotTicksLeft()).isEqualTo((1 << 24) - 2);
    }
  }

  private static CachingExtentStore withOneBlock(ExtentStore disk, long pages) throws IOException {
    var store = new CachingExtentStore(disk, GEOMETRY, pages * PAGE);
    store.create(1, 0, HEADER);
    store.write(1, 0, filled(BLOCK, 1));
    return store;
  }

  private static byte[] read(ExtentStore store, long pid, long offset, int length)
      throws IOException {
    var bytes = new byte[length];
    store.read(pid, offset, MemorySegment.ofArray(bytes));
    return bytes;
  }
}
