package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.log.MappingLogHeader;
import io.lumeo.thin.log.MappingLogRecord;
import io.lumeo.thin.log.MappingLogStore;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Mixes process kills, power failures and failed syncs with writes, discards, snapshots and
/// rollbacks. They strike at any disk operation, also of a replay, and clients write in the middle
/// of commits.
///
/// A kill must lose no completed write, and the others no flushed one. The log must be replayed
/// after a kill, and rejected otherwise. The pool and the log are small, so both are reused all the
/// time.
class MappingLogCrashTest {
  private static final int BLOCKS = 12;
  private static final int LOG_RECORDS = 16;

  /// The model knows one sector in each half of a block.
  private static final int STRIDE = BLOCK / 2;

  private static final ThinDeviceId SNAPSHOT = new ThinDeviceId(9);

  private enum Crash {
    KILL,
    POWER_FAILURE,
    FAILED_SYNC
  }

  /// Evidence that a careless implementation would ignore.
  private enum Defect {
    NONE,
    IGNORES_REBOOT,
    IGNORES_FAILED_SYNC,
    SKIPS_FLUSH,
    SKIPS_REPLAY
  }

  @SeededTest(seeds = 12)
  void killLosesNoCompletedWriteAndPowerFailureNoFlushedOne(Random random) throws IOException {
    var machine = new Machine(random, Defect.NONE);
    machine.run(150);
    assertThat(machine.replayedChanges).isPositive();
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void modelFindsAPlantedDefect(Defect defect) {
    assertThatThrownBy(() -> new Machine(new Random(1), defect).run(3000))
        .hasMessageContaining("sector");
  }

  /// One volume: the values that each sector may have after a kill, and after a power failure.
  private static final class Volume {
    final ThinDeviceId id;
    final List<Set<Byte>> completed = zeroes();
    final List<Set<Byte>> flushed = zeroes();
    ThinDevice device;

    Volume(int id) {
      this.id = new ThinDeviceId(id);
    }

    private static List<Set<Byte>> zeroes() {
      return Stream.<Set<Byte>>generate(() -> new HashSet<>(Set.of((byte) 0)))
          .limit(2 * BLOCKS)
          .toList();
    }

    void begin(int sector, byte value) {
      completed.get(sector).add(value);
      flushed.get(sector).add(value);
    }

    void complete(int sector, byte value) {
      completed.get(sector).clear();
      completed.get(sector).add(value);
    }
  }

  private static final class Machine implements MappingLogStore {
    private final Random random;
    private final Defect defect;
    private final List<Volume> volumes = List.of(new Volume(0), new Volume(1));
    private CrashingDisk metadata = new CrashingDisk(2 << 20);
    private CrashingDisk data = new CrashingDisk(8L * BLOCKS * BLOCK);
    private CrashingDisk log =
        new CrashingDisk(MappingLogHeader.BYTES + LOG_RECORDS * MappingLogRecord.BYTES);
    private ThinPool pool;
    private byte[] snapshot;
    private int operationsLeft;
    private int writesDuringCommit;
    private long boot;
    private long metadataWrites;
    private boolean hasWritebackError;
    private boolean hasLostCache;
    private boolean hasClients;
    long replayedChanges;

    Machine(Random random, Defect defect) throws IOException {
      this.random = random;
      this.defect = defect;
      ThinPool.format(metadata, data, BLOCK);
      try (var created = open()) {
        for (var volume : volumes) {
          created.createThin(volume.id);
        }
      }
    }

    void run(int crashes) throws IOException {
      for (int i = 0; i < crashes; i++) {
        operationsLeft = random.nextInt(random.nextBoolean() ? 16 : 200);
        writesDuringCommit = 0;
        metadata.inject((operation, _, _) -> before(operation, true));
        data.inject((operation, _, _) -> before(operation, false));
        log.inject((operation, _, _) -> before(operation, false));
        try {
          restart();
          while (operationsLeft >= 0) {
            step();
          }
        } catch (IOException e) {
          if (operationsLeft >= 0) {
            throw e;
          }
        }
        crash(random.nextBoolean() ? Crash.KILL : Crash.values()[random.nextInt(3)]);
      }
    }

    /// A dead process changes nothing more.
    private void before(DiskFault.Operation operation, boolean isMetadata) throws IOException {
      if (operation == DiskFault.Operation.READ) {
        return;
      }
      if (isMetadata && writesDuringCommit > 0 && operationsLeft > 0) {
        writesDuringCommit--;
        change(volumes.getLast());
      }
      if (--operationsLeft < 0) {
        throw new IOException("killed");
      }
      if (isMetadata && operation != DiskFault.Operation.FLUSH) {
        metadataWrites++;
      }
    }

    private void crash(Crash crash) {
      if (crash == Crash.POWER_FAILURE) {
        metadata = metadata.crash(random);
        log = log.crash(random);
        boot += defect == Defect.IGNORES_REBOOT ? 0 : 1;
      }
      if (crash != Crash.KILL) {
        data = data.crash(random);
        hasLostCache = true;
        hasWritebackError = crash == Crash.FAILED_SYNC && defect != Defect.IGNORES_FAILED_SYNC;
      }
    }

    private void restart() throws IOException {
      if (MappingLogReplayer.isPending(log)) {
        boolean isReplayed = defect == Defect.SKIPS_REPLAY || replay();
        assertThat(defect != Defect.NONE || isReplayed != hasLostCache)
            .as("replayed: %s", isReplayed)
            .isTrue();
        hasClients = false;
        MappingLogReplayer.dismiss(log);
      }
      assertThat(hasClients).as("clients whose log has vanished").isFalse();
      metadata.flush();
      ThinPoolFixture.checkConsistent(metadata);
      pool = open();
      for (var volume : volumes) {
        volume.device = pool.openDevice(volume.id, (long) BLOCKS * BLOCK, false, null);
        volume.device.surviveRestarts();
        var found = read(volume.device);
        for (int sector = 0; sector < found.length; sector++) {
          assertThat(found[sector])
              .as("sector %d of volume %s", sector, volume.id)
              .isIn((hasLostCache ? volume.flushed : volume.completed).get(sector));
          volume.complete(sector, found[sector]);
        }
      }
      if (pool.exists(SNAPSHOT)) {
        try (var device = pool.openDevice(SNAPSHOT, (long) BLOCKS * BLOCK, true, null)) {
          assertThat(read(device)).as("the sectors of the snapshot").isEqualTo(snapshot);
        }
      }
      hasLostCache = false;
      hasWritebackError = false;
      pool.startLog(this);
      hasClients = true;
    }

    private boolean replay() throws IOException {
      try {
        replayedChanges +=
            new MappingLogReplayer(this, metadata, data, PoolOptions.DEFAULT).replay();
        return true;
      } catch (StorageException.Damaged _) {
        return false;
      }
    }

    private void step() throws IOException {
      var volume = volumes.get(random.nextInt(volumes.size()));
      switch (random.nextInt(30)) {
        case 0 -> flush();
        case 1, 2 -> {
          flush(); // leaves no gap, behind which a write would wait for its own thread's commit
          change(volume);
          writesDuringCommit = 3;
          pool.commit();
          writesDuringCommit = 0;
        }
        case 3, 4 -> createOrDeleteSnapshot(volume);
        case 5 -> rollBack(volume);
        case 6 -> pool.extendMetadata(metadata.sizeBytes() + 4096);
        default -> change(volume);
      }
    }

    private void change(Volume volume) throws IOException {
      boolean discards = random.nextInt(3) == 0;
      int first = discards ? 2 * random.nextInt(BLOCKS - 1) : random.nextInt(2 * BLOCKS);
      int count = discards ? 4 : 1;
      byte value = (byte) (discards ? 0 : 1 + random.nextInt(255));
      IntStream.range(first, first + count).forEach(sector -> volume.begin(sector, value));
      if (discards) {
        volume.device.discard((long) first * STRIDE, (long) count * STRIDE);
      } else {
        volume.device.write(
            (long) first * STRIDE, ThinPoolFixture.bytes(value, BlockDevice.SECTOR_BYTES));
      }
      IntStream.range(first, first + count).forEach(sector -> volume.complete(sector, value));
    }

    private void flush() throws IOException {
      pool.commit();
      for (var volume : volumes) {
        for (int sector = 0; sector < 2 * BLOCKS; sector++) {
          volume.flushed.get(sector).retainAll(volume.completed.get(sector));
        }
      }
    }

    private void createOrDeleteSnapshot(Volume volume) throws IOException {
      if (pool.exists(SNAPSHOT)) {
        pool.delete(SNAPSHOT);
      } else {
        pool.commit(); // or a crash could bring back the previous one
        change(volume);
        snapshot = read(volume.device);
        pool.createSnapshot(SNAPSHOT, volume.id);
      }
    }

    private void rollBack(Volume volume) throws IOException {
      if (pool.exists(SNAPSHOT)) {
        IntStream.range(0, snapshot.length)
            .forEach(sector -> volume.begin(sector, snapshot[sector]));
        pool.rollBack(volume.id, SNAPSHOT, null, (long) BLOCKS * BLOCK, null);
        IntStream.range(0, snapshot.length)
            .forEach(sector -> volume.complete(sector, snapshot[sector]));
      }
    }

    private ThinPool open() throws IOException {
      return ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock());
    }

    private static byte[] read(ThinDevice device) throws IOException {
      var values = new byte[2 * BLOCKS];
      for (int sector = 0; sector < values.length; sector++) {
        values[sector] = ThinPoolFixture.read(device, (long) sector * STRIDE, 1)[0];
      }
      return values;
    }

    @Override
    public BlockDevice file() {
      return log;
    }

    @Override
    public Optional<UUID> cacheId() {
      return Optional.of(new UUID(1, boot));
    }

    @Override
    public long metadataVersion() {
      return metadataWrites;
    }

    @Override
    public void flushAll() throws IOException {
      if (hasWritebackError) {
        throw new StorageException.Damaged("a writeback has failed");
      }
      if (defect != Defect.SKIPS_FLUSH) {
        data.flush();
      }
      metadata.flush();
      log.flush();
    }
  }
}
