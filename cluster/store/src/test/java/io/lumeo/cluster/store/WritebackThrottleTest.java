package io.lumeo.cluster.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.DiskFault;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Writes scattered pages to a store whose flushes take simulated time for each dirty page.
class WritebackThrottleTest {
  private static final int EXTENTS = 64;
  private static final int PAGE = ExtentStoreEncoding.PAGE;

  private final Set<Long> dirty = new HashSet<>();
  private final List<Integer> flushedPages = new ArrayList<>();
  private long nanos;

  @Test
  void aSlowDiskNeverHasMoreThanASecondOfWork() throws IOException {
    writeTo(diskWith(150));
    assertThat(Collections.max(flushedPages)).isBetween(30, 150);
  }

  @Test
  void aFastDiskIsRarelyFlushed() throws IOException {
    writeTo(diskWith(100_000));
    assertThat(flushedPages).hasSizeLessThan(15);
  }

  @Test
  void aFailedWritebackStopsTheStore() throws IOException {
    var files = diskWith(150);
    var store = files.open(Runnable::run);
    files.disk(ExtentStoreFileType.DATA).inject(DiskFault.atNth(DiskFault.Operation.FLUSH, 1));

    assertThatThrownBy(() -> writeScattered(store))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThatThrownBy(store::flush).hasMessageContaining("injected error");
  }

  private SimulatedStoreFiles diskWith(int iops) throws IOException {
    var files = SimulatedStoreFiles.formatted(4 * EXTENTS, 64);
    files
        .disk(ExtentStoreFileType.DATA)
        .inject((operation, offset, _) -> {
          if (operation == DiskFault.Operation.WRITE) {
            dirty.add(offset);
          } else if (operation == DiskFault.Operation.FLUSH) {
            nanos += dirty.size() * 1_000_000_000L / iops;
            flushedPages.add(dirty.size());
            dirty.clear();
          }
        });
    return files;
  }

  /// The background thread never runs, as if it were always behind.
  private void writeTo(SimulatedStoreFiles files) throws IOException {
    try (var store = files.open(_ -> {}, () -> nanos)) {
      writeScattered(store);
    }
  }

  private static void writeScattered(ExtentStore store) throws IOException {
    for (long pid = 1; pid <= EXTENTS; pid++) {
      store.create(pid, 0, new byte[0]);
      for (long at = 0; at < SimulatedStoreFiles.GEOMETRY.extentBytes(); at += 2 * PAGE) {
        store.write(pid, at, ExtentStoreEncoding.onHeap(PAGE).fill((byte) 1));
      }
    }
  }
}
