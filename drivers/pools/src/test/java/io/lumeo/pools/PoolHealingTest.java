package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubSources;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.disk.CorruptDataException;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Damages a pool that has checksums, and heals it from whatever has the right bytes.
class PoolHealingTest extends ScrubFixture {
  private final List<StorageSystem> others = new ArrayList<>();
  private int repositoryOpens;

  @Test
  void damageIsNeverReadCopiedOrBackedUp() throws Exception {
    flip(ROTTEN);
    addRepository();

    assertThatThrownBy(() -> read("v")).isInstanceOf(CorruptDataException.class);
    assertThatThrownBy(() -> backUp(uuid("one"))).hasMessageContaining("checksum");
    assertThat(BackupListing.read(repositories.getLast()).backups()).isEmpty();
    try (var target = otherPool()) {
      assertThatThrownBy(this::copyOne).hasMessageContaining("checksum");
      assertThat(target.list())
          .noneMatch(volume -> volume.name().equals("one") && volume.isSnapshot());
    }
    assertThat(system.inventory().volumes())
        .hasSize(2)
        .allMatch(
            one -> VolumeDamage.rangesOf(one).equals(List.of(new VolumeRange(2 * BLOCK, 4096))));
  }

  @Test
  void aScrubOfIntactDataNeedsNoBackupAndReadsSharedDataOnce() throws Exception {
    snapshot("two");
    write("v", 0, bytes(BLOCK));
    var readBytes = new AtomicLong();
    data.inject((_, _, length) -> readBytes.addAndGet(length));

    var report = scrub(ScrubMode.REPAIR);

    assertThat(report.summary()).isEqualTo("verified 1.06 MiB; no damage found");
    assertThat(readBytes).hasValue(SIZE + BLOCK);
    assertThat(repositoryOpens).isZero();
  }

  @Test
  void aScrubDoesNotVouchForDataThatHadNoChecksums() throws Exception {
    repositories.clear();
    loseChecksums();
    assertThat(pool().checksums())
        .isEqualTo(new ChecksumStatus(ChecksumStatus.State.BUILDING, 0, 0));

    assertThat(scrub(ScrubMode.CHECK).summary())
        .contains("not 1 MiB that had no checksums")
        .doesNotContain("no damage");

    assertThat(pool().checksums().state()).isEqualTo(ChecksumStatus.State.COMPLETE);
    assertThat(scrub(ScrubMode.CHECK).summary()).isEqualTo("verified 1 MiB; no damage found");
  }

  @SeededTest(seeds = 8)
  void healsFromABackupOfAnyRelativeAndNeverTakesOtherBytes(Random chance) throws Exception {
    cloneOne("c");
    APPLIER.apply(system, new Change.Delete(uuid("one")));
    var expected = original.clone();
    var written = new TreeSet<Integer>();
    for (int i = 0; i < 10; i++) {
      int page = chance.nextInt(SIZE / 4096) * 4096;
      var change = bytes(4096);
      write("c", page, change);
      System.arraycopy(change, 0, expected, page, change.length);
      written.add(page);
    }
    var lost = new TreeSet<Integer>();
    for (int i = 0; i < 20; i++) {
      int page = i == 0 ? written.first() : chance.nextInt(SIZE / 4096) * 4096;
      data.write(position("c", page + chance.nextInt(4000)), MemorySegment.ofArray(bytes(6)));
      if (written.contains(page)) {
        lost.add(page);
      }
    }

    var report = scrub(ScrubMode.REPAIR);

    assertThat(damaged(report)).containsExactly("c");
    assertThat(VolumeRange.totalBytes(report.affected().getFirst().damaged()))
        .isEqualTo(4096L * lost.size());
    for (int page : lost) {
      write("c", page, Arrays.copyOfRange(expected, page, page + 4096));
    }
    assertThat(read("c")).isEqualTo(expected);
    assertThat(read("v")).isEqualTo(original);
  }

  @Test
  void healsFromACopyInAnotherPool() throws Exception {
    repositories.clear();
    try (var _ = otherPool()) {
      copyOne();
      flip(ROTTEN);
      assertThatThrownBy(() -> read("v")).isInstanceOf(CorruptDataException.class);

      var report = scrub(ScrubMode.REPAIR, PoolScrubber.Scope.KNOWN_DAMAGE);

      assertThat(report.outcome()).isEqualTo("volumes and snapshots: 0 damaged, 2 repaired");
      assertThat(read("v")).isEqualTo(original);
    }
  }

  @Test
  void healsAVolumeFromTheSnapshotThatItsBlockWasCopiedFrom() throws Exception {
    var change = bytes(512);
    write("v", 2 * BLOCK + 8192, change);
    data.write(position("v", ROTTEN), MemorySegment.ofArray(bytes(6)));

    assertThat(damaged(scrub(ScrubMode.REPAIR))).isEmpty();

    assertThat(read("v")).isEqualTo(with(2 * BLOCK + 8192, change));
    assertThat(repositoryOpens).isZero();
  }

  @Test
  void aCopyOfEarlierDamageStaysMarkedAfterTheRepair() throws Exception {
    flip(ROTTEN);
    loseChecksums();
    try (var _ = otherPool()) {
      copyOne();

      assertThat(damaged(scrub(ScrubMode.REPAIR, PoolScrubber.Scope.MISSING_CHECKSUMS))).isEmpty();

      assertThat(read("v")).isEqualTo(original);
      assertThat(others.getFirst().inventory().volumes()).anyMatch(VolumeDamage::returnsWrongData);
    }
  }

  @Test
  @Slow
  void moreDamageThanThePoolCanListIsReportedAndRepairedInRounds() throws Exception {
    int sizeBytes = 36 << 20;
    volumes.extendData(2L * sizeBytes);
    volumes.resize("v", sizeBytes);
    write("v", SIZE, new byte[sizeBytes - SIZE]);
    for (int at = SIZE; at < sizeBytes; at += 8192) {
      data.write(position("v", at), MemorySegment.ofArray(new byte[] {1}));
    }

    assertThat(scrub(ScrubMode.CHECK).unlistedBytes()).isPositive();
    assertThat(scrub(ScrubMode.REPAIR).hasDamage()).isFalse();

    assertThat(scrub(ScrubMode.CHECK).summary()).endsWith("no damage found");
  }

  @Test
  void acceptingSalvagesWhatNoSourceHas() throws Exception {
    repositories.clear();
    flip(ROTTEN);
    assertThat(scrub(ScrubMode.REPAIR).hasDamage()).isTrue();

    scrub(ScrubMode.ACCEPT);

    assertThat(read("v")).isEqualTo(with(ROTTEN, new byte[] {(byte) (original[ROTTEN] ^ 1)}));
    assertThat(scrub(ScrubMode.CHECK).affected()).isEmpty();
  }

  @Override
  ScrubSources sources() {
    return new ScrubSources() {
      @Override
      public List<ResticRepository> repositories(Consumer<String> unavailable) {
        repositoryOpens++;
        return repositories;
      }

      @Override
      public List<StorageSystem> systems(Consumer<String> unavailable) {
        return others;
      }
    };
  }

  private ThinVolumeManager otherPool() throws IOException {
    var place = Files.createDirectory(directory.resolve("other"));
    var other =
        ThinVolumeManager.create(
            PoolFiles.in(place),
            new ThinVolumeManager.FormatOptions(BLOCK, 16 << 20, 4 << 20, PoolOptions.DEFAULT));
    others.add(systemOf(other, "other"));
    return other;
  }

  private void copyOne() throws IOException {
    var target = others.getFirst();
    var request =
        new SnapshotCopyRequest(
            uuid("one"),
            target.inventory().pools().getFirst().uuid(),
            "one",
            new TreeSet<>(),
            "test");
    var _ = new SnapshotCopier(system, target, APPLIER).copy(request, QUIET);
  }
}
