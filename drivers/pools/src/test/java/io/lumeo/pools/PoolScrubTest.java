package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.copies.backup.SnapshotDownloader;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.storage.Pool;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SimulatedPowerSupply;
import io.lumeo.testing.Slow;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.disk.BadRange;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Scrubs a real pool on disks that rot, fail and lose power.
class PoolScrubTest {
  private static final int BLOCK = 64 << 10;
  private static final int SIZE = 16 * BLOCK;
  private static final int ROTTEN = 2 * BLOCK + 1024;
  private static final ProgressMonitor QUIET = ProgressMonitor.none();
  private static final SnapshotCopier.ChangeApplier APPLIER =
      (system, change) -> system.apply(system.plan(change), QUIET);

  @TempDir Path directory;
  private SimulatedPowerSupply power = new SimulatedPowerSupply();
  private CrashingDisk metadata = new CrashingDisk(4 << 20, power);
  private CrashingDisk data = new CrashingDisk(16 << 20, power);
  private final Random random = new Random(1);
  private final byte[] original = new byte[SIZE];
  private final List<ResticRepository> repositories = new ArrayList<>();
  private ThinVolumeManager volumes;
  private PoolStorageSystem system;

  @BeforeEach
  void backUpAVolume() throws Exception {
    ThinPool.format(metadata, data, BLOCK);
    open();
    create("v");
    random.nextBytes(original);
    write("v", 0, original);
    addRepository();
    backUp(snapshot("one"));
  }

  @AfterEach
  void close() throws IOException {
    volumes.close();
  }

  @Test
  void healsEveryVolumeThatSharesTheBlockAndNoOther() throws Exception {
    cloneOne("shares");
    cloneOne("rewrote");
    var change = bytes(4096);
    write("rewrote", 2 * BLOCK, change);
    snapshot("two");
    flip(ROTTEN);

    var found = scrub(ScrubMode.CHECK);

    assertThat(damaged(found)).containsExactly("shares", "v", "v@one", "v@two");
    assertThat(found.affected().getFirst().damaged()).containsExactly(new VolumeRange(ROTTEN, 512));
    assertThat(found.coveredBytes()).isEqualTo(SIZE);
    assertThat(found.uncoveredBytes()).isEqualTo(BLOCK);
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
    for (var name : List.of("shares", "v", "one", "two")) {
      assertThat(read(name)).isEqualTo(original);
    }
    assertThat(read("rewrote")).isEqualTo(with(2 * BLOCK, change));
    assertThat(scrub(ScrubMode.CHECK).affected()).isEmpty();
  }

  @Test
  void knownDamageIsNotPassedOn() throws Exception {
    flip(ROTTEN);
    scrub(ScrubMode.CHECK);
    var later = snapshot("later");

    assertThatThrownBy(() -> backUp(later))
        .hasMessageContaining("cannot back up v@later: its data is damaged");
    assertThatThrownBy(() -> cloneOne("c")).hasMessageContaining("cannot clone");
    assertThatThrownBy(() -> system.plan(new Change.RollBack(uuid("v"), later, true, null)))
        .isInstanceOf(StorageException.Damaged.class);
    assertThatThrownBy(
            () -> new SnapshotCopier(system, system, APPLIER).preview(later, pool().uuid()))
        .hasMessageContaining("cannot copy");

    scrub(ScrubMode.REPAIR);
    assertThat(backUp(later).base()).isEqualTo("v@one");
  }

  @Test
  void damageThatAWriteHasCopiedIsFoundByTheBackupAndRepairedOnlyOnRequest() throws Exception {
    flip(ROTTEN);
    var change = bytes(512);
    write("v", ROTTEN + 512, change);
    var two = snapshot("two");
    assertThatThrownBy(() -> backUp(two)).isInstanceOf(StorageException.Damaged.class);
    var before = read("v");

    assertThat(damaged(scrub(ScrubMode.REPAIR))).containsExactly("v", "v@two");
    assertThat(read("v")).isEqualTo(before);
    assertThat(damaged(scrub(ScrubMode.REPAIR_COPIES))).isEmpty();

    assertThat(read("v")).isEqualTo(with(ROTTEN + 512, change));
    assertThat(backUp(two).warnings()).isEmpty();
  }

  @Test
  void backupsContinueOnceTheDamageIsOverwritten() throws Exception {
    flip(ROTTEN);
    scrub(ScrubMode.CHECK);
    write("v", ROTTEN, bytes(512));

    assertThat(backUp(snapshot("two")).backup().snapshot()).isEqualTo("two");
  }

  @Test
  void damageBeyondTheTagsIsNotForgotten() throws Exception {
    for (int at = 0; at < SIZE; at += 8192) {
      flip(at);
    }
    scrub(ScrubMode.CHECK);
    APPLIER.apply(system, new Change.Delete(uuid("one")));
    write("v", 0, bytes(SIZE / 2));

    assertThatThrownBy(() -> backUp(snapshot("two"))).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aMisreadSecondBackupDoesNotOverwriteGoodData() throws Exception {
    flip(ROTTEN);
    addRepository();
    backUp(uuid("one"));
    data.write(position("one", ROTTEN), MemorySegment.ofArray(new byte[] {original[ROTTEN]}));

    assertThat(scrub(ScrubMode.REPAIR).damagedBackups()).hasSize(1);
    assertThat(read("v")).isEqualTo(original);
  }

  @Test
  void overwritingTheDamageClearsTheMark() throws Exception {
    flip(ROTTEN);
    scrub(ScrubMode.CHECK);
    write("v", ROTTEN, bytes(512));

    assertThat(damaged(scrub(ScrubMode.CHECK))).containsExactly("v@one");
  }

  @Test
  void zeroedBlocksAreNotConfusedWithZeroesThatClientsWrote() throws Exception {
    create("other");
    write("other", 0, new byte[SIZE]);
    write("v", 0, new byte[SIZE]);
    for (int at = 0; at < SIZE; at += BLOCK) {
      data.write(position("one", at), MemorySegment.ofArray(new byte[BLOCK]));
    }

    assertThat(damaged(scrub(ScrubMode.CHECK))).containsExactly("v@one");
    assertThat(damaged(scrub(ScrubMode.REPAIR_COPIES))).isEmpty();
    assertThat(read("v")).isEqualTo(new byte[SIZE]);
  }

  @Test
  void moreDamageThanFitsInTagsIsReportedAndRepaired() throws Exception {
    for (int at = 0; at < SIZE; at += 8192) {
      flip(at);
    }

    assertThat(scrub(ScrubMode.CHECK).affected().getFirst().damaged()).hasSize(SIZE / 8192);
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
    assertThat(read("v")).isEqualTo(original);
  }

  @Test
  void unreadableSectorIsDamageThatARewriteCures() throws Exception {
    var bad = DiskFault.inRange(DiskFault.Operation.READ, position("one", BLOCK), 4096);
    data.inject((operation, offset, length) -> {
      bad.before(operation, offset, length);
      if (operation == DiskFault.Operation.WRITE) {
        data.inject(DiskFault.NONE);
      }
    });

    assertThat(scrub(ScrubMode.CHECK).affected())
        .hasSize(2)
        .allMatch(one -> one.damaged().equals(List.of(new VolumeRange(BLOCK, 4096))));
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
  }

  @Test
  void aFailedLargeReadLeavesOnlyTheBadBlockInTheErrorLog() throws Exception {
    long bad = position("one", 3 * BLOCK);
    data.inject(DiskFault.inRange(DiskFault.Operation.READ, bad + 4096, 512));

    var checksums = system.checksums(uuid("one"), List.of(new VolumeRange(0, SIZE)), SIZE / 2);

    assertThat(checksums)
        .startsWith(DataChecksums.UNREADABLE)
        .containsOnlyOnce(DataChecksums.UNREADABLE);
    assertThat(volumes.damage().errors().rangesIn(0, Long.MAX_VALUE))
        .containsExactly(new BadRange(bad, bad + BLOCK, BadRange.State.FAILED));
    assertThat(volumes.damage().errors().virtualBlocks()).containsValue(3L).hasSize(1);
  }

  /// As in openzfs/zfs#5018, where each scrub listed other files.
  @Test
  void transientReadErrorIsNotDamage() throws Exception {
    data.inject(DiskFault.atNth(DiskFault.Operation.READ, 1));

    assertThat(scrub(ScrubMode.CHECK).affected()).isEmpty();
  }

  /// As in openzfs/zfs#12562, the checksum is wrong and the data is right.
  @Test
  void backupOfDamagedDataDoesNotUndoARepair() throws Exception {
    flip(ROTTEN);
    addRepository();
    backUp(snapshot("two"));

    for (var mode : List.of(ScrubMode.CHECK, ScrubMode.REPAIR, ScrubMode.REPAIR)) {
      assertThat(scrub(mode).damagedBackups()).singleElement().asString().startsWith("v@two");
    }

    assertThat(read("v")).isEqualTo(original);
    backUp(snapshot("three"));
    assertThat(scrub(ScrubMode.CHECK).affected()).isEmpty();
  }

  @Test
  void findsDamageWithoutTheBackupsData() throws Exception {
    Path pack;
    try (var files = Files.walk(directory.resolve("repository0/data"))) {
      pack = files.max(Comparator.comparingLong(file -> file.toFile().length())).orElseThrow();
    }
    var good = Files.readAllBytes(pack);
    var bad = good.clone();
    bad[SIZE / 4] ^= 1;
    bad[SIZE / 4 * 3] ^= 1;
    Files.delete(pack);
    Files.write(pack, bad);
    assertThat(scrub(ScrubMode.CHECK).errors()).isEmpty();
    flip(ROTTEN);

    var report = scrub(ScrubMode.REPAIR);

    assertThat(damaged(report)).containsExactly("v", "v@one");
    assertThat(report.errors()).isNotEmpty();
    Files.write(pack, good);
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
  }

  @Test
  void restoreReportsTheDamageAndItsSnapshotIsScrubbedToo() throws Exception {
    flip(ROTTEN);
    var repository = repositories.getFirst();
    var image = BackupImage.open(repository, BackupListing.read(repository).find("v@one"), QUIET);

    var restored =
        new SnapshotDownloader(image, system, system.inventory(), pool(), QUIET)
            .download("again", APPLIER);

    assertThat(restored.warnings()).contains("v@one is damaged in the pool at bytes 132096-132607");
    assertThat(restored.transferredBytes()).isEqualTo(SIZE / 2);
    APPLIER.apply(system, new Change.RollBack(uuid("v"), restored.volume(), true, null));
    assertThat(damaged(scrub(ScrubMode.CHECK))).containsExactly("v@one");
    data.write(position("again", 0), MemorySegment.ofArray(bytes(512)));
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
    assertThat(read("v")).isEqualTo(original);
  }

  @Test
  void readsSharedDataOnce() throws Exception {
    backUp(snapshot("two"));
    var readBytes = new AtomicLong();
    data.inject((_, _, length) -> readBytes.addAndGet(length));

    assertThat(scrub(ScrubMode.CHECK).snapshots()).isEqualTo(2);
    assertThat(readBytes).hasValue(SIZE);
  }

  @Test
  void repairNeedsTheExpectedContentAndAnUnwrittenBlock() throws Exception {
    var written = bytes(512);
    write("v", 0, written);
    var fingerprint = DataChecksums.fingerprint(DataChecksums.ofSectors(written));
    var other = Base64.getEncoder().encodeToString(bytes(512));

    assertThat(system.repair(uuid("v"), new DataRepair(0, fingerprint, other, false))).isFalse();
    assertThat(system.repair(uuid("one"), new DataRepair(0, fingerprint, other, true))).isFalse();
    assertThat(read("v")).isEqualTo(with(0, written));
  }

  @Test
  @Slow
  void powerCutAtAnyPointLeavesTheDamageKnownAndRepairable() throws Exception {
    var change = bytes(512);
    write("v", 9 * BLOCK, change);
    boolean wasCut = true;
    for (int cut = 1; wasCut; cut++) {
      flip(ROTTEN);
      data.write(position("one", 5 * BLOCK), MemorySegment.ofArray(bytes(BLOCK)));
      data.flush();
      scrub(ScrubMode.CHECK);
      power.cutAt(power.operations() + cut);
      var failure = catchThrowable(() -> scrub(ScrubMode.REPAIR));
      wasCut = power.isCut();
      assertThat(wasCut || (failure == null && cut > 4)).isTrue();
      power.cut();
      power = new SimulatedPowerSupply();
      metadata = metadata.crash(random, power);
      data = data.crash(random, power);
      var _ = catchThrowable(volumes::close);
      open();

      if (!wasCut || DamageMark.in(volumes.get("one").tags()).isEmpty()) {
        assertThat(read("one")).isEqualTo(original);
      }
      assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
      assertThat(read("one")).isEqualTo(original);
      assertThat(read("v")).isEqualTo(with(9 * BLOCK, change));
    }
  }

  @RepeatedTest(3)
  void concurrentWritesSurviveARepair() throws Exception {
    for (int at = 0; at < SIZE; at += BLOCK) {
      flip(at);
    }
    var expected = original.clone();
    // Each repaired sector releases a write to the same or the next block.
    var turns = new Semaphore(0);
    var repairer = Thread.currentThread();
    data.inject((operation, _, _) -> {
      if (operation == DiskFault.Operation.WRITE && Thread.currentThread().equals(repairer)) {
        turns.release();
      }
    });
    try (var threads = Executors.newSingleThreadExecutor()) {
      var writer =
          threads.submit(() -> {
            for (int block = 0; block < SIZE / BLOCK; block++) {
              turns.acquire();
              int at = ((block + random.nextInt(2)) * BLOCK + random.nextInt(2) * 512) % SIZE;
              var change = bytes(512);
              write("v", at, change);
              System.arraycopy(change, 0, expected, at, change.length);
            }
            return true;
          });
      try {
        scrub(ScrubMode.REPAIR_COPIES);
      } finally {
        turns.release(SIZE);
      }
      writer.get();
    }

    assertThat(read("v")).isEqualTo(expected);
    assertThat(read("one")).isEqualTo(original);
  }

  private void open() throws IOException {
    volumes =
        ThinVolumeManager.open(PoolFiles.in(directory), metadata, data, null, PoolClock.system());
    var connector =
        new PoolConnector() {
          @Override
          public PoolHandle connect() {
            return new PoolHandle(volumes, NbdExportController.NONE).nonClosingView();
          }

          @Override
          public List<String> options() {
            return List.of();
          }
        };
    system =
        new PoolStorageSystem(
            "own", connector, directory.resolve("state"), InstantSource.system(), new Random());
  }

  private void addRepository() throws StorageException {
    var store =
        ObjectStores.open(
            directory.resolve("repository" + repositories.size()).toString(),
            _ -> Optional.empty(),
            RateLimiter.unlimited());
    repositories.add(
        ResticRepository.create(store, "secret", InstantSource.system(), new ScryptCost(2, 2, 1)));
  }

  private SnapshotUploader.UploadResult backUp(String uuid) throws StorageException {
    var inventory = system.inventory();
    var snapshot = inventory.volume(uuid).orElseThrow();
    return new SnapshotUploader(system, inventory, snapshot, repositories.getLast())
        .upload(new SnapshotUploader.UploadOptions(snapshot.name(), null, null), APPLIER, QUIET);
  }

  private ScrubReport scrub(ScrubMode mode) throws StorageException {
    return new PoolScrubber(system, pool(), mode, APPLIER, RateLimiter.unlimited(), QUIET)
        .run(repositories, List.of());
  }

  private static List<String> damaged(ScrubReport report) {
    return report.affected().stream()
        .filter(one -> !one.damaged().isEmpty())
        .map(ScrubReport.AffectedVolume::name)
        .toList();
  }

  private Pool pool() throws StorageException {
    return system.inventory().pools().getFirst();
  }

  private String uuid(String name) throws IOException {
    return volumes.uuid(volumes.get(name));
  }

  private void create(String name) throws Exception {
    APPLIER.apply(system, new Change.CreateVolume(pool().uuid(), name, SIZE, new TreeSet<>()));
  }

  private String snapshot(String name) throws Exception {
    APPLIER.apply(
        system, new Change.CreateSnapshot(uuid("v"), name, null, true, true, new TreeSet<>()));
    return uuid(name);
  }

  private void cloneOne(String name) throws Exception {
    APPLIER.apply(system, new Change.CreateClone(uuid("one"), name, true, new TreeSet<>()));
  }

  private long position(String name, int offset) throws Exception {
    var found = new ArrayList<MappedRange>();
    system.mappings(uuid(name), new VolumeRange(offset, 1), found::add);
    return found.getFirst().dataOffset() + offset % BLOCK;
  }

  private void flip(int offset) throws Exception {
    data.write(
        position("one", offset), MemorySegment.ofArray(new byte[] {(byte) (original[offset] ^ 1)}));
  }

  private void write(String name, int offset, byte[] bytes) throws IOException {
    try (var device = volumes.open(name)) {
      device.writeThrough(offset, MemorySegment.ofArray(bytes));
    }
  }

  private byte[] read(String name) throws IOException {
    var bytes = new byte[SIZE];
    try (var device = volumes.open(name)) {
      device.read(0, MemorySegment.ofArray(bytes));
    }
    return bytes;
  }

  private byte[] bytes(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private byte[] with(int offset, byte[] change) {
    var bytes = original.clone();
    System.arraycopy(change, 0, bytes, offset, change.length);
    return bytes;
  }
}
