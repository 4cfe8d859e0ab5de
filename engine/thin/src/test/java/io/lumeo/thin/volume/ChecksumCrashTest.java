package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.checksum.ChecksumCoverage;
import io.lumeo.thin.checksum.PoolChecksums;
import io.lumeo.thin.disk.CorruptDataException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;

/// Cuts the power at every operation of random histories, also during shutdowns and recoveries. No
/// crash may cause a mismatch, and none may hide the damage of a snapshot.
class ChecksumCrashTest {
  private static final int BLOCK = 64 << 10;
  private static final int SIZE = 3 * BLOCK;
  private static final int STEPS = 50;

  private final List<String> log = new ArrayList<>();
  private final List<AssertionError> failures = new ArrayList<>();
  private Random random = new Random(0);
  private SimulatedPool disks;
  private SimulatedPoolClock clock;
  private ThinVolumeManager volumes;
  private int names;
  private int crashes;
  private int recoveries;

  /// Leaves a recovery in the background to the test.
  private record PausedClock(List<Runnable> waiting) implements PoolClock {
    @Override
    public Instant now() {
      return Instant.EPOCH;
    }

    @Override
    public ScheduledTask schedule(Duration delay, Runnable action) {
      return () -> {};
    }

    @Override
    public Executor executor() {
      return task -> {
        if (waiting.isEmpty()) {
          waiting.add(task);
        } else {
          task.run();
        }
      };
    }
  }

  @SeededTest(seeds = 6, nightly = 60)
  void aCrashCausesNoMismatchAndHidesNoDamageOfASnapshot(Random seeded) throws IOException {
    random = seeded;
    open(SimulatedPool.format(BLOCK, 200));
    volumes.createVolume("v", SIZE, Set.of(), null, null);
    for (int step = 0; step < STEPS; step++) {
      step();
    }
    volumes.close();

    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    assertThat(crashes).isGreaterThan(100);
    assertThat(recoveries).isGreaterThan(20);
  }

  private void open(SimulatedPool next) throws IOException {
    disks = next;
    disks.inject((operation, _, _) -> {
      if (operation != DiskFault.Operation.READ && failures.isEmpty()) {
        checkCrash();
      }
    });
    clock = new SimulatedPoolClock();
    volumes = disks.open(null, clock, false);
  }

  private void step() throws IOException {
    var all = volumes.list();
    var any = all.get(random.nextInt(all.size()));
    var writable = all.stream().filter(volume -> !volume.isSnapshot()).toList();
    var target = writable.get(random.nextInt(writable.size()));
    int kind = random.nextInt(20);
    log.add("%d on %s and %s".formatted(kind, target.name(), any.name()));
    switch (kind) {
      case 0, 1 -> volumes.createSnapshot("s" + names++, target.name(), Set.of());
      case 2 -> volumes.createClone("c" + names++, any.name(), Set.of());
      case 3, 4 -> {
        if (!any.name().equals("v")) {
          volumes.delete(any.id(), PoolProgressMonitor.NONE);
        }
      }
      case 5 -> {
        if (any.isSnapshot()) {
          volumes.rollback(target.name(), any.name());
        }
      }
      case 6 -> {
        if (!target.name().equals("v")) {
          volumes.freeze(target.id());
        }
      }
      case 7, 8 ->
          clock.advance(ChecksumManager.CHECKPOINT_INTERVAL.multipliedBy(random.nextInt(1, 3)));
      case 9 -> {
        volumes.close();
        open(disks.copy());
      }
      case 10 -> open(disks.crash(random));
      case 11 ->
          volumes.message(
              volumes.status().heldRoot() == null
                  ? "reserve_metadata_snap"
                  : "release_metadata_snap");
      default -> change(volumes, target, random);
    }
  }

  private static void change(ThinVolumeManager pool, ThinVolume volume, Random random)
      throws IOException {
    int unit = random.nextBoolean() ? 4096 : 100;
    int offset = random.nextInt(SIZE / unit) * unit;
    var bytes = new byte[Math.min(SIZE - offset, unit * random.nextInt(1, 40))];
    random.nextBytes(bytes);
    try (var device = pool.open(volume.id())) {
      switch (random.nextInt(8)) {
        case 0 -> device.discard(offset, bytes.length);
        case 1 -> device.writeZeroes(offset, bytes.length, WriteZeroesMode.MAY_PUNCH);
        case 2, 3 -> device.writeThrough(offset, MemorySegment.ofArray(bytes));
        default -> device.write(offset, MemorySegment.ofArray(bytes));
      }
    }
  }

  private void checkCrash() {
    crashes++;
    var chance = new Random(random.nextLong());
    try {
      var crashed = disks.crash(chance);
      try (var readOnly =
          crashed
              .copy()
              .open(PoolOptions.DEFAULT.withReadOnly(true), new SimulatedPoolClock(), false)) {
        readAll(readOnly);
      }
      checkRecovery(crashed, chance);
    } catch (IOException | RuntimeException | AssertionError e) {
      // Thrown from here, it would look like an error of the disk.
      failures.add(new AssertionError(e + " after " + log, e));
    }
  }

  private void checkRecovery(SimulatedPool crashed, Random chance) throws IOException {
    var paused = new PausedClock(new ArrayList<>());
    var pool = crashed.open(null, paused, true);
    var checksums = pool.checksums().orElseThrow();
    readAll(pool);
    for (var volume : pool.list()) {
      if (!volume.isSnapshot() && chance.nextBoolean()) {
        change(pool, volume, chance);
      }
    }
    var rotten = pageOfASnapshot(pool, chance);
    flip(crashed, rotten);
    if (paused.waiting().isEmpty()) {
      paused.waiting().add(() -> {});
    } else {
      recoveries++;
    }
    paused.waiting().getFirst().run();
    if (rotten >= 0) {
      var page = MemorySegment.ofArray(new byte[4096]);
      assertThatThrownBy(() -> checksums.data.read(rotten, page))
          .isInstanceOf(CorruptDataException.class);
      flip(crashed, rotten);
    }
    var totals = checksums.scrub(0, Integer.MAX_VALUE).totals();
    assertThat(totals.verifiedBytes()).as("%s", totals).isEqualTo(pool.status().dataUsedBytes());
    assertThat(checksums.coverage()).isEqualTo(ChecksumCoverage.COMPLETE);
    assertThat(checksums.data.checksums()).returns(false, PoolChecksums::needsRecovery);
    readAll(pool);
  }

  /// Returns its offset in the data file, or -1 if no snapshot has data.
  private static long pageOfASnapshot(ThinVolumeManager pool, Random chance) throws IOException {
    var blocks = new ArrayList<Long>();
    for (var snapshot : pool.list().stream().filter(ThinVolume::isSnapshot).toList()) {
      try (var device = pool.open(snapshot.id())) {
        device.mappings(0, SIZE, (_, dataOffset) -> blocks.add(dataOffset));
      }
    }
    return blocks.isEmpty()
        ? -1
        : blocks.get(chance.nextInt(blocks.size())) + 4096L * chance.nextInt(16);
  }

  private static void flip(SimulatedPool pool, long offset) throws IOException {
    if (offset >= 0) {
      var one = MemorySegment.ofArray(new byte[1]);
      pool.data().read(offset, one);
      one.set(ValueLayout.JAVA_BYTE, 0, (byte) ~one.get(ValueLayout.JAVA_BYTE, 0));
      pool.data().write(offset, one);
    }
  }

  private static void readAll(ThinVolumeManager pool) throws IOException {
    var buffer = MemorySegment.ofArray(new byte[SIZE]);
    for (var volume : pool.list()) {
      try (var device = pool.open(volume.id())) {
        device.read(0, buffer);
      }
    }
  }
}
