package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.SnapshotDownloader;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SimulatedPowerSupply;
import io.lumeo.testing.Slow;
import io.lumeo.thin.disk.BadRange;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/// Scrubs a pool that was damaged before it had checksums, so that only its backups can tell.
class EarlierDamageScrubTest extends ScrubFixture {
  @Test
  void healsEveryVolumeThatSharesTheBlockAndNoOther() throws Exception {
    cloneOne("shares");
    cloneOne("rewrote");
    var change = bytes(4096);
    write("rewrote", 2 * BLOCK, change);
    snapshot("two");
    flipUnnoticed(ROTTEN);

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
    flipUnnoticed(ROTTEN);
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
    flipUnnoticed(ROTTEN);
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
    flipUnnoticed(ROTTEN);
    scrub(ScrubMode.CHECK);
    write("v", ROTTEN, bytes(512));

    assertThat(backUp(snapshot("two")).backup().snapshot()).isEqualTo("two");
  }

  @Test
  void damageBeyondTheTagsIsNotForgotten() throws Exception {
    for (int at = 0; at < SIZE; at += 8192) {
      flip(at);
    }
    loseChecksums();
    scrub(ScrubMode.CHECK);
    APPLIER.apply(system, new Change.Delete(uuid("one")));
    write("v", 0, bytes(SIZE / 2));

    assertThatThrownBy(() -> backUp(snapshot("two"))).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aMisreadSecondBackupDoesNotOverwriteGoodData() throws Exception {
    flipUnnoticed(ROTTEN);
    addRepository();
    backUp(uuid("one"));
    data.write(position("one", ROTTEN), MemorySegment.ofArray(new byte[] {original[ROTTEN]}));

    assertThat(scrub(ScrubMode.REPAIR).damagedBackups()).hasSize(1);
    assertThat(read("v")).isEqualTo(original);
  }

  @Test
  void overwritingTheDamageClearsTheMark() throws Exception {
    flipUnnoticed(ROTTEN);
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
    loseChecksums();

    assertThat(damaged(scrub(ScrubMode.CHECK))).containsExactly("v@one");
    assertThat(damaged(scrub(ScrubMode.REPAIR_COPIES))).isEmpty();
    assertThat(read("v")).isEqualTo(new byte[SIZE]);
  }

  @Test
  void moreDamageThanFitsInTagsIsReportedAndRepaired() throws Exception {
    for (int at = 0; at < SIZE; at += 8192) {
      flip(at);
    }
    loseChecksums();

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

    var checksums =
        system.scrub().checksums(uuid("one"), List.of(new VolumeRange(0, SIZE)), SIZE / 2);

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
    flipUnnoticed(ROTTEN);
    addRepository();
    backUp(snapshot("two"));

    for (var mode : List.of(ScrubMode.CHECK, ScrubMode.REPAIR, ScrubMode.REPAIR)) {
      scrub(mode);
      assertThat(BackupListing.read(repositories.getLast()).find("v@two").hasWrongData()).isTrue();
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
    flipUnnoticed(ROTTEN);

    var report = scrub(ScrubMode.REPAIR);

    assertThat(damaged(report)).containsExactly("v", "v@one");
    assertThat(report.errors()).isNotEmpty();
    Files.write(pack, good);
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
  }

  @Test
  void restoreReportsTheDamageAndItsSnapshotIsScrubbedToo() throws Exception {
    flipUnnoticed(ROTTEN);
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
    loseChecksums();
    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();
    assertThat(read("v")).isEqualTo(original);
  }

  @Test
  void readsSharedDataOnce() throws Exception {
    backUp(snapshot("two"));
    loseChecksums();
    var readBytes = new AtomicLong();
    data.inject((_, _, length) -> readBytes.addAndGet(length));

    assertThat(scrub(ScrubMode.CHECK).snapshots()).isEqualTo(2);
    assertThat(readBytes).as("for the checksums, and for the comparison").hasValue(2 * SIZE);
  }

  @Test
  void repairNeedsTheExpectedContentAndAnUnwrittenBlock() throws Exception {
    var written = bytes(512);
    write("v", 0, written);
    var fingerprint = DataChecksums.fingerprint(DataChecksums.ofSectors(written));
    var other = Base64.getEncoder().encodeToString(bytes(512));

    assertThat(system.scrub().repair(uuid("v"), new DataRepair(0, fingerprint, other, false)))
        .isFalse();
    assertThat(system.scrub().repair(uuid("one"), new DataRepair(0, fingerprint, other, true)))
        .isFalse();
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
      loseChecksums();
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
    loseChecksums();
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

  private void flipUnnoticed(int offset) throws Exception {
    flip(offset);
    loseChecksums();
  }
}
