package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.APPLIER;
import static io.lumeo.copies.backup.BackupFixture.KIB;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static io.lumeo.copies.backup.BackupFixture.QUIET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.Sha256;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests backups and restores between in-memory hosts and an in-memory store.
class VolumeBackupTest {
  private BackupFixture it;

  @BeforeEach
  void create() throws StorageException {
    it = new BackupFixture(16 * MIB + 64 * KIB);
    it.write(0, MIB);
    it.write(4 * MIB, MIB);
  }

  @Test
  void anIncrementalBackupReadsOnlyTheChangedSlots() throws Exception {
    var monday = it.snapshot("monday");
    assertThat(it.backUp(monday).readBytes()).isEqualTo(2 * MIB);
    it.write(64 * KIB, 64 * KIB);
    it.write(16 * MIB, 64 * KIB);
    var tuesday = it.snapshot("tuesday");

    var result = it.backUp(tuesday);

    assertThat(result.base()).isEqualTo("home@monday");
    assertThat(result.readBytes()).isEqualTo(576 * KIB);
    it.forget("home@monday");
    it.prune();
    it.assertRestores(tuesday);
  }

  @Test
  void repeatingABackupChangesNothing() throws Exception {
    var monday = it.snapshot("monday");
    var first = it.backUp(monday);
    var objects = it.store.keys("");

    var second = it.backUp(monday);

    assertThat(second.backup()).isEqualTo(first.backup());
    assertThat(second.readBytes()).isZero();
    assertThat(it.store.keys("")).isEqualTo(objects);
  }

  @Test
  void aManualBackupIsNotThePolicysWhichWouldExpire() throws Exception {
    var monday = it.snapshot("monday");
    new SnapshotUploader(it.host, it.host.contents(), monday, it.repository)
        .upload(new SnapshotUploader.UploadOptions("monday", "p.to.offsite", null), APPLIER, QUIET);

    assertThat(it.backUp(monday).backup().policy()).isNull();
  }

  @Test
  void aBaseThatWasModifiedAfterItsBackupIsNotTrusted() throws Exception {
    var monday = it.snapshot("monday");
    it.backUp(monday);
    // Both lose the same block, so their delta is empty.
    it.host.discard(monday.uuid(), new VolumeRange(0, 64 * KIB));
    it.host.discard(it.home, new VolumeRange(0, 64 * KIB));
    var tuesday = it.snapshot("tuesday");

    it.backUp(tuesday);

    it.assertRestores(tuesday);
  }

  @Test
  void aRestoreDownloadsOnlyWhatDiffersFromASnapshot() throws Exception {
    it.snapshot("monday");
    it.write(0, 64 * KIB);
    it.host.discard(it.home, new VolumeRange(4 * MIB, 512 * KIB));
    var tuesday = it.snapshot("tuesday");
    it.backUp(tuesday);
    var expected = it.content(tuesday);
    assertThat(it.restore("home@tuesday", it.host).unchanged()).isTrue();
    APPLIER.apply(it.host, new Change.Delete(tuesday.uuid()));

    var restored = it.restore("home@tuesday", it.host);

    assertThat(restored.base()).contains("monday");
    assertThat(restored.transferredBytes()).isEqualTo(512 * KIB);
    assertThat(it.content(it.host.contents().volume(restored.volume()).orElseThrow()))
        .isEqualTo(expected);
  }

  @Test
  void anInterruptedRestoreResumes() throws Exception {
    var monday = it.snapshot("monday");
    it.backUp(monday);
    var target = it.newHost("there");
    assertThatThrownBy(() ->
            it.downloader("home@monday", target)
                .download(
                    "monday",
                    (system, change) -> {
                      if (change instanceof Change.SealCopy) {
                        throw new StorageException.Unavailable("the host is down");
                      }
                      return APPLIER.apply(system, change);
                    }))
        .isInstanceOf(StorageException.Unavailable.class);
    var partial = target.contents().volumes().getFirst();
    target.corrupt(partial.uuid(), 0);

    var restored = it.restore("home@monday", target);

    assertThat(restored.volume()).isEqualTo(partial.uuid());
    assertThat(restored.transferredBytes()).isEqualTo(512 * KIB);
    assertThat(it.host.hasSameContent(monday.uuid(), target, restored.volume())).isTrue();
  }

  @Test
  void aDrillDownloadsEverythingAndLeavesNothing() throws Exception {
    it.backUp(it.snapshot("monday"));
    var before = it.host.contents().volumes();

    assertThat(it.downloader("home@monday", it.host).rehearse("drill", "drill", APPLIER))
        .isEqualTo(2 * MIB);

    assertThat(it.host.contents().volumes()).isEqualTo(before);
  }

  @Test
  void latestIsAmbiguousWhenTwoVolumesHadTheName() throws Exception {
    it.backUp(it.snapshot("monday"));
    var tuesday = it.backUp(it.snapshot("tuesday")).backup();
    var listing = BackupListing.read(it.repository);
    assertThat(listing.find("home@latest")).isEqualTo(tuesday);
    assertThat(listing.find("home@" + tuesday.takenAt())).isEqualTo(tuesday);
    assertThatThrownBy(() -> listing.find("home@1999-12-31T23:59")).isInstanceOf(NotFound.class);
    assertThat(listing.find(tuesday.shortId())).isEqualTo(tuesday);
    assertThatThrownBy(() -> listing.find("home@easter")).isInstanceOf(NotFound.class);

    var both =
        new BackupListing(
            "it",
            List.of(tuesday, RecordCopy.of(tuesday).set(VolumeBackup::history).to("other").build()),
            List.of(),
            Map.of(),
            listing.listedAt());

    assertThatThrownBy(() -> both.find("home@latest"))
        .isInstanceOf(Refused.class)
        .hasMessageContaining(tuesday.shortId());
  }

  @Test
  void aDeviceReportsHolesAndDownloadsEachSlotOnce() throws Exception {
    it.backUp(it.snapshot("monday"));
    try (var cache = new MemoryDevice(32 * MIB);
        var device = new BackupDevice(it.image("home@monday"), cache)) {
      var extents = new ArrayList<String>();
      device.extents(
          KIB,
          8 * MIB,
          (offset, length, state) ->
              extents.add("%d+%d %s".formatted(offset / KIB, length / KIB, state)));
      assertThat(extents)
          .containsExactly("1+1023 DATA", "1024+3072 HOLE", "4096+1024 DATA", "5120+3073 HOLE");

      var downloads = new AtomicInteger();
      it.store.always(_ -> downloads.incrementAndGet());
      for (long at = 0; at < 4 * MIB; at += 4 * KIB) {
        device.read(at, MemorySegment.ofArray(new byte[4096]));
      }
      assertThat(downloads).hasValue(2);
      assertThatThrownBy(() -> device.write(0, MemorySegment.ofArray(new byte[1])))
          .isInstanceOf(StorageException.ReadOnly.class);
    }
  }

  @Test
  void aReaderFollowsBlobsThatAPruneMoves() throws Exception {
    it.backUp(it.snapshot("monday"));
    for (long at = 8 * MIB; at < 16 * MIB; at += 512 * KIB) {
      it.write(at, 512 * KIB);
    }
    it.host.discard(it.home, new VolumeRange(0, MIB));
    var tuesday = it.snapshot("tuesday");
    it.backUp(tuesday);
    var image = it.image("home@tuesday");
    it.forget("home@monday");
    var packs = it.store.keys("data/");
    it.prune();
    assertThat(it.store.keys("data/")).isNotEqualTo(packs);

    assertThat(image.read(8)).isEqualTo(Arrays.copyOfRange(it.content(tuesday), 4 << 20, 9 << 19));
  }

  @Test
  void largeBlobsListTheirFirstHoleInResticsChunks() throws Exception {
    var layout = new ImageLayout(8 * MIB + 512 * KIB, 2 << 20);
    var table = new SlotTable(layout);
    table.set(0, ResticId.of(new byte[] {1}));
    table.set(3, ResticId.of(new byte[] {2}));

    var content = List.copyOf(table.toContent());

    assertThat(content).hasSize(8);
    assertThat(content.subList(1, 5)).containsOnly(ResticId.of(new byte[512 << 10]));
    assertThat(table.holeLengths()).containsExactlyInAnyOrder(512 << 10, 2 << 20);
    assertThat(SlotTable.fromContent(layout, content).orElseThrow().toContent())
        .containsExactlyElementsOf(content);
    assertThat(SlotTable.fromContent(layout, content.subList(0, 7))).isEmpty();
  }

  @SeededTest(seeds = 6, nightly = 100)
  @Slow
  void everyBackupOfARandomHistoryEqualsItsSnapshot(Random random) throws Exception {
    var expected = new TreeMap<String, byte[]>();
    long size = 16 * MIB + 64 * KIB;
    for (int day = 0; day < 8; day++) {
      for (int change = random.nextInt(5); change > 0; change--) {
        long offset = random.nextLong(size / (64 * KIB)) * 64 * KIB;
        var range =
            new VolumeRange(offset, Math.min(size - offset, random.nextLong(1, 20) * 64 * KIB));
        switch (random.nextInt(6)) {
          case 0 -> it.host.discard(it.home, range);
          case 1 -> {
            APPLIER.apply(
                it.host,
                new Change.ExtendVolume(it.home, size + 4 * MIB, Change.FileSystemResize.LEAVE));
            size = it.host.contents().volume(it.home).orElseThrow().sizeBytes();
          }
          default -> it.host.overwrite(it.home, range);
        }
      }
      var snapshot = it.snapshot("day" + day);
      expected.put(
          it.backUp(snapshot).backup().name(), Sha256.newDigest().digest(it.content(snapshot)));
      switch (random.nextInt(4)) {
        case 0 -> APPLIER.apply(it.host, new Change.Delete(snapshot.uuid()));
        case 1 -> {
          var name = List.copyOf(expected.keySet()).get(random.nextInt(expected.size()));
          it.forget(name);
          expected.remove(name);
          it.prune();
        }
        default -> {}
      }
    }
    assertThat(it.verify().damage()).isEmpty();
    for (var backup : expected.entrySet()) {
      assertThat(Sha256.newDigest().digest(it.read(backup.getKey())))
          .as(backup.getKey())
          .isEqualTo(backup.getValue());
    }
  }

  @Test
  void latestFollowsTheSequenceAndNeverAWrongClock() throws Exception {
    var monday = it.backUp(it.snapshot("monday")).backup();
    var tuesday = it.backUp(it.snapshot("tuesday")).backup();
    var misdated =
        RecordCopy.of(monday)
            .set(VolumeBackup::sequence)
            .to(1L)
            .set(VolumeBackup::takenAt)
            .to(monday.takenAt().plus(Duration.ofDays(365)))
            .build();
    var newer = RecordCopy.of(tuesday).set(VolumeBackup::sequence).to(2L).build();

    assertThat(
            new BackupListing("it", List.of(newer, misdated), List.of(), Map.of(), newer.takenAt())
                .find("home@latest"))
        .isEqualTo(newer);
    assertThatThrownBy(() ->
            VolumeBackup.timeline(List.of(newer, misdated))
                .newestBefore(newer.takenAt(), newer.takenAt(), VolumeBackup::name))
        .hasMessageContaining("home@monday is dated in the future");
  }
}
