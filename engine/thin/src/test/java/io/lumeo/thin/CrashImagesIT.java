package io.lumeo.thin;

import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.rig.ThinTools;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Runs the upstream checker on a sample of the crash images that [ThinPoolCrashTest] verifies with
/// Lumeo's own.
@Execution(ExecutionMode.CONCURRENT)
class CrashImagesIT {
  private static final long METADATA_BYTES = 1L << 20;
  private static final long BLOCK_BYTES = 64 << 10;
  private static final int STEPS = 200;
  private static final int MIN_IMAGES = 21;

  /// The sampling interval, in metadata disk operations.
  private static final int SAMPLE = 6;

  @TempDir Path directory;

  @SeededTest(seeds = 1, nightly = 2)
  void crashImagesPassAllChecks(Random random) throws IOException {
    var metadata = new CrashingDisk(METADATA_BYTES);
    var data = new CrashingDisk(128 * BLOCK_BYTES);
    ThinPool.format(metadata, data, BLOCK_BYTES);
    var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock());
    var model = new ModelPool(random, pool);
    int[] seen = {0};
    int[] looked = {0};
    metadata.inject((operation, _, _) -> {
      if (operation != DiskFault.Operation.READ && seen[0]++ % SAMPLE == 0) {
        looked[0]++;
        expectClean(metadata.crash(new Random(random.nextLong())));
      }
    });
    for (int step = 0; step < STEPS || looked[0] < MIN_IMAGES; step++) {
      model.step();
    }
    metadata.inject(DiskFault.NONE);

    pool.close();
  }

  private void expectClean(CrashingDisk found) throws IOException {
    byte[] bytes = new byte[(int) found.sizeBytes()];
    found.read(0, MemorySegment.ofArray(bytes));
    ThinTools.expectClean(Files.write(directory.resolve("metadata"), bytes));
  }
}
