package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.testing.Slow;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests the I/O and memory cost of opening a pool with very many small devices. `./dev bench open`
/// measures the time.
@Isolated("It measures memory.")
class ManyDevicesTest {
  private static final int DEVICES = 100_000;
  private static final int CACHE_BYTES = 1 << 20;
  private static final PoolOptions OPTIONS =
      PoolOptions.DEFAULT.withMetadataCacheBytes(CACHE_BYTES);

  /// A details entry has 24 bytes plus an 8-byte key, and a leaf is at least one third full.
  private static final int MIN_DETAILS_PER_LEAF = 127 / 3;

  /// The superblock, the space maps' indexes and bitmaps, and the nodes above the leaves.
  private static final int OTHER_BLOCKS = 100;

  /// Less than one object per device, excluding the cache.
  private static final long FEW_BYTES = DEVICES * 8L;

  private final CrashingDisk metadata = new CrashingDisk(64L << 20);
  private final CrashingDisk data = new CrashingDisk(64L * BLOCK);

  @BeforeEach
  void makeDevices() throws IOException {
    ThinPool.format(metadata, data, BLOCK);
    try (var pool = open()) {
      pool.createThin(new ThinDeviceId(0));
      var pairs = new ArrayList<ThinPool.SnapshotPair>();
      for (int id = 1; id < DEVICES; id++) {
        pairs.add(new ThinPool.SnapshotPair(new ThinDeviceId(id), new ThinDeviceId(0)));
      }
      pool.createSnapshots(pairs);
    }
  }

  @AfterEach
  void check() throws IOException {
    ThinPoolFixture.checkConsistent(metadata);
  }

  private ThinPool open() throws IOException {
    return ThinPool.open(metadata, data, OPTIONS, new SimulatedPoolClock());
  }

  @Test
  void openingReadsTheLeavesWithTheDetailsAndLittleElse() throws IOException {
    var traffic = new DiskIoCounter();
    metadata.inject(traffic);
    try (var pool = open()) {
      assertThat(pool.status().deviceCount()).isEqualTo(DEVICES);
      assertThat(traffic.operations(Operation.READ))
          .isLessThan(DEVICES / MIN_DETAILS_PER_LEAF + OTHER_BLOCKS);
      long before = traffic.operations(Operation.READ);

      pool.openDevice(new ThinDeviceId(77_777), 4 * BLOCK, false, null).write(0, bytes(1, 10));

      assertThat(traffic.operations(Operation.READ) - before).isLessThan(20);
    }
    metadata.inject(DiskFault.NONE);
  }

  @Test
  @Slow
  void idleDevicesCostNoMemory() throws IOException {
    long closed = heapBytes();
    try (var pool = open()) {
      assertThat(pool.status().deviceCount()).isEqualTo(DEVICES);
      assertThat(heapBytes() - closed).isLessThan(2 * CACHE_BYTES + FEW_BYTES);
    }
  }

  @Test
  @Slow
  void devicesThatWereInUseCostNoMemoryAfterwards() throws IOException {
    try (var pool = open()) {
      long before = heapBytes();
      var handles = new ArrayList<ThinDevice>();
      for (int id = 0; id < DEVICES; id++) {
        handles.add(pool.openDevice(new ThinDeviceId(id), 4 * BLOCK, false, null));
      }
      handles.get(5).write(0, bytes(1, 10));
      assertThat(heapBytes() - before).isGreaterThan(FEW_BYTES);

      handles.forEach(ThinDevice::close);
      handles.clear();
      handles.trimToSize();
      pool.createSnapshot(new ThinDeviceId(DEVICES), new ThinDeviceId(5));
      pool.commit();

      assertThat(heapBytes() - before).isLessThan(2 * CACHE_BYTES + FEW_BYTES);
    }
  }

  /// Returns the heap in use after a collection: the minimum of several samples, because other
  /// tests share the heap.
  private static long heapBytes() {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      System.gc();
      var runtime = Runtime.getRuntime();
      least = Math.min(least, runtime.totalMemory() - runtime.freeMemory());
    }
    return least;
  }
}
