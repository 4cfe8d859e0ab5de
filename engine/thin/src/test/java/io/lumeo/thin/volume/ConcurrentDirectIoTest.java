package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/// Mixes direct writes, cached reads, readahead and snapshots on a real file system.
class ConcurrentDirectIoTest {
  private static final int WRITERS = 4;

  /// Not a multiple of a sector, so that neighboring writers share a page.
  private static final int REGION_BYTES = 1_500_001;

  @TempDir(factory = TempDirFactory.Standard.class)
  Path directory;

  @SeededTest(seeds = 2)
  void everyWriterReadsBackItsOwnRegion(Random random) throws Exception {
    var files = PoolFiles.in(directory);
    var expected = MemorySegment.ofArray(new byte[6 << 20]);
    var format = new ThinVolumeManager.FormatOptions(64 << 10, 256 << 20, 0, PoolOptions.DEFAULT);
    try (var pool = ThinVolumeManager.create(files, format);
        var threads = Executors.newFixedThreadPool(WRITERS)) {
      var volume = pool.createVolume("data", expected.byteSize(), Set.of(), null, null);
      try (var device = pool.open(volume.id())) {
        var writers = new ArrayList<Callable<Void>>();
        for (int writer = 0; writer < WRITERS; writer++) {
          var own = new Random(random.nextLong());
          long start = (long) writer * REGION_BYTES;
          writers.add(() -> {
            for (int step = 0; step < 40; step++) {
              change(device, expected, start, own);
              if (own.nextInt(20) == 0) {
                pool.createSnapshot("snapshot-" + start + "-" + step, "data", Set.of());
              }
              assertSame(device, expected, start, REGION_BYTES);
            }
            return null;
          });
        }
        for (var writer : threads.invokeAll(writers)) {
          writer.get();
        }
      }
    }
    try (var pool = ThinVolumeManager.open(files, null);
        var device = pool.open(pool.get("data").id())) {
      assertSame(device, expected, 0, expected.byteSize());
    }
  }

  private static void change(ThinDevice device, MemorySegment expected, long start, Random random)
      throws IOException {
    var bytes = new byte[1 + random.nextInt(random.nextBoolean() ? 5000 : REGION_BYTES)];
    int slack = REGION_BYTES - bytes.length;
    long offset = start + (random.nextBoolean() ? random.nextInt(slack + 1) : slack);
    if (random.nextInt(5) == 0) {
      device.writeZeroes(offset, bytes.length, WriteZeroesMode.MAY_PUNCH);
    } else {
      random.nextBytes(bytes);
      device.write(offset, MemorySegment.ofArray(bytes));
    }
    expected.asSlice(offset).copyFrom(MemorySegment.ofArray(bytes));
  }

  private static void assertSame(
      ThinDevice device, MemorySegment expected, long offset, long length) throws IOException {
    var found = MemorySegment.ofArray(new byte[(int) length]);
    device.read(offset, found);
    assertThat(found.mismatch(expected.asSlice(offset, length))).isEqualTo(-1);
  }
}
