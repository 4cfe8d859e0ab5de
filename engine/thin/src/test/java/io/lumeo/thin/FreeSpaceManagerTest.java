package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests a writer that waits for data space while another runs out of metadata space.
class FreeSpaceManagerTest {

  @Test
  void aWaitForDataTimesOutWhenThePoolHasRunOutOfMetadataMeanwhile() throws IOException {
    try (var metadataDevice = new MemoryDevice(ThinPoolFixture.METADATA_BYTES);
        var data = new MemoryDevice(8 * BLOCK)) {
      ThinPool.format(metadataDevice, data, BLOCK);
      var options = PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ofMinutes(1));
      var metadata = PoolMetadata.open(metadataDevice, options.metadataCacheBytes(), true);
      var pool = new PoolState(metadata, metadataDevice, data, options);
      var clock = new SimulatedPoolClock();
      var queue =
          new FreeSpaceManager(
              pool,
              clock,
              _ -> {
                throw new IOException("this pool does not grow by itself");
              },
              _ -> {
                throw new IOException("this pool does not grow by itself");
              });
      for (int block = 0; block < 8; block++) {
        pool.runOrAbort(metadata::reserveDataBlock);
      }
      try (var waiting = BackgroundTask.run(() -> queue.await(() -> {}, () -> {}))) {
        while (pool.mode() != PoolMode.OUT_OF_DATA_SPACE) {
          Thread.onSpinWait();
        }
        pool.lock();
        try {
          pool.setMode(PoolMode.OUT_OF_METADATA_SPACE, "no metadata block is free");
        } finally {
          pool.unlock();
        }

        clock.advance(options.noSpaceTimeout());

        assertThatThrownBy(waiting::join).isInstanceOf(StorageException.OutOfSpace.class);
      }
    }
  }
}
