package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.SimulatedPowerSupply;
import io.lumeo.testing.Slow;
import io.lumeo.thin.repair.ThinPoolFixture;
import io.lumeo.thin.repair.ThinPoolModelTest;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Simulates a power failure at every flush and at many other operations, under random histories of
/// writes, discards, snapshots, deletions, rollbacks, messages, metadata snapshots and extensions.
/// Each time, the pool must reopen with consistent metadata, all flushed data and bit-identical
/// snapshots. Some recovered pools are then written further.
@Execution(ExecutionMode.CONCURRENT)
class ThinPoolCrashTest {
  private static final long METADATA_BYTES = 1L << 20;
  private static final long BLOCK_BYTES = 64 << 10;
  private static final int MANY_CRASH_POINTS = 3_000;
  private static final int SMALL_HISTORIES = 4;
  private static final int DEEP_HISTORIES = 1;
  private static final int CUT_HISTORIES = 1;

  /// The interval at which recovered pools are used further.
  private static final int CONTINUE_EVERY = 20;

  private static final AtomicInteger CRASH_POINTS = new AtomicInteger();
  private static final AtomicInteger HISTORIES = new AtomicInteger();

  /// Thousands, unless only some seeds were asked for.
  @AfterAll
  static void thePowerWasCutThousandsOfTimes() {
    System.out.printf("The power was cut at %,d points.%n", CRASH_POINTS.get());
    if (HISTORIES.get() >= SMALL_HISTORIES + DEEP_HISTORIES + CUT_HISTORIES) {
      assertThat(CRASH_POINTS.get()).isGreaterThan(MANY_CRASH_POINTS);
    }
  }

  @SeededTest(seeds = SMALL_HISTORIES)
  void flushedWritesSurviveACrashAtAnyOperation(Random random) throws IOException {
    var history = new History(random, METADATA_BYTES, 128, ModelPool.PAGE, 96);
    history.run(170, 2, 1);
  }

  /// Mapping trees of two levels, whose leaves are split, shared and merged.
  @SeededTest(seeds = DEEP_HISTORIES)
  @Slow
  void treesOfSeveralLeavesSurviveACrash(Random random) throws IOException {
    var history = new History(random, 16L << 20, 16_000, BLOCK_BYTES, 700);
    history.grow(30);
    history.run(50, 1, 3);
  }

  /// A pool on two disks, paired with a model. Checks the crash state of both before each disk
  /// operation.
  private static final class History {
    private final Random random;
    private final CrashingDisk metadata;
    private final CrashingDisk data;
    private final ModelPool model;
    private int crashes;

    History(Random random, long metadataBytes, long dataBlocks, long strideBytes, int pages)
        throws IOException {
      this.random = random;
      metadata = new CrashingDisk(metadataBytes);
      data = new CrashingDisk(dataBlocks * BLOCK_BYTES);
      ThinPool.format(metadata, data, BLOCK_BYTES);
      var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock());
      model = new ModelPool(random, pool, pages, strideBytes);
    }

    /// Runs some steps without crashes.
    void grow(int steps) throws IOException {
      for (int step = 0; step < steps; step++) {
        model.step();
      }
    }

    /// Crashes at every flush and at every n-th other operation.
    void run(int steps, int crashesAtEach, int each) throws IOException {
      var others = new AtomicInteger();
      DiskFault powerCuts =
          (operation, _, _) -> {
            if (operation == DiskFault.Operation.FLUSH
                || (operation != DiskFault.Operation.READ
                    && others.incrementAndGet() % each == 0)) {
              for (int i = 0; i < crashesAtEach; i++) {
                crash();
              }
            }
          };
      metadata.inject(powerCuts);
      data.inject(powerCuts);
      grow(steps);
      metadata.inject(DiskFault.NONE);
      data.inject(DiskFault.NONE);
      model.checkAll();
      HISTORIES.incrementAndGet();
      assertThat(crashes).isGreaterThan(20);
    }

    private void crash() {
      CRASH_POINTS.incrementAndGet();
      crashes++;
      var chance = new Random(random.nextLong());
      try {
        lookAt(metadata.crash(chance), data.crash(chance), model, chance);
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError(e.getMessage() + "\n" + String.join("\n", model.log), e);
      }
    }
  }

  private static void lookAt(
      CrashingDisk metadata, CrashingDisk data, ModelPool model, Random chance) throws IOException {
    ThinPoolModelTest.assertConsistent(metadata);
    try (var found = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock())) {
      model.checkAfterCrash(found);
      if (chance.nextInt(CONTINUE_EVERY) == 0) {
        continueUsing(found, metadata, data);
      }
    }
  }

  /// Checks that the recovered pool also accepts further operations and stays consistent.
  private static void continueUsing(ThinPool found, CrashingDisk metadata, CrashingDisk data)
      throws IOException {
    found.extendMetadata(metadata.sizeBytes() + METADATA_BYTES);
    found.extendData(data.sizeBytes() + 32 * BLOCK_BYTES);
    var id = new ThinDeviceId(ThinDeviceId.MAX - 1);
    var devices = found.devices();
    if (devices.isEmpty()) {
      found.createThin(id);
    } else {
      found.createSnapshot(id, devices.getFirst().id());
    }
    var snapshot = new ThinDeviceId(ThinDeviceId.MAX);
    try (var device = found.openDevice(id, 10 * BLOCK_BYTES, false, null)) {
      device.write(0, ThinPoolFixture.bytes(1, 10 * BLOCK_BYTES));
      found.createSnapshot(snapshot, id);
      device.write(BLOCK_BYTES, ThinPoolFixture.bytes(2, 512));
      device.flush();
      ThinPoolModelTest.assertConsistent(metadata);
      ThinPoolFixture.assertHolds(device, BLOCK_BYTES, 512, 2);
    }
    try (var device = found.openDevice(snapshot, 10 * BLOCK_BYTES, true, null)) {
      ThinPoolFixture.assertHolds(device, 0, 10 * BLOCK_BYTES, 1);
    }
  }

  /// Really cuts the power, so that the pool's later I/O fails.
  @SeededTest(seeds = CUT_HISTORIES)
  @Slow
  void aPoolWhosePowerIsCutFailsAndHarmsNothing(Random random) throws IOException {
    long seed = random.nextLong();
    long operations = run(seed, Long.MAX_VALUE);
    for (long cut = 1; cut <= operations; cut++) {
      run(seed, cut);
    }
    HISTORIES.incrementAndGet();
  }

  /// Runs the history until the power fails, and checks the result. Returns the number of disk
  /// operations.
  private static long run(long seed, long cutAt) throws IOException {
    var power = new SimulatedPowerSupply();
    var metadata = new CrashingDisk(METADATA_BYTES, power);
    var data = new CrashingDisk(128 * BLOCK_BYTES, power);
    ThinPool.format(metadata, data, BLOCK_BYTES);
    var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock());
    var model = new ModelPool(new Random(seed), pool);
    long before = power.operations();
    if (cutAt != Long.MAX_VALUE) {
      power.cutAt(before + cutAt);
    }
    try {
      for (int step = 0; step < 100; step++) {
        model.step();
      }
    } catch (IOException e) {
      if (!power.isCut()) {
        throw e;
      }
    }
    long operations = power.operations() - before;
    CRASH_POINTS.incrementAndGet();
    var chance = new Random(seed + cutAt);
    try {
      lookAt(metadata.crash(chance), data.crash(chance), model, chance);
    } catch (IOException | RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed %d cut at %d: %s%n%s"
              .formatted(seed, cutAt, e.getMessage(), String.join("\n", model.log)),
          e);
    }
    return operations;
  }
}
