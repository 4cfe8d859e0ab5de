package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.MetadataBlockChecksum;
import io.lumeo.persistentdata.MetadataBlockKind;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.repair.ThinPoolFixture;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The snapshot clock has 24 bits in a mapping and is never wound back.
public class SnapshotClockTest {
  private static final long TIME_OFFSET = 0x2C;

  @Test
  void anExhaustedClockIsRefusedCleanly() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      try (var device = scenario.create(0, 4)) {
        device.write(0, bytes(1, 4 * BLOCK));
      }
      scenario.pool().close();
      setClock(scenario.metadata, BlockMapping.MAX_TIME - 2);
      var pool = scenario.reopen();
      assertThat(pool.status().snapshotTicksLeft()).isEqualTo(2);
      var device = scenario.device(0, 4);
      pool.createSnapshots(
          List.of(
              new ThinPool.SnapshotPair(new ThinDeviceId(1), new ThinDeviceId(0)),
              new ThinPool.SnapshotPair(new ThinDeviceId(2), new ThinDeviceId(0))));
      device.write(0, bytes(2, BLOCK));
      pool.createSnapshot(new ThinDeviceId(3), new ThinDeviceId(0));
      device.write(0, bytes(3, BLOCK));
      assertThat(pool.status().snapshotTicksLeft()).isZero();
      assertThatThrownBy(() -> pool.createSnapshot(new ThinDeviceId(4), new ThinDeviceId(0)))
          .isInstanceOf(StorageException.Unsupported.class)
          .hasMessageContaining("exhausted after 16777215 snapshots");
      assertThatThrownBy(() -> pool.rollBack(new ThinDeviceId(0), new ThinDeviceId(1)))
          .isInstanceOf(StorageException.Unsupported.class);
      assertThat(pool.status().mode()).isEqualTo(PoolMode.WRITE);
      device.write(BLOCK, bytes(4, BLOCK));
      assertHolds(device, 0, BLOCK, 3);
      assertHolds(device, BLOCK, BLOCK, 4);
      assertHolds(scenario.device(3, 4), 0, BLOCK, 2);
      assertHolds(scenario.device(1, 4), 0, 4 * BLOCK, 1);
    }
  }

  /// Sets the snapshot clock of a closed pool.
  public static void setClock(PoolFiles files, int time) throws IOException {
    try (var metadata = FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE)) {
      setClock(metadata, time);
    }
  }

  /// Sets the snapshot clock.
  private static void setClock(BlockDevice metadata, int time) throws IOException {
    var superblock = MemorySegment.ofArray(new byte[4096]);
    metadata.read(0, superblock);
    superblock.set(
        ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN), TIME_OFFSET, time);
    MetadataBlockChecksum.seal(superblock, 0, MetadataBlockKind.SUPERBLOCK);
    metadata.write(0, superblock);
    metadata.flush();
  }
}
