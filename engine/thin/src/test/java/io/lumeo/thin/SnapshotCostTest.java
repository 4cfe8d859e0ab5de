package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/// Tests that the metadata I/O of a snapshot is independent of the origin's size and of the
/// snapshot count, apart from the depth of the device trees.
class SnapshotCostTest {
  private static final int FEW = 10;
  private static final int MANY = 40_000;
  private static final int SNAPSHOTS = 10_000;

  /// Two trees have an entry for each device; with many they are each a level or two deeper, and a
  /// leaf of each may be split.
  private static final long DEEPER_TREES = 2 * 3;

  /// Metadata blocks read and written by a snapshot and its commit.
  private record Work(long read, long written) {}

  @Test
  void aSnapshotTakesTheSameWorkHoweverMuchIsMapped() throws IOException {
    assertThat(workOfASnapshot(MANY, 0)).isEqualTo(workOfASnapshot(FEW, 0));
  }

  @Test
  void snapshotCostIsIndependentOfSnapshotCount() throws IOException {
    var few = workOfASnapshot(FEW, 0);
    var many = workOfASnapshot(FEW, SNAPSHOTS);
    assertThat(many.read()).isLessThanOrEqualTo(few.read() + DEEPER_TREES);
    assertThat(many.written()).isLessThanOrEqualTo(few.written() + DEEPER_TREES);

    assertThat(workOfASnapshot(MANY, SNAPSHOTS)).isEqualTo(many);
  }

  /// Measures one more snapshot in a freshly opened pool, with a cold cache.
  private static Work workOfASnapshot(int mappedBlocks, int snapshots) throws IOException {
    try (var scenario = new ThinPoolFixture(32L << 20, 50_000, BLOCK, PoolOptions.DEFAULT)) {
      try (var device = scenario.create(0, mappedBlocks)) {
        for (long block = 0; block < mappedBlocks; block++) {
          device.write(block * BLOCK, bytes(1, 512));
        }
      }
      var pairs = new ArrayList<ThinPool.SnapshotPair>();
      for (int id = 1; id <= snapshots; id++) {
        pairs.add(new ThinPool.SnapshotPair(new ThinDeviceId(id), new ThinDeviceId(0)));
      }
      if (!pairs.isEmpty()) {
        scenario.pool().createSnapshots(pairs);
      }
      var pool = scenario.reopen(PoolOptions.DEFAULT.withMetadataCacheBytes(1 << 20));
      var traffic = new DiskIoCounter();
      var dataTraffic = new DiskIoCounter();
      scenario.metadata.inject(traffic);
      scenario.data.inject(dataTraffic);

      pool.createSnapshot(new ThinDeviceId(snapshots + 1), new ThinDeviceId(0));
      pool.commit();

      scenario.metadata.inject(DiskFault.NONE);
      scenario.data.inject(DiskFault.NONE);
      for (var operation : new Operation[] {Operation.READ, Operation.WRITE, Operation.DISCARD}) {
        assertThat(dataTraffic.operations(operation)).as("%s of data", operation).isZero();
      }
      return new Work(
          traffic.bytes(Operation.READ) / Superblock.BLOCK_BYTES,
          traffic.bytes(Operation.WRITE) / Superblock.BLOCK_BYTES);
    }
  }
}
