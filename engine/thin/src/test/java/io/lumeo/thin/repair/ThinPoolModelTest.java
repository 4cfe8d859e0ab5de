package io.lumeo.thin.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.ModelPool;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.time.Duration;
import java.util.Random;

/// Runs random histories against a model: equal content after every step, and consistent metadata
/// after every commit.
public class ThinPoolModelTest {
  private static final long METADATA_BYTES = 4L << 20;
  private static final long BLOCK_BYTES = 64 << 10;

  @SeededTest(seeds = 10, nightly = 30)
  void poolMatchesTheModel(Random random) throws IOException {
    try (var metadata = new MemoryDevice(METADATA_BYTES);
        var data = new MemoryDevice(512 * BLOCK_BYTES)) {
      ThinPool.format(metadata, data, BLOCK_BYTES);
      var clock = new SimulatedPoolClock();
      var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, clock);
      var model = new ModelPool(random, pool);
      try {
        for (int step = 0; step < 400; step++) {
          model.step();
          if (random.nextInt(50) == 0) {
            clock.advance(Duration.ofSeconds(1));
            model.checkAll();
          }
          if (random.nextInt(100) == 0) {
            pool.close();
            assertConsistent(metadata);
            pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, clock);
            model.reopened(pool);
            model.checkAll();
          }
        }
        pool.close();
        assertConsistent(metadata);
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError(String.join("\n", model.log), e);
      }
    }
  }

  public static void assertConsistent(io.lumeo.block.BlockDevice metadata) throws IOException {
    var report = new PoolMetadataChecker(metadata, PoolProgressMonitor.NONE).run();
    assertThat(report.problems()).isEmpty();
    assertThat(report.staleHints()).isZero();
  }
}
