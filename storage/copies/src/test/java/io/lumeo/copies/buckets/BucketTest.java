package io.lumeo.copies.buckets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.copies.Copied;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Busy;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.OutOfSpace;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageFailure.Unreachable;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.MemorySystem;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests backup and restore between in-memory systems and an in-memory object store.
class BucketTest {
  private static final long BLOCK = Chunk.BLOCK_BYTES;
  private static final long SLOT = Chunk.SLOT_BYTES;
  private static final long GIB = 1 << 30;
  private static final ProgressMonitor NONE = ProgressMonitor.none();
  private static final SnapshotCopier.Applier APPLIER =
      (on, change) -> on.apply(on.plan(change), NONE);

  private final MemoryObjects store = new MemoryObjects();
  private final Bucket bucket = new Bucket(store, store, new Random(1));
  private final MemorySystem here = system("here");
  private final String home = here.thinVolume("thin", "home", GIB);

  @Test
  void onlyWhatChangedIsReadAndHolesStayHoles() throws StorageFailure {
    write(0, 5 * SLOT + BLOCK, 5 * SLOT + 63 * BLOCK, GIB - BLOCK);
    var monday = snapshot("monday");
    var first = upload(monday);
    assertThat(first.sentBytes()).isEqualTo(4 * BLOCK);
    assertThat(first.copy().manifest().name()).isEqualTo("home@monday");

    write(5 * SLOT + 2 * BLOCK);
    var tuesday = snapshot("tuesday");
    assertThat(new SnapshotUpload(here, here.contents(), tuesday, bucket).rehearse())
        .isEqualTo(3 * BLOCK);
    var second = upload(tuesday);
    assertThat(second.readBytes()).isEqualTo(3 * BLOCK);
    assertThat(upload(tuesday)).isEqualTo(new SnapshotUpload.Uploaded(second.copy(), 3 * BLOCK, 0));
    assertThat(bucket.contents().find("home@latest")).isEqualTo(second.copy());
    assertComesBack(monday, first.copy());
    assertComesBack(tuesday, second.copy());
    assertThat(store.keys("locks/")).isEmpty();
  }

  @Test
  void withoutTheEarlierSnapshotAllIsReadAndOnlyWhatChangedIsSent() throws StorageFailure {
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
  void aCopyThatWasCutIsNoCopyAndGoesOnInEitherDirection() throws StorageFailure {
    write(0, SLOT, 2 * SLOT);
    var monday = snapshot("monday");
    store.once("put copies/", BucketTest::cut);
    assertThatThrownBy(() -> upload(monday)).isInstanceOf(Unreachable.class);
    assertThat(bucket.contents().copies()).isEmpty();
    var again = upload(monday);
    assertThat(again.sentBytes()).isZero();

    var there = system("there");
    var copy = again.copy();
    store.once("get " + chunkKey(copy, 2), BucketTest::cut);
    assertThatThrownBy(() -> download(copy, there)).isInstanceOf(Unreachable.class);
    assertThat(there.contents().volumes())
        .singleElement()
        .matches(one -> OwnTags.isArriving(one.tags()));
    var back = download(copy, there);
    assertThat(back.carriedBytes()).isEqualTo(BLOCK);
    assertThat(here.holdsSame(monday.uuid(), there, back.volume())).isTrue();
    assertThat(download(copy, there).unchanged()).isTrue();
  }

  @Test
  void aBaseThatWasTrimmedSinceItsUploadIsReadAgain() throws StorageFailure {
    write(0, BLOCK);
    var monday = snapshot("monday");
    upload(monday);
    here.discard(monday.uuid(), new Extent(0, BLOCK));
    here.discard(home, new Extent(0, BLOCK));

    var tuesday = snapshot("tuesday");
    assertComesBack(tuesday, upload(tuesday).copy());
  }

  @Test
  void aDownloadThatWasWrittenToIsNotTrusted() throws StorageFailure {
    write(0, SLOT);
    var monday = snapshot("monday");
    var copy = upload(monday).copy();
    var there = system("there");
    var hole = new Extent(9 * SLOT, BLOCK);
    store.once("get " + chunkKey(copy, 1), BucketTest::cut);
    assertThatThrownBy(() -> download(copy, there)).isInstanceOf(Unreachable.class);

    there.overwrite(there.contents().volumes().getFirst().uuid(), hole);
    var resumed = download(copy, there).volume();
    assertThat(here.holdsSame(monday.uuid(), there, resumed)).isTrue();

    there.overwrite(resumed, hole);
    var repeated = downloadOf(copy, there).copy("again", APPLIER, NONE).volume();
    assertThat(here.holdsSame(monday.uuid(), there, repeated)).isTrue();
  }

  @Test
  void aForgedCopyThatWasRestoredDoesNotPassForTheTrueOne() throws StorageFailure {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).copy();
    write(SLOT);
    var other = upload(snapshot("tuesday")).copy().manifest();
    var forged =
        new Manifest(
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
    downloadOf(bucket.putManifest(forged), there).copy("forged", APPLIER, NONE);

    assertThat(here.holdsSame(monday.uuid(), there, download(copy, there).volume())).isTrue();
  }

  @Test
  void whatDoesNotFitOrIsStoppedIsNotBegun() throws StorageFailure {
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
            () -> new SnapshotUpload(here, here.contents(), monday, bucket).copy("m", stopped))
        .isInstanceOf(Cancelled.class);
    assertThat(store.keys("")).isEmpty();

    var copy = upload(monday).copy();
    var there = system("there");
    there.write(there.thinVolume("thin", "large", 50 * GIB), 50 * GIB - BLOCK);
    assertThatThrownBy(() -> downloadOf(copy, there).rehearse("back"))
        .isInstanceOf(OutOfSpace.class);
    assertThatThrownBy(() -> download(copy, there)).isInstanceOf(OutOfSpace.class);
    assertThat(there.contents().volumes()).hasSize(1);
  }

  @Test
  void aDamagedChunkIsFoundAndMended() throws StorageFailure {
    write(0, SLOT);
    var monday = snapshot("monday");
    var copy = upload(monday).copy();
    var key = chunkKey(copy, 1);
    store.put(key, new byte[(int) BLOCK]);
    assertThatThrownBy(() -> download(copy, system("there")))
        .hasMessageContaining(key + " does not match");
    store.delete(key);
    assertThatThrownBy(() -> bucket.verify(copy, NONE)).hasMessageContaining(key + " is missing");
    assertThat(upload(monday).sentBytes()).isEqualTo(BLOCK);
    assertComesBack(monday, copy);
  }

  @Test
  void theNextBackupRepairsAllKnownDamageAlsoOfEarlierSnapshots() throws StorageFailure {
    write(0, SLOT, 2 * SLOT, 3 * SLOT);
    var monday = snapshot("monday");
    var first = upload(monday).copy();
    store.put(chunkKey(first, 0), new byte[(int) BLOCK]);
    store.put(chunkKey(first, 1), new byte[(int) BLOCK]);
    store.put(chunkKey(first, 2), new byte[(int) BLOCK + 1]);
    store.delete(chunkKey(first, 3));
    assertThatThrownBy(() -> bucket.verify("home@monday", NONE))
        .isInstanceOf(StorageFailure.Damaged.class)
        .hasMessageContaining("4 of 4 chunks");

    write(SLOT, 3 * SLOT);
    var tuesday = snapshot("tuesday");
    var second = upload(tuesday);

    assertThat(second.sentBytes()).isEqualTo(6 * BLOCK);
    assertComesBack(tuesday, second.copy());
    assertComesBack(monday, first);
    assertThat(store.keys("damaged/")).isEmpty();
  }

  @Test
  void aDamagedIndexOrManifestIsDamageAndIsRepaired() throws StorageFailure {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).copy();
    for (var key : List.of("chunks/" + copy.manifest().index(), "copies/" + copy.id())) {
      store.put(key, new byte[1]);
      assertThatThrownBy(() -> bucket.verify("home@monday", NONE))
          .isInstanceOf(StorageFailure.Damaged.class);
      upload(monday);
      assertThat(bucket.verify("home@monday", NONE)).isEqualTo(copy);
    }
  }

  @Test
  void damageThatCannotBeRecordedIsStillDamageAndAnInterruptionIsNot() throws StorageFailure {
    write(0);
    var copy = upload(snapshot("monday")).copy();
    store.once(
        "get " + chunkKey(copy, 0),
        call -> {
          throw new StorageFailure.Cancelled(call);
        });
    assertThatThrownBy(() -> bucket.verify(copy, NONE))
        .isInstanceOf(StorageFailure.Cancelled.class);
    assertThat(store.keys("damaged/")).isEmpty();

    store.put(chunkKey(copy, 0), new byte[(int) BLOCK]);
    store.once("put damaged/", BucketTest::cut);
    assertThatThrownBy(() -> bucket.verify(copy, NONE))
        .isInstanceOf(StorageFailure.Damaged.class)
        .hasMessageContaining("could not be recorded");
  }

  @Test
  void deletingFreesWhatNobodyElseNeedsAndNothingForeign() throws StorageFailure {
    write(0, SLOT);
    var first = upload(snapshot("monday")).copy();
    write(SLOT);
    var tuesday = snapshot("tuesday");
    var second = upload(tuesday).copy();
    store.put("chunks/notes.txt", new byte[1]);

    var freed = new Bucket.Freed(2, BLOCK + 2 * ChunkIndex.ENTRY_BYTES);
    assertThat(bucket.wouldFree(Set.of(first.id()))).isEqualTo(freed);
    assertThat(bucket.delete(Set.of(first.id()), NONE)).isEqualTo(freed);
    assertThatThrownBy(() -> bucket.contents().find("home@monday")).isInstanceOf(NotFound.class);
    assertComesBack(tuesday, second);
    bucket.delete(Set.of(second.id()), NONE);
    assertThat(store.keys("")).containsExactly("chunks/notes.txt");
  }

  @Test
  void latestIsRefusedIfACopyIsDatedInTheFuture() throws StorageFailure {
    upload(snapshot("monday"));
    store.advance(Duration.ofDays(-400));

    assertThatThrownBy(() -> bucket.contents().find("home@latest"))
        .hasMessageContaining("home@monday is dated in the future");
  }

  @Test
  void aCopyInTheTrashKeepsItsChunksUntilItsTimeIsOver() throws StorageFailure {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).copy();
    bucket.trash(copy);

    assertThat(bucket.contents().copies()).isEmpty();
    assertThatThrownBy(() -> bucket.contents().find("home@monday"))
        .hasMessageContaining("'restore-trashed-backup s3://memory home@monday'");
    assertThatThrownBy(() -> bucket.contents().findAnywhere("home@latest"))
        .isInstanceOf(NotFound.class);
    assertThat(bucket.contents().findAnywhere("home@monday")).isEqualTo(copy);
    store.advance(Change.Trash.USUAL_TIME.minusSeconds(1));
    assertThat(bucket.contents().expired(store.instant())).isEmpty();
    assertThat(bucket.prune(Set.of(), NONE).chunks()).isZero();
    assertThat(bucket.delete(Set.of(), NONE).chunks()).isZero();

    bucket.restore(bucket.contents().findInTrash("home@monday"));
    assertComesBack(monday, bucket.contents().find("home@latest"));
    assertThatThrownBy(() -> bucket.contents().findInTrash("home@monday"))
        .isInstanceOf(NotFound.class);

    bucket.trash(copy);
    store.advance(Change.Trash.USUAL_TIME);
    assertThat(bucket.contents().expired(store.instant())).containsExactly(copy);
    store.once(
        "delete copies/",
        _ -> assertThatThrownBy(() -> bucket.restore(copy)).isInstanceOf(Busy.class));
    bucket.prune(Set.of(copy.id()), NONE);
    assertThatThrownBy(() -> bucket.restore(copy)).isInstanceOf(NotFound.class);
    assertThat(store.keys("")).isEmpty();
  }

  @Test
  void whatIsCopiedAgainLeavesTheTrashAndIsNotPruned() throws StorageFailure {
    write(0);
    var monday = snapshot("monday");
    var copy = upload(monday).copy();
    bucket.trash(copy);
    store.advance(Change.Trash.USUAL_TIME);

    assertThat(upload(monday).copy()).isEqualTo(copy);

    assertThatThrownBy(() -> bucket.prune(Set.of(copy.id()), NONE)).isInstanceOf(Refused.class);
    assertComesBack(monday, bucket.contents().find("home@monday"));
  }

  @Test
  void aDeletionThatIsCutOffBringsNothingBackFromTheTrash() throws StorageFailure {
    write(0);
    var copy = upload(snapshot("monday")).copy();
    bucket.trash(copy);
    store.once("did delete copies/", BucketTest::cut);
    assertThatThrownBy(() -> bucket.delete(Set.of(copy.id()), NONE))
        .isInstanceOf(Unreachable.class);

    assertThat(bucket.contents().withTrash()).isEmpty();
    bucket.prune(Set.of(), NONE);
    assertThat(store.keys("")).isEmpty();
  }

  @Test
  void aCopyAndADeletionExcludeEachOther() throws StorageFailure {
    write(0);
    var monday = snapshot("monday");
    store.once(
        "put copies/",
        _ -> {
          assertThatThrownBy(() -> bucket.delete(Set.of(), NONE))
              .hasMessageContaining("a backup is running");
          bucket.lock(BucketLock.Kind.COPY).close();
        });
    var copy = upload(monday).copy();
    store.once(
        "delete copies/",
        _ -> assertThatThrownBy(() -> upload(monday)).hasMessageContaining("a deletion is running"));
    bucket.delete(Set.of(copy.id()), NONE);
    assertThat(store.keys("")).isEmpty();
  }

  @Test
  void aCopyThatStoodStillWhileItsChunksWereFreedDoesNotSucceed() throws StorageFailure {
    write(0);
    var monday = snapshot("monday");
    for (var moment : List.of("did put chunks/", "put copies/")) {
      store.once(
          moment,
          _ -> {
            store.advance(BucketLock.STALE_AFTER);
            assertThat(bucket.delete(Set.of(), NONE).chunks()).isPositive();
          });
      assertThatThrownBy(() -> upload(monday)).hasMessageContaining("lost its lock in s3://memory");
    }
    assertComesBack(monday, upload(monday).copy());
  }

  @Test
  void aLockThatIsRenewedWhileItIsRemovedHolds() throws StorageFailure {
    try (var lock = bucket.lock(BucketLock.Kind.COPY)) {
      store.advance(BucketLock.STALE_AFTER);
      store.once("delete locks/copy", _ -> lock.keep());
      assertThatThrownBy(() -> bucket.delete(Set.of(), NONE)).isInstanceOf(Busy.class);
    }
  }

  @Test
  void aHostileManifestIsNoCopyAndKeepsChunksFromBeingFreed() throws StorageFailure {
    write(0);
    var copy = upload(snapshot("monday")).copy();
    var json = Json.writeString(copy.manifest());
    for (var hostile :
        List.of(
            "[".repeat(1000),
            json + " ".repeat(Manifest.MAX_BYTES),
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
  void aHostileIndexWritesNothing() throws StorageFailure {
    write(0, SLOT);
    var manifest = upload(snapshot("monday")).copy().manifest();
    var good = bucket.chunks(manifest).getFirst();
    var there = system("there");
    for (var second :
        List.of(
            good,
            new Chunk(-1, 1, good.sum()),
            new Chunk(Long.MAX_VALUE, 1, good.sum()),
            new Chunk(GIB / SLOT, 1, good.sum()),
            new Chunk(1, 0, good.sum()),
            new Chunk(1, 3, good.sum()))) {
      var index = ChunkIndex.encode(List.of(good, second));
      bucket.putChunk(Sha256.hex(index), index);
      var copy = bucket.putManifest(JsonRecordMapper.with(manifest, "index", Sha256.hex(index)));
      assertThatThrownBy(() -> download(copy, there))
          .as("%s", second)
          .hasMessageContaining("is not a valid index");
    }
    assertThat(there.contents().volumes()).isEmpty();
    assertThat(ChunkIndex.decode(ChunkIndex.encode(List.of(new Chunk(0, 2, good.sum()))), BLOCK))
        .isEmpty();
  }

  /// Calls fail before and after their effect, also those that would release a lock.
  @SeededTest(seeds = 2, nightly = 50)
  void everyListedCopyIsWholeWhateverFails(Random random) throws StorageFailure {
    for (int day = 0; day < 6; day++) {
      write(random.nextInt(4) * SLOT + random.nextInt(64) * BLOCK);
      var snapshot = snapshot("day" + day);
      var copies = bucket.contents().copies();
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
        store.advance(BucketLock.STALE_AFTER);
      }
      store.always(_ -> {});
      for (var copy : bucket.contents().copies()) {
        bucket.verify(copy, NONE);
      }
    }
    upload(snapshot("last"));
    for (var copy : bucket.contents().copies()) {
      assertComesBack(here.contents().volume(copy.manifest().snapshotUuid()).orElseThrow(), copy);
    }
  }

  private static void cut(String call) throws Unreachable {
    throw new Unreachable("the line is cut at " + call);
  }

  private MemorySystem system(String name) {
    return new MemorySystem(name, store)
        .group("vg", 100 * GIB)
        .thinPool("vg", "thin", 50 * GIB, GIB);
  }

  private void write(long... offsets) {
    for (long offset : offsets) {
      here.overwrite(home, new Extent(offset, BLOCK));
    }
  }

  private Volume snapshot(String name) throws StorageFailure {
    store.advance(Duration.ofMinutes(1));
    APPLIER.apply(here, new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>()));
    return here.contents().volume("vg/" + name).orElseThrow();
  }

  private SnapshotUpload.Uploaded upload(Volume snapshot) throws StorageFailure {
    return new SnapshotUpload(here, here.contents(), snapshot, bucket).copy(snapshot.name(), NONE);
  }

  private SnapshotDownload downloadOf(StoredCopy copy, MemorySystem to) {
    return new SnapshotDownload(
        bucket, copy, to, to.contents(), to.contents().pool("thin").orElseThrow());
  }

  private Copied download(StoredCopy copy, MemorySystem to) throws StorageFailure {
    return downloadOf(copy, to).copy("back", APPLIER, NONE);
  }

  private String chunkKey(StoredCopy copy, int number) throws StorageFailure {
    return "chunks/" + bucket.chunks(copy.manifest()).get(number).sum();
  }

  /// The comparison distinguishes a hole from a block of zeroes.
  private void assertComesBack(Volume snapshot, StoredCopy copy) throws StorageFailure {
    var there = system("there");
    assertThat(here.holdsSame(snapshot.uuid(), there, download(copy, there).volume())).isTrue();
  }
}
