package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestTimeouts;
import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/// An external origin that hangs stops only the requests that need it.
class HungOriginTest {
  private static final int BLOCK = 64 << 10;
  private static final ThinDeviceId CHILD = new ThinDeviceId(0);

  private final AtomicLong nanos = new AtomicLong();

  @SeededTest(seeds = 9)
  void everythingElseContinuesAndTheHangIsReported(Random random) throws Exception {
    int blockBytes = random.nextBoolean() ? BLOCK : 2 << 20;
    long sizeBytes = 4L * blockBytes;
    var origin = new CrashingDisk(sizeBytes);
    origin.write(0, bytes(7, sizeBytes));
    var gate = new DiskOperationGate(DiskFault.Operation.READ);
    var metadata = new CrashingDisk(4 << 20);
    var data = new CrashingDisk(100L * blockBytes);
    ThinPool.format(metadata, data, blockBytes);
    try (var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SteppedClock());
        var threads = Executors.newSingleThreadExecutor()) {
      pool.createThin(CHILD);
      var child = pool.openDevice(CHILD, sizeBytes, false, origin);
      origin.inject(gate);
      int kind = random.nextInt(3);
      var hung =
          threads.submit(() -> {
            switch (kind) {
              case 0 -> child.read(512, bytes(0, 512));
              case 1 -> child.write(512, bytes(0, 512));
              default -> child.writeZeroes(512, 512, WriteZeroesMode.MAY_PUNCH);
            }
            return true;
          });
      gate.awaitArrival();

      for (int id = 1; id < 40; id += 2) {
        pool.createSnapshot(new ThinDeviceId(id), CHILD);
        pool.createThin(new ThinDeviceId(id + 1));
        try (var neighbor = pool.openDevice(new ThinDeviceId(id + 1), sizeBytes, false, null)) {
          neighbor.writeThrough(0, bytes(1, 512));
        }
      }
      child.writeThrough(blockBytes, bytes(2, blockBytes));
      pool.awaitIo();
      assertThat(pool.devicesWithHungOrigin()).isEmpty();
      nanos.addAndGet(OriginReader.STALL_TIME.toNanos() + 1);
      assertThat(pool.devicesWithHungOrigin()).containsExactly(CHILD);

      gate.open();
      assertThat(hung).succeedsWithin(TestTimeouts.HANG);
      assertThat(pool.devicesWithHungOrigin()).isEmpty();
      var expected = bytes(7, blockBytes);
      expected.asSlice(512, kind == 0 ? 0 : 512).fill((byte) 0);
      var found = bytes(1, blockBytes);
      child.read(0, found);
      assertThat(found.mismatch(expected)).isNegative();
    }
  }

  private final class SteppedClock implements PoolClock {
    @Override
    public Instant now() {
      return Instant.EPOCH;
    }

    @Override
    public long nanoTime() {
      return nanos.get();
    }

    @Override
    public ScheduledTask schedule(Duration delay, Runnable action) {
      return () -> {};
    }
  }
}
