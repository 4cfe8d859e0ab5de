package io.lumeo.thin.checksum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.HashMap;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Uses pages that are a whole cache apart, so that they evict each other.
class ChecksumTableTest {
  private static final long CACHE_SPAN = 4096L * ChecksumFile.ENTRIES * ChecksumTable.SLOTS;

  private final CrashingDisk disk = new CrashingDisk(0);
  private ChecksumFile file;
  private ChecksumTable table;

  @BeforeEach
  void format() throws IOException {
    file = ChecksumFile.format(disk, PoolChecksums.REGION_BYTES, ChecksumCoverage.COMPLETE);
    table = new ChecksumTable(file, () -> 4 * CACHE_SPAN);
  }

  @SeededTest(seeds = 5)
  void keepsEveryChangeWhileWritesFail(Random random) throws IOException {
    var model = new HashMap<Long, Integer>();
    disk.inject((operation, _, _) -> {
      if (operation == DiskFault.Operation.WRITE && random.nextBoolean()) {
        throw new IOException("injected");
      }
    });
    for (int step = 0; step < 2000; step++) {
      long offset = random.nextInt(4) * CACHE_SPAN + 4096L * random.nextInt(300);
      var _ = table.tryLoad(random.nextInt(4) * CACHE_SPAN, 4096); // evicts, and then declines
      assertThat(table.get(offset, 1)).containsExactly(model.getOrDefault(offset, 0));
      var run = random.ints(random.nextInt(1, 200)).toArray();
      table.set(offset, run);
      for (int i = 0; i < run.length; i++) {
        model.put(offset + 4096L * i, run[i]);
      }
    }
    disk.inject(DiskFault.NONE);
    table.sync();

    var reopened =
        new ChecksumTable(
            ChecksumFile.open(disk.crash(random), file.stamp()).orElseThrow(), () -> 0);
    for (var entry : model.entrySet()) {
      assertThat(reopened.get(entry.getKey(), 1)).containsExactly(entry.getValue());
    }
  }

  @Test
  void aSectorFromThePageCacheIsReadOnce() throws IOException {
    table.set(0, new int[] {1});
    table.set(CACHE_SPAN, new int[] {2});

    assertThat(table.tryLoad(0, 4096)).isTrue();

    disk.inject(DiskFault.always(DiskFault.Operation.READ));
    assertThat(table.get(0, 1)).containsExactly(1);
    assertThat(table.tryLoad(CACHE_SPAN, 4096)).isFalse();
    assertThat(table.hasLoss()).isFalse();
  }

  @Test
  void aFullDiskDropsOnlyChecksumsThatTheFileNeverHad() throws IOException {
    table.set(0, new int[] {1});
    table.sync();
    disk.inject((operation, _, _) -> {
      if (operation == DiskFault.Operation.WRITE) {
        throw new StorageException.OutOfSpace("full");
      }
    });

    table.set(CACHE_SPAN, new int[] {2});
    table.sync();
    assertThat(table.takeLoss()).isTrue();

    table.set(0, new int[] {3});
    assertThatThrownBy(table::sync).isInstanceOf(StorageException.OutOfSpace.class);
    assertThat(table.get(CACHE_SPAN, 1)).containsExactly(ChecksumTable.UNKNOWN);
    assertThatThrownBy(table::requireWritable).isInstanceOf(StorageException.OutOfSpace.class);
    assertThat(table.get(0, 1)).containsExactly(3);
  }
}
