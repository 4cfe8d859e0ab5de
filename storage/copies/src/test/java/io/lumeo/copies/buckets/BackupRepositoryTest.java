package io.lumeo.copies.buckets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Busy;
import io.lumeo.storage.StorageSystemException.Cancelled;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystemException.OutOfSpace;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.StorageSystemException.Unreachable;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests backup and restore between in-memory systems and an in-memory object store.
class BackupRepositoryTest {
  private static final long BLOCK = BackupChunk.BLOCK_BYTES;
  private static final long SLOT = BackupChunk.SLOT_BYTES;
  private static final long GIB = 1 << 30;
  private static final ProgressMonitor NONE = ProgressMonitor.none();
  private static final SnapshotCopier.ChangeApplier APPLIER =
      (on, change) -> on.apply(on.plan(change), NONE);

  private final InMemoryObjectStore store = new InMemoryObjectStore();
  private final BackupRepository bucket = new BackupRepository(store, store, new Random(1));
  private final InMemoryStorageSystem here = system("here");
  private final String home = here.thinVolume("thin", "home", GIB);

  @Test
  void readsOnlyChangesAndPreservesHoles() throws StorageSystemException {
    write(0, 5 * SLOT + BLOCK, 5 * SLOT + 63 * BLOCK, GIB - BLOCK);
    var monday = snapshot("monday");
    var first = upload(monday);
    assertThat(first.sentBytes()).isEqualTo(4 * BLOCK);
    assertThat(first.backup().manifest().name()).isEqualTo("home@monday");

    write(5 * SLOT + 2 * BLOCK);
    var tuesday = snapshot("tuesday");
    assertThat(new SnapshotUploader(here, here.contents(), tuesday, bucket).dryRun())
        .isEqualTo(3 * BLOCK);
    var second = upload(tuesday);
    assertThat(second.readBytes()).isEqualTo(3 * BLOCK);
    assertThat(upload(tuesday))
        .isEqualTo(new SnapshotUploader.UploadResult(second.backup(), 3 * BLOCK, 0));
    assertThat(bucket.contents().find("home@latest")).isEqualTo(second.backup());
    assertRestores(monday, first.backup());
    assertRestores(tuesday, second.backup());
    assertThat(store.keys("locks/")).isEmpty();
  }

  @Test
  void withoutABaseReadsEverythingButSendsOnlyChanges() throws StorageSystemException {
    write(0, SLOT);
    var monday = snapshot("monday");
    upload(monday);
    here.setReadOnly(monday.uuid(), false);
    assertThatThrownBy(() -> upload(here.contents().volume(monday.uuid()).orElseThrow()))
        .hasMessageContaining("make it read-only first");
    write(SLOT);
    var second = upload(snapshot("tuesday"));
    assertThat(second.readBytes()).isEqualTo(2 * BLOCK);
    assertThat(second.sentBytes()).isEqualTo(BLOCK);
  }

  @Test
  void resumesInterruptedUploadsAndDownloads() throws StorageSystemException {
    write(0, SLOT, 2 * SLOT);
    var monday = snapshot("monday");
    store.once("put copies/", BackupRepositoryTest::cut);
    assertThatThrownBy(() -> upload(monday)).isInstanceOf(Unreachable.class);
    assertThat(bucket.contents().backups()).isEmpty();
    var again = upload(monday);
    assertThat(again.sentBytes()).isZero();

    var there = system("there");
    var copy = again.backup();
    store.once("get " + chunkKey(copy, 2), BackupRepositoryTest::cut);
    assertThatThrownBy(() -> download(copy, there)).isInstanceOf(Unreachable.class);
    assertThat(there.contents().volumes())
        .singleElement()
        .matches(one -> VolumeTags.isIncompleteCopy(one.tags()));
    var back = download(copy, there);
    assertThat(back.transferredBytes()).isEqualTo(BLOCK);
    assertThat(here.hasSameContent(monday.uuid(), there, back.volume())).isTrue();
    assertThat(download(copy, there).unchanged()).isTrue();
  }

  @Test
  void aBaseThatWasTrimmedSinceItsUploadIsReadAgain() throws StorageSystemException {
    write(0, BLOCK);
    var monday = snapshot("monday");
    upload(monday);
    here.discard(monday.uuid(), new VolumeRange(0, BLOCK));
    here.discard(home, new VolumeRange(0, BLOCK));

    var tuesday = snapshot("tuesday");
    assertRestores(tuesday, upload(tuesday).backup());
  }

  @Test
  void aDownloadThatWasWrittenToIsNotTrusted() throws StorageSystemException {
    write(0, SLOT);
    var monday = snapshot("monday");
    var copy = upload(monday).backup();
    var there = system("there");
    var hole = new VolumeRange(9 * SLOT, BLOCK);
    store.once("get " + chunkKey(copy, 1), BackupRepositoryTest::cut);
    assertThatThrownBy(() -> download(copy, there)).isInstanceOf(Unreachable.class);

    there.overwrite(there.contents().volumes().getFirst().uuid(), hole);
    var resumed = download(copy, there).volume();
    assertThat(here.hasSameContent(monday.uuid(), there, resumed)).isTrue();

    there.overwrite(resumed, hole);
    var repeated = downloadOf(copy, there).download("again", APPLIER, NONE).volume();
    assertThat(here.hasSameContent(monday.uuid(), there, repeated)).isTrue();
  }

  @Test
  void aRestoredForgeryIsNotAcceptedAsTheOriginal() throws StorageSystemException {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).backup();
    write(SLOT);
    var other = upload(snapshot("tuesday")).backup().manifest();
    var forged =
        new SnapshotBackupManifest(
            other.format(),
            other.volume(),
            other.volumeUuid(),
            "monday",
            monday.uuid(),
            other.takenAt(),
            other.sizeBytes(),
            other.sectorBytes(),
            other.dataBytes(),
            other.chunks(),
            other.index());
    var there = system("there");
    downloadOf(bucket.putManifest(forged), there).download("forged", APPLIER, NONE);

    assertThat(here.hasSameContent(monday.uuid(), there, download(copy, there).volume())).isTrue();
  }

  @Test
  void doesNotStartIfOutOfSpaceOrCancelled() throws StorageSystemException {
    write(0, SLOT);
    var monday = snapshot("monday");
    var stopped =
        new ProgressMonitor() {
          @Override
          public void report(String what, long done, long total) {}

          @Override
          public boolean isCancelled() {
            return true;
          }
        };
    assertThatThrownBy(
            () -> new SnapshotUploader(here, here.contents(), monday, bucket).upload("m", stopped))
        .isInstanceOf(Cancelled.class);
    assertThat(store.keys("")).isEmpty();

    var copy = upload(monday).backup();
    var there = system("there");
    there.write(there.thinVolume("thin", "large", 50 * GIB), 50 * GIB - BLOCK);
    assertThatThrownBy(() -> downloadOf(copy, there).dryRun("back")).isInstanceOf(OutOfSpace.class);
    assertThatThrownBy(() -> download(copy, there)).isInstanceOf(OutOfSpace.class);
    assertThat(there.contents().volumes()).hasSize(1);
  }

  @Test
  void detectsAndRepairsADamagedChunk() throws StorageSystemException {
    write(0, SLOT);
    var monday = snapshot("monday");
    var copy = upload(monday).backup();
    var key = chunkKey(copy, 1);
    store.put(key, new byte[(int) BLOCK]);
    assertThatThrownBy(() -> download(copy, system("there")))
        .hasMessageContaining(key + " does not match");
    store.delete(key);
    assertThatThrownBy(() -> bucket.verify(copy, NONE)).hasMessageContaining(key + " is missing");
    assertThat(upload(monday).sentBytes()).isEqualTo(BLOCK);
    assertRestores(monday, copy);
  }

  @Test
  void theNextBackupRepairsAllKnownDamageAlsoOfEarlierSnapshots() throws StorageSystemException {
    write(0, SLOT, 2 * SLOT, 3 * SLOT);
    var monday = snapshot("monday");
    var first = upload(monday).backup();
    store.put(chunkKey(first, 0), new byte[(int) BLOCK]);
    store.put(chunkKey(first, 1), new byte[(int) BLOCK]);
    store.put(chunkKey(first, 2), new byte[(int) BLOCK + 1]);
    store.delete(chunkKey(first, 3));
    assertThatThrownBy(() -> bucket.verify("home@monday", NONE))
        .isInstanceOf(StorageSystemException.Damaged.class)
        .hasMessageContaining("4 of 4 chunks");

    write(SLOT, 3 * SLOT);
    var tuesday = snapshot("tuesday");
    var second = upload(tuesday);

    assertThat(second.sentBytes()).isEqualTo(6 * BLOCK);
    assertRestores(tuesday, second.backup());
    assertRestores(monday, first);
    assertThat(store.keys("damaged/")).isEmpty();
  }

  @Test
  void aDamagedIndexOrManifestIsDamageAndIsRepaired() throws StorageSystemException {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).backup();
    for (var key : List.of("chunks/" + copy.manifest().index(), "copies/" + copy.id())) {
      store.put(key, new byte[1]);
      assertThatThrownBy(() -> bucket.verify("home@monday", NONE))
          .isInstanceOf(StorageSystemException.Damaged.class);
      upload(monday);
      assertThat(bucket.verify("home@monday", NONE)).isEqualTo(copy);
    }
  }

  @Test
  void damageThatCannotBeRecordedIsStillDamageAndAnInterruptionIsNot()
      throws StorageSystemException {
    write(0);
    var copy = upload(snapshot("monday")).backup();
    store.once(
        "get " + chunkKey(copy, 0),
        call -> {
          throw new StorageSystemException.Cancelled(call);
        });
    assertThatThrownBy(() -> bucket.verify(copy, NONE))
        .isInstanceOf(StorageSystemException.Cancelled.class);
    assertThat(store.keys("damaged/")).isEmpty();

    store.put(chunkKey(copy, 0), new byte[(int) BLOCK]);
    store.once("put damaged/", BackupRepositoryTest::cut);
    assertThatThrownBy(() -> bucket.verify(copy, NONE))
        .isInstanceOf(StorageSystemException.Damaged.class)
        .hasMessageContaining("could not be recorded");
  }

  @Test
  void deleteFreesOnlyUnreferencedLumeoObjects() throws StorageSystemException {
    write(0, SLOT);
    var first = upload(snapshot("monday")).backup();
    write(SLOT);
    var tuesday = snapshot("tuesday");
    var second = upload(tuesday).backup();
    store.put("chunks/notes.txt", new byte[1]);

    var freed = new BackupRepository.FreedSpace(2, BLOCK + 2 * ChunkIndexCodec.ENTRY_BYTES);
    assertThat(bucket.previewDelete(Set.of(first.id()))).isEqualTo(freed);
    assertThat(bucket.delete(Set.of(first.id()), NONE)).isEqualTo(freed);
    assertThatThrownBy(() -> bucket.contents().find("home@monday")).isInstanceOf(NotFound.class);
    assertRestores(tuesday, second);
    bucket.delete(Set.of(second.id()), NONE);
    assertThat(store.keys("")).containsExactly("chunks/notes.txt");
  }

  @Test
  void latestIsRefusedIfACopyIsDatedInTheFuture() throws StorageSystemException {
    upload(snapshot("monday"));
    store.advance(Duration.ofDays(-400));

    assertThatThrownBy(() -> bucket.contents().find("home@latest"))
        .hasMessageContaining("home@monday is dated in the future");
  }

  @Test
  void aTrashedBackupKeepsItsChunksUntilExpiry() throws StorageSystemException {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).backup();
    bucket.trash(copy);

    assertThat(bucket.contents().backups()).isEmpty();
    assertThatThrownBy(() -> bucket.contents().find("home@monday"))
        .hasMessageContaining("'restore-trashed-backup s3://memory home@monday'");
    assertThatThrownBy(() -> bucket.contents().findAnywhere("home@latest"))
        .isInstanceOf(NotFound.class);
    assertThat(bucket.contents().findAnywhere("home@monday")).isEqualTo(copy);
    store.advance(Change.Trash.DEFAULT_RETENTION.minusSeconds(1));
    assertThat(bucket.contents().expired(store.instant())).isEmpty();
    assertThat(bucket.prune(Set.of(), NONE).chunks()).isZero();
    assertThat(bucket.delete(Set.of(), NONE).chunks()).isZero();

    bucket.restore(bucket.contents().findInTrash("home@monday"));
    assertRestores(monday, bucket.contents().find("home@latest"));
    assertThatThrownBy(() -> bucket.contents().findInTrash("home@monday"))
        .isInstanceOf(NotFound.class);

    bucket.trash(copy);
    store.advance(Change.Trash.DEFAULT_RETENTION);
    assertThat(bucket.contents().expired(store.instant())).containsExactly(copy);
    store.once(
        "delete copies/",
        _ -> assertThatThrownBy(() -> bucket.restore(copy)).isInstanceOf(Busy.class));
    bucket.prune(Set.of(copy.id()), NONE);
    assertThatThrownBy(() -> bucket.restore(copy)).isInstanceOf(NotFound.class);
    assertThat(store.keys("")).isEmpty();
  }

  @Test
  void aRepeatedBackupLeavesTheTrashAndIsNotPruned() throws StorageSystemException {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).backup();
    bucket.trash(copy);
    store.advance(Change.Trash.DEFAULT_RETENTION);

    assertThat(upload(monday).backup()).isEqualTo(copy);

    assertThatThrownBy(() -> bucket.prune(Set.of(copy.id()), NONE)).isInstanceOf(Refused.class);
    assertRestores(monday, bucket.contents().find("home@monday"));
  }

  @Test
  void anInterruptedDeletionRestoresNothingFromTheTrash() throws StorageSystemException {
    write(0);
    var copy = upload(snapshot("monday")).backup();
    bucket.trash(copy);
    store.once("did delete copies/", BackupRepositoryTest::cut);
    assertThatThrownBy(() -> bucket.delete(Set.of(copy.id()), NONE))
        .isInstanceOf(Unreachable.class);

    assertThat(bucket.contents().withTrash()).isEmpty();
    bucket.prune(Set.of(), NONE);
    assertThat(store.keys("")).isEmpty();
  }

  @Test
  void backupAndDeletionAreMutuallyExclusive() throws StorageSystemException {
    write(0);
    var monday = snapshot("monday");
    store.once(
        "put copies/",
        _ -> {
          assertThatThrownBy(() -> bucket.delete(Set.of(), NONE))
              .hasMessageContaining("a backup is running");
          bucket.lock(BackupRepositoryLock.Kind.COPY).close();
        });
    var copy = upload(monday).backup();
    store.once(
        "delete copies/",
        _ ->
            assertThatThrownBy(() -> upload(monday)).hasMessageContaining("a deletion is running"));
    bucket.delete(Set.of(copy.id()), NONE);
    assertThat(store.keys("")).isEmpty();
  }

  @Test
  void aStalledBackupFailsIfItsChunksWereFreed() throws StorageSystemException {
    write(0);
    var monday = snapshot("monday");
    for (var moment : List.of("did put chunks/", "put copies/")) {
      store.once(
          moment,
          _ -> {
            store.advance(BackupRepositoryLock.STALE_AFTER);
            assertThat(bucket.delete(Set.of(), NONE).chunks()).isPositive();
          });
      assertThatThrownBy(() -> upload(monday)).hasMessageContaining("lost its lock in s3://memory");
    }
    assertRestores(monday, upload(monday).backup());
  }

  @Test
  void aLockThatIsRenewedWhileItIsRemovedHolds() throws StorageSystemException {
    try (var lock = bucket.lock(BackupRepositoryLock.Kind.COPY)) {
      store.advance(BackupRepositoryLock.STALE_AFTER);
      store.once("delete locks/copy", _ -> lock.renewIfDue());
      assertThatThrownBy(() -> bucket.delete(Set.of(), NONE)).isInstanceOf(Busy.class);
    }
  }

  @Test
  void aHostileManifestIsRejectedAndBlocksChunkDeletion() throws StorageSystemException {
    write(0);
    var copy = upload(snapshot("monday")).backup();
    var json = Json.writeString(copy.manifest());
    for (var hostile :
        List.of(
            "[".repeat(1000),
            json + " ".repeat(SnapshotBackupManifest.MAX_BYTES),
            json.replace("\"format\":1", "\"format\":2"),
            json.replace("monday", "\\u001b[2J"),
            json.replace("monday", "--force"),
            json.replace(home, "a b"),
            json.replace("\"chunks\":1", "\"chunks\":2000000000"),
            json.replace("\"sizeBytes\":", "\"sizeBytes\":-"),
            json.replace(copy.manifest().index(), "../../secret"))) {
      var id = Sha256.hex(hostile);
      store.put("copies/" + id, hostile.getBytes(UTF_8));
      assertThat(bucket.contents().unreadable()).as(hostile).containsOnlyKeys(id);
      assertThatThrownBy(() -> bucket.contents().find("home@latest")).isInstanceOf(Refused.class);
      assertThatThrownBy(() -> bucket.delete(Set.of(copy.id()), NONE))
          .hasMessageContaining("nothing was deleted");
      assertThat(bucket.delete(Set.of(id), NONE).chunks()).isZero();
    }
    var twin = bucket.putManifest(JsonRecordMapper.with(copy.manifest(), "volumeUuid", "another"));
    for (var name : List.of("home@monday", "home@latest")) {
      assertThatThrownBy(() -> bucket.contents().find(name)).hasMessageContaining(twin.shortId());
    }
    assertThat(bucket.contents().find(copy.shortId())).isEqualTo(copy);
  }

  @Test
  void aHostileIndexWritesNothing() throws StorageSystemException {
    write(0, SLOT);
    var manifest = upload(snapshot("monday")).backup().manifest();
    var good = bucket.chunks(manifest).getFirst();
    var there = system("there");
    for (var second :
        List.of(
            good,
            new BackupChunk(-1, 1, good.checksum()),
            new BackupChunk(Long.MAX_VALUE, 1, good.checksum()),
            new BackupChunk(GIB / SLOT, 1, good.checksum()),
            new BackupChunk(1, 0, good.checksum()),
            new BackupChunk(1, 3, good.checksum()))) {
      var index = ChunkIndexCodec.encode(List.of(good, second));
      bucket.putChunk(Sha256.hex(index), index);
      var copy = bucket.putManifest(JsonRecordMapper.with(manifest, "index", Sha256.hex(index)));
      assertThatThrownBy(() -> download(copy, there))
          .as("%s", second)
          .hasMessageContaining("is not a valid index");
    }
    assertThat(there.contents().volumes()).isEmpty();
    assertThat(
            ChunkIndexCodec.decode(
                ChunkIndexCodec.encode(List.of(new BackupChunk(0, 2, good.checksum()))), BLOCK))
        .isEmpty();
  }

  /// Calls fail before and after their effect, also those that would release a lock.
  @SeededTest(seeds = 2, nightly = 50)
  void listedBackupsAreIntactUnderFaults(Random random) throws StorageSystemException {
    for (int day = 0; day < 6; day++) {
      write(random.nextInt(4) * SLOT + random.nextInt(64) * BLOCK);
      var snapshot = snapshot("day" + day);
      var copies = bucket.contents().backups();
      int salt = random.nextInt();
      store.always(call -> {
        if (new Random(salt + call.hashCode()).nextInt(40) == 0) {
          cut(call);
        }
      });
      try {
        upload(snapshot);
        if (!copies.isEmpty() && random.nextBoolean()) {
          bucket.delete(Set.of(copies.get(random.nextInt(copies.size())).id()), NONE);
        }
      } catch (Unreachable _) {
        store.advance(BackupRepositoryLock.STALE_AFTER);
      }
      store.always(_ -> {});
      for (var copy : bucket.contents().backups()) {
        bucket.verify(copy, NONE);
      }
    }
    upload(snapshot("last"));
    for (var copy : bucket.contents().backups()) {
      assertRestores(here.contents().volume(copy.manifest().snapshotUuid()).orElseThrow(), copy);
    }
  }

  private static void cut(String call) throws Unreachable {
    throw new Unreachable("the line is cut at " + call);
  }

  private InMemoryStorageSystem system(String name) {
    return new InMemoryStorageSystem(name, store)
        .group("vg", 100 * GIB)
        .thinPool("vg", "thin", 50 * GIB, GIB);
  }

  private void write(long... offsets) {
    for (long offset : offsets) {
      here.overwrite(home, new VolumeRange(offset, BLOCK));
    }
  }

  private Volume snapshot(String name) throws StorageSystemException {
    store.advance(Duration.ofMinutes(1));
    APPLIER.apply(here, new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>()));
    return here.contents().volume("vg/" + name).orElseThrow();
  }

  private SnapshotUploader.UploadResult upload(Volume snapshot) throws StorageSystemException {
    return new SnapshotUploader(here, here.contents(), snapshot, bucket)
        .upload(snapshot.name(), NONE);
  }

  private SnapshotDownloader downloadOf(SnapshotBackup copy, InMemoryStorageSystem to) {
    return new SnapshotDownloader(
        bucket, copy, to, to.contents(), to.contents().pool("thin").orElseThrow());
  }

  private SnapshotCopyResult download(SnapshotBackup copy, InMemoryStorageSystem to)
      throws StorageSystemException {
    return downloadOf(copy, to).download("back", APPLIER, NONE);
  }

  private String chunkKey(SnapshotBackup copy, int number) throws StorageSystemException {
    return "chunks/" + bucket.chunks(copy.manifest()).get(number).checksum();
  }

  /// The comparison distinguishes a hole from a block of zeroes.
  private void assertRestores(Volume snapshot, SnapshotBackup copy) throws StorageSystemException {
    var there = system("there");
    assertThat(here.hasSameContent(snapshot.uuid(), there, download(copy, there).volume()))
        .isTrue();
  }
}
