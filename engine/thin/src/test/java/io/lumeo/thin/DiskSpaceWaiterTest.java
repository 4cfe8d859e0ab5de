package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.repair.OfflineMetadataTools;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A pool on a copy-on-write file system, where any write can be refused for lack of space.
class DiskSpaceWaiterTest {
  private static final int BLOCK = 64 << 10;
  private static final int BLOCKS = 6;
  private static final ThinDeviceId VOLUME = new ThinDeviceId(0);

  private final SimulatedPoolClock clock = new SimulatedPoolClock();
  private final CrashingDisk metadata = new CrashingDisk(4 << 20);
  private final CrashingDisk data = new CrashingDisk(16 << 20);

  /// The number of writes until the disk is full.
  private final AtomicInteger writesLeft = new AtomicInteger(Integer.MAX_VALUE);

  @TempDir private Path directory;

  @BeforeEach
  void format() throws IOException {
    ThinPool.format(metadata, data, BLOCK);
    DiskFault full =
        (operation, _, _) -> {
          if (operation == DiskFault.Operation.WRITE && writesLeft.decrementAndGet() < 0) {
            throw new StorageException.OutOfSpace("the disk is full");
          }
        };
    metadata.inject(full);
    data.inject(full);
  }

  /// Each write stores its step's number, so a block's value may only be between the last flushed
  /// one and the current one.
  @SeededTest
  void shortagesSnapshotsAndPowerCutsLoseNothing(Random random) throws IOException {
    var current = new int[BLOCKS];
    var flushed = current.clone();
    var snapshots = new HashMap<ThinDeviceId, int[]>();
    var options = PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ofMillis(500));
    try (var pool =
            open(
                options,
                () -> {
                  if (random.nextInt(5) == 0) {
                    writesLeft.set(random.nextInt(30));
                  }
                });
        var device = open(pool, VOLUME)) {
      for (int step = 1; step <= 150; step++) {
        int block = random.nextInt(BLOCKS);
        try {
          switch (random.nextInt(10)) {
            case 0 -> writesLeft.set(random.nextInt(8));
            case 1 -> clock.advance(Duration.ofSeconds(1));
            case 2 -> assertSurvivesPowerCut(random, flushed, current, snapshots);
            case 3 -> {
              pool.createSnapshot(new ThinDeviceId(step), VOLUME);
              pool.commitChange();
              snapshots.put(new ThinDeviceId(step), current.clone());
            }
            case 4 -> {
              device.flush();
              flushed = current.clone();
            }
            case 5 -> { // a flush covers the writes since a commit was sealed and refused
              writesLeft.set(random.nextInt(3));
              clock.advance(options.commitPeriod());
              writesLeft.set(Integer.MAX_VALUE);
              write(device, block, step);
              current[block] = step;
              device.flush();
              flushed = current.clone();
              assertSurvivesPowerCut(random, flushed, current, snapshots);
            }
            default -> {
              write(device, block, step);
              current[block] = step;
            }
          }
        } catch (StorageException.OutOfSpace _) {
          assertThat(pool.status().errorIfNoSpace()).as("the timeout has passed").isTrue();
        }
        assertThat(read(device)).isEqualTo(current);
      }
      writesLeft.set(Integer.MAX_VALUE);
      clock.advance(Duration.ofSeconds(1));
      assertThat(pool.mode()).isEqualTo(PoolMode.WRITE);
    }
    assertSurvivesPowerCut(random, current, current, snapshots);
  }

  @Test
  void byDefaultOnlyAHandleThatStopsWaitingFails() throws IOException {
    var pauses = new AtomicInteger();
    var handle = new AtomicReference<ThinDevice>();
    Runnable onPause =
        () -> {
          if (pauses.incrementAndGet() == 1000) {
            Objects.requireNonNull(handle.get()).stopWaitingForSpace();
          }
        };
    try (var pool = open(PoolOptions.DEFAULT, onPause);
        var device = open(pool, VOLUME)) {
      handle.set(device);
      write(device, 0, 1);
      writesLeft.set(0);
      assertThatThrownBy(() -> write(device, 1, 1)).isInstanceOf(StorageException.OutOfSpace.class);
      assertThatThrownBy(device::flush).isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(pauses).hasValue(1000);
      writesLeft.set(Integer.MAX_VALUE);
    }
  }

  @Test
  void aWriteWithoutAHandleWaitsForAMinute() throws IOException {
    var pauses = new AtomicInteger();
    try (var pool = open(PoolOptions.DEFAULT, () -> pauses.addAndGet(1))) {
      assertThatThrownBy(() ->
              pool.writeWhenSpaceAllows(() -> {
                throw new StorageException.OutOfSpace("the disk is full");
              }))
          .isInstanceOf(StorageException.OutOfSpace.class);

      assertThat(DiskSpaceWaiter.POLL_INTERVAL.multipliedBy(pauses.get())).hasMinutes(1);
    }
  }

  @Test
  void writesFailAfterTheTimeoutAndThenAtOnceUntilSpaceReturns() throws IOException {
    var pauses = new AtomicInteger();
    var modes = new ArrayList<PoolMode>();
    try (var pool =
            open(
                PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ofMinutes(1)),
                () -> pauses.addAndGet(1));
        var device = open(pool, VOLUME)) {
      pool.addListener(_ -> modes.add(pool.mode()));
      for (int shortage = 1; shortage <= 2; shortage++) {
        writesLeft.set(0);
        for (int attempt = 0; attempt < 2; attempt++) {
          assertThatThrownBy(() -> write(device, 0, 1))
              .isInstanceOf(StorageException.OutOfSpace.class);
          assertThat(DiskSpaceWaiter.POLL_INTERVAL.multipliedBy(pauses.get()).toSeconds())
              .isEqualTo(60L * shortage);
          clock.advance(Duration.ofSeconds(5));
        }
        writesLeft.set(Integer.MAX_VALUE);
        clock.advance(DiskSpaceWaiter.POLL_INTERVAL);
      }
      assertThat(modes)
          .containsExactly(
              PoolMode.OUT_OF_DATA_SPACE,
              PoolMode.WRITE,
              PoolMode.OUT_OF_DATA_SPACE,
              PoolMode.WRITE);
      assertThat(pool.status().dataUsedBlocks()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void flushAfterAFailedOneCoversTheWritesSinceTheSeal(boolean isStopping) throws IOException {
    try (var pool = open(PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ofSeconds(1)), () -> {});
        var device = open(pool, VOLUME)) {
      write(device, 0, 1);
      writesLeft.set(0);
      if (isStopping) {
        pool.failWaitingWrites();
      }
      assertThatThrownBy(device::flush).isInstanceOf(StorageException.OutOfSpace.class);
      writesLeft.set(Integer.MAX_VALUE);
      write(device, 0, 2);
      write(device, 1, 3);
      assertThat(pool.isCommitStalled()).isTrue();
      device.flush();
      assertSurvivesPowerCut(new Random(1), read(device), read(device), Map.of());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void pollThatCannotBeScheduledIsNotLost(int failingPoll) throws IOException {
    var polls = new AtomicInteger();
    var failing =
        new PoolClock() {
          @Override
          public Instant now() {
            return clock.now();
          }

          @Override
          public ScheduledTask schedule(Duration delay, Runnable action) {
            if (delay.equals(DiskSpaceWaiter.POLL_INTERVAL)
                && polls.incrementAndGet() == failingPoll) {
              throw new OutOfMemoryError("none left for the test");
            }
            return clock.schedule(delay, action);
          }
        };
    try (var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, failing)) {
      pool.waitOutShortages(Runnable::run);
      pool.createThin(VOLUME);
      var device = open(pool, VOLUME);
      write(device, 0, 1);
      writesLeft.set(0);
      clock.advance(pool.options().commitPeriod().plusSeconds(1));
      assertThat(polls).hasValueGreaterThan(failingPoll);
      writesLeft.set(Integer.MAX_VALUE);
      clock.advance(DiskSpaceWaiter.POLL_INTERVAL);
      assertThat(pool.mode()).isEqualTo(PoolMode.WRITE);
      assertSurvivesPowerCut(new Random(1), read(device), read(device), Map.of());
    }
  }

  @Test
  void commitRefusedDuringTheTrialWriteIsRepeated() throws IOException {
    var options =
        PoolOptions.DEFAULT.withErrorIfNoSpace(true).withCommitPeriod(Duration.ofMinutes(5));
    try (var pool = open(options, () -> {});
        var device = open(pool, VOLUME)) {
      write(device, 0, 1);
      writesLeft.set(0);
      assertThatThrownBy(() -> write(device, 1, 2)).isInstanceOf(StorageException.OutOfSpace.class);
      var trials = new AtomicInteger();
      data.inject((operation, _, _) -> {
        if (operation == DiskFault.Operation.WRITE && trials.incrementAndGet() == 1) {
          assertThatThrownBy(pool::commit).isInstanceOf(StorageException.OutOfSpace.class);
        }
      });
      clock.advance(DiskSpaceWaiter.POLL_INTERVAL);
      writesLeft.set(Integer.MAX_VALUE);
      assertThat(trials).hasPositiveValue();
      assertThat(pool.isDiskFull()).isTrue();
      clock.advance(DiskSpaceWaiter.POLL_INTERVAL);
      assertThat(pool.isDiskFull()).isFalse();
      assertSurvivesPowerCut(new Random(1), read(device), read(device), Map.of());
    }
  }

  @Test
  void waitingChangeBlocksNoQueryAndOutlastsTheTimeout() throws IOException {
    try (var volumes = openVolumes();
        var snapshot = snapshotOnFullDisk(volumes)) {
      assertThat(volumes.list()).extracting(ThinVolume::name).containsExactly("v");
      assertThat(volumes.statusLine()).contains("out_of_data_space");
      writesLeft.set(Integer.MAX_VALUE);
      snapshot.join();
      assertThat(volumes.list()).extracting(ThinVolume::name).containsExactly("v", "s");
    }
  }

  @Test
  void stopAbandonsAWaitingChangeAsACrashWould() throws IOException {
    var volumes = openVolumes();
    try (var snapshot = snapshotOnFullDisk(volumes)) {
      volumes.failWaitingWrites();
      assertThatThrownBy(snapshot::join).isInstanceOf(StorageException.OutOfSpace.class);
      writesLeft.set(Integer.MAX_VALUE);
      assertThatThrownBy(volumes::close).isInstanceOf(StorageException.OutOfSpace.class);
    }
    try (var again =
        ThinVolumeManager.open(
            PoolFiles.in(directory), metadata.copy(), data.copy(), null, clock)) {
      assertThat(again.mode()).isEqualTo(PoolMode.WRITE);
      assertThat(again.list()).extracting(ThinVolume::name).containsExactly("v");
    }
  }

  /// The kernel has dropped the pages, so a second flush would succeed without them.
  @Test
  void flushThatLacksSpaceIsNotRepeated() throws IOException {
    var volumes = openVolumes();
    write(volumes.open("v"), 0, 1);
    data.inject((_, _, _) -> {
      throw new StorageException.OutOfSpace("the disk is full");
    });
    assertThatThrownBy(volumes::flush).isInstanceOf(IOException.class);
    assertThat(volumes.mode()).isEqualTo(PoolMode.READ_ONLY);
    assertThat(volumes.damage().errors().counts().last()).contains("the disk is full");
    assertThatThrownBy(volumes::close).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void commitIsRepeatedAfterALackOfMemory(int failingOperation) throws IOException {
    try (var volumes = openVolumes();
        var device = volumes.open("v")) {
      var seen = new AtomicInteger();
      metadata.inject((operation, _, _) -> {
        if (operation != DiskFault.Operation.READ && seen.incrementAndGet() == failingOperation) {
          throw new OutOfMemoryError("none left for the test");
        }
      });
      write(device, 0, 1);
      device.flush();
      assertThat(volumes.mode()).isEqualTo(PoolMode.WRITE);
      assertSurvivesPowerCut(new Random(1), read(device), read(device), Map.of());
    }
  }

  private ThinVolumeManager openVolumes() throws IOException {
    var options =
        PoolOptions.DEFAULT.withErrorIfNoSpace(true).withCommitPeriod(Duration.ofMinutes(5));
    var volumes =
        ThinVolumeManager.open(
            PoolFiles.in(directory), metadata, data, options, PoolClock.system());
    volumes.createVolume("v", (long) BLOCKS * BLOCK, Set.of(), null, null);
    return volumes;
  }

  private BackgroundTask snapshotOnFullDisk(ThinVolumeManager volumes) {
    var events = new Semaphore(0);
    volumes.addListener(_ -> events.release());
    writesLeft.set(0);
    var task = BackgroundTask.run(() -> volumes.createSnapshot("s", "v", Set.of()));
    events.acquireUninterruptibly();
    return task;
  }

  /// Opens a pool whose pauses advance the clock instead of blocking.
  private ThinPool open(PoolOptions options, Runnable onPause) throws IOException {
    var pool = ThinPool.open(metadata, data, options, clock);
    pool.waitOutShortages(_ -> {
      onPause.run();
      clock.advance(DiskSpaceWaiter.POLL_INTERVAL);
    });
    pool.createThin(VOLUME);
    pool.commit();
    return pool;
  }

  private static ThinDevice open(ThinPool pool, ThinDeviceId id) throws IOException {
    return pool.openDevice(id, (long) BLOCKS * BLOCK, false, null);
  }

  private void assertSurvivesPowerCut(
      Random random, int[] flushed, int[] current, Map<ThinDeviceId, int[]> snapshots)
      throws IOException {
    var image = metadata.crash(random);
    assertThat(OfflineMetadataTools.check(image, PoolProgressMonitor.NONE).problems()).isEmpty();
    try (var pool = ThinPool.open(image, data.crash(random), PoolOptions.DEFAULT, clock)) {
      assertThat(pool.mode()).isEqualTo(PoolMode.WRITE);
      var found = read(open(pool, VOLUME));
      for (int block = 0; block < BLOCKS; block++) {
        assertThat(found[block]).isBetween(flushed[block], current[block]);
      }
      for (var snapshot : snapshots.entrySet()) {
        assertThat(read(open(pool, snapshot.getKey()))).isEqualTo(snapshot.getValue());
      }
    }
  }

  private static void write(BlockDevice device, long block, int value) throws IOException {
    device.write(block * BLOCK, MemorySegment.ofArray(new int[] {value}));
  }

  private static int[] read(BlockDevice device) throws IOException {
    var values = new int[BLOCKS];
    for (long block = 0; block < BLOCKS; block++) {
      device.read(
          block * BLOCK,
          MemorySegment.ofArray(values).asSlice(block * Integer.BYTES, Integer.BYTES));
    }
    return values;
  }
}
