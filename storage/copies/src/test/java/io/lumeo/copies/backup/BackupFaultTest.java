package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.KIB;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static io.lumeo.copies.backup.BackupFixture.QUIET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.copies.objects.InMemoryObjectStore;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ResticSnapshot;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests backups against crashes, damage and concurrent processes.
class BackupFaultTest {
  @TempDir Path cache;
  private BackupFixture it;
  private Volume monday;
  private Volume tuesday;

  private interface Operation {
    void run() throws StorageException;
  }

  /// Monday is backed up, and Tuesday shares one of its slots.
  @BeforeEach
  void create() throws StorageException {
    it = new BackupFixture(3 * MIB);
    it.store.cacheIn(cache);
    for (long at = 0; at < 3 * MIB; at += 512 * KIB) {
      it.write(at, 512 * KIB);
    }
    monday = it.snapshot("monday");
    it.backUp(monday);
    it.write(512 * KIB, 2560 * KIB);
    tuesday = it.snapshot("tuesday");
  }

  @Test
  @Slow
  void aBackupResumesAfterACrashAtEveryRequestWithoutSendingDataTwice() throws Exception {
    var start = it.store.copy();
    it.backUp(tuesday);
    int packs = it.store.keys("data/").size();

    crashEverywhere(
        start,
        () -> it.backUp(tuesday),
        () -> {
          it.assertRestores(monday);
          it.backUp(tuesday);
          it.assertRestores(tuesday);
          assertThat(it.store.keys("data/")).hasSize(packs);
          assertThat(it.store.keys("snapshots/")).hasSize(2);
          assertThat(it.verify().damage()).isEmpty();
        });
  }

  @Test
  @Slow
  void aPruneCanCrashAtEveryRequest() throws Exception {
    it.backUp(tuesday);
    it.forget("home@monday");

    crashEverywhere(
        it.store.copy(),
        it::prune,
        () -> {
          assertThat(it.verify().damage()).isEmpty();
          it.assertRestores(tuesday);
          it.prune();
          it.assertRestores(tuesday);
          assertThat(RepositoryPruner.preview(it.repository, QUIET).deletedPacks()).isZero();
          assertThat(it.store.keys("index/")).hasSize(1);
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "truncated", "altered"})
  @Slow
  void everyDamagedObjectIsReportedWithExactlyTheBackupsThatItAffects(String damage)
      throws Exception {
    var ids =
        Map.of(
            BackupListing.read(it.repository).find("home@monday").id(),
            monday,
            it.backUp(tuesday).backup().id(),
            tuesday);
    var start = it.store.copy();
    for (var object : start.keys("data/")) {
      it.use(start);
      damage(object, damage);

      var report = it.verify();

      assertThat(report.damage())
          .extracting(VerificationReport.DamagedObject::object)
          .containsExactly(object);
      for (var backup : ids.entrySet()) {
        if (report.affectedIds().contains(backup.getKey())) {
          assertThatThrownBy(() -> it.assertRestores(backup.getValue()))
              .isInstanceOf(Damaged.class)
              .hasMessageContaining(object);
        } else {
          it.assertRestores(backup.getValue());
        }
      }
      it.backUp(monday);
      it.backUp(tuesday);
      assertThat(it.verify().affectedIds()).isEmpty();
      it.prune();
      assertThat(it.verify().damage()).isEmpty();
      assertThat(it.store.keys("damaged/")).isEmpty();
      it.assertRestores(monday);
      it.assertRestores(tuesday);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "truncated", "altered"})
  void aDamagedIndexIsReportedAndRebuiltFromThePacks(String damage) throws Exception {
    damage(it.store.keys("index/").getFirst(), damage);

    assertThat(it.verify().affectedIds()).hasSize(1);
    it.assertRestores(monday);
    it.prune();
    assertThat(it.verify().damage()).isEmpty();
  }

  @Test
  void aBackupDoesNotReuseABlobThatItFoundDamaged() throws Exception {
    var start = it.store.copy();
    for (var object : start.keys("data/")) {
      it.use(start);
      it.store.put(object, new byte[it.store.get(object, Integer.MAX_VALUE).orElseThrow().length]);

      it.backUp(tuesday);

      it.assertRestores(tuesday);
    }
  }

  @Test
  void nothingIsPrunedWhileABackupIsUnreadable() throws Exception {
    var snapshot = it.store.keys("snapshots/").getFirst();
    damage(snapshot, "altered");
    var packs = it.store.keys("data/");

    assertThat(it.verify().damage())
        .singleElement()
        .satisfies(found -> assertThat(found.describe()).contains(snapshot, "affected"));
    assertThatThrownBy(it::prune).isInstanceOf(Damaged.class);
    assertThatThrownBy(() -> it.image("home@latest")).isInstanceOf(Damaged.class);
    assertThat(it.store.keys("data/")).isEqualTo(packs);
  }

  @Test
  void theSamplesTogetherReadEveryPackOnce() throws Exception {
    it.backUp(tuesday);
    long total = 0;
    for (int part = 1; part <= 3; part++) {
      total +=
          VerificationReport.run(it.repository, _ -> true, new DataSample(part, 3), QUIET)
              .readBytes();
    }
    assertThat(total)
        .isEqualTo(it.store.list("data/").stream().mapToLong(ObjectSummary::sizeBytes).sum());
  }

  @Test
  void aPruneAndABackupExcludeEachOther() throws Exception {
    it.store.once("put data/", _ -> assertThatThrownBy(it::prune).isInstanceOf(Busy.class));
    it.backUp(tuesday);
    it.forget("home@monday");
    it.store.once(
        "delete index/", _ -> assertThatThrownBy(() -> it.backUp(monday)).isInstanceOf(Busy.class));
    it.prune();

    assertThat(it.store.keys("locks/")).isEmpty();
    it.assertRestores(tuesday);
  }

  @Test
  void aBackupThatHasLostItsLockWritesNoSnapshot() throws Exception {
    it.store.once(
        "put index/",
        _ -> {
          it.store.advance(Duration.ofMinutes(31));
          it.prune();
        });

    assertThatThrownBy(() -> it.backUp(tuesday)).isInstanceOf(Busy.class);

    assertThat(it.store.keys("snapshots/")).hasSize(1);
    it.backUp(tuesday);
    it.assertRestores(tuesday);
  }

  @Test
  void readOnlyCredentialsCanVerifyAndRestore() throws Exception {
    it.store.always(call -> {
      if (call.startsWith("put") || call.startsWith("delete")) {
        throw new Denied("read-only");
      }
    });

    assertThat(it.verify().damage()).isEmpty();
    it.assertRestores(monday);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"missing", "truncated", "altered", "bad sector", "denied", "server error"})
  @Slow
  void afterDamageToAnyFileVerifyNamesWhatRestoreRefusesAndTheNextBackupIsComplete(String damage)
      throws Exception {
    var ids =
        Map.of(monday, it.backUp(monday).backup().id(), tuesday, it.backUp(tuesday).backup().id());
    var wednesday = it.snapshot("wednesday");
    var content = it.content(wednesday);
    var start = it.store.copy();
    for (var object : start.keys("")) {
      it.use(start);
      damage(object, damage);
      if (object.equals("config") || object.startsWith("keys/")) {
        assertThatThrownBy(() -> ResticRepository.open(it.store, BackupFixture.PASSWORD, it.store))
            .isInstanceOf(StorageException.class);
        continue;
      }
      var affected = it.verify().affectedIds();
      for (var backup : ids.entrySet()) {
        boolean isForgotten = damage.equals("missing") && object.endsWith(backup.getValue());
        if (!isForgotten && !affected.contains(backup.getValue())) {
          assertThat(it.read(backup.getValue())).hasSize(3 << 20);
        }
      }

      var next = it.backUp(wednesday).backup().id();
      assertThat(it.verify().affectedIds()).as(object).doesNotContain(next);
      assertThat(it.read(next)).isEqualTo(content);
    }
  }

  @Test
  void anOutageIsNotDamage() throws Exception {
    it.store.once("get data/", _ -> failReads("", new Unavailable("the network is down")));

    assertThatThrownBy(it::verify).isInstanceOf(Unavailable.class);
    assertThat(it.store.keys("damaged/")).isEmpty();
  }

  @Test
  void verifyReportsABackupWhoseBlobsAreIntactButThatRestoreRefuses() throws Exception {
    ResticSnapshot rewritten;
    try (var writer = SnapshotWriter.open(it.repository, QUIET)) {
      var original = writer.snapshots().getFirst();
      var files =
          writer.reader().readTree(original.tree()).stream()
              .filter(file -> !file.name().equals(ImageMetadata.FILE))
              .toList();
      rewritten =
          writer.commit(
              writer.saveTree(files, original.time()),
              original.time(),
              "here",
              "/",
              original.tags());
    }

    assertThat(it.verify().affectedIds()).containsExactly(rewritten.id().toString());
  }

  @Test
  void aBackupFailsIfDataThatItReusesIsFoundDamagedMeanwhile() throws Exception {
    var pack = largestPack();
    it.store.once(
        "put index/",
        _ -> {
          damage(pack, "altered");
          it.verify();
        });

    assertThatThrownBy(() -> it.backUp(tuesday)).isInstanceOf(Damaged.class);
    it.backUp(tuesday);
    it.assertRestores(tuesday);
  }

  @Test
  void aSalvageRestoresEverythingButTheRangesThatItLists() throws Exception {
    damage(largestPack(), "altered");
    var target = it.newHost("there");
    assertThatThrownBy(() -> it.restore("home@monday", target)).hasMessageContaining("--salvage");
    assertThat(target.contents().volumes()).as("a failed restore leaves nothing").isEmpty();

    var result = it.downloader("home@monday", target).salvage("rest", BackupFixture.APPLIER);

    assertThat(VolumeRange.totalBytes(result.lost())).isEqualTo(512 * KIB);
    var expected = it.content(monday);
    result
        .lost()
        .forEach(range -> Arrays.fill(expected, (int) range.offset(), (int) range.end(), (byte) 0));
    var salvaged = target.contents().volume(result.snapshot().volume()).orElseThrow();
    assertThat(BackupFixture.content(target, salvaged)).isEqualTo(expected);
    assertThat(VolumeTags.copySourceIn(salvaged.tags())).isNotEqualTo(Optional.of(monday.uuid()));

    it.backUp(monday);
    assertThat(it.restore("home@monday", target).transferredBytes()).isEqualTo(512 * KIB);
  }

  @Test
  void aSalvageDoesWithoutTheMetadataFile() throws Exception {
    var pack = largestPack();
    var backup = it.backUp(tuesday).backup();
    damage(pack, "bad sector");
    assertThatThrownBy(() -> it.image("home@tuesday")).isInstanceOf(Damaged.class);
    var target = it.newHost("there");

    var result =
        new SnapshotDownloader(
                BackupImage.openForSalvage(it.repository, backup, QUIET),
                target,
                target.contents(),
                target.contents().pool("thin").orElseThrow(),
                QUIET)
            .salvage("rest", BackupFixture.APPLIER);

    assertThat(result.lost()).containsExactly(new VolumeRange(0, 512 * KIB));
  }

  private String largestPack() throws StorageException {
    return Collections.max(
            it.store.list("data/"), Comparator.comparingLong(ObjectSummary::sizeBytes))
        .key();
  }

  private void failReads(String prefix, StorageException error) {
    it.store.always(call -> {
      if (call.startsWith("get " + prefix)) {
        throw error;
      }
    });
  }

  private void damage(String object, String kind) throws StorageException {
    var content = it.store.get(object, Integer.MAX_VALUE).orElseThrow();
    switch (kind) {
      case "missing" -> it.store.delete(object);
      case "truncated" -> it.store.put(object, Arrays.copyOf(content, content.length / 2));
      case "bad sector" -> failReads(object, new CommandFailed("Input/output error"));
      case "denied" -> failReads(object, new Denied("permission denied"));
      case "server error" -> failReads(object, new Unavailable("500 InternalError"));
      default -> {
        content[content.length / 3] ^= 1;
        it.store.put(object, content);
      }
    }
  }

  /// Fails all requests from the first write on, then from the second, and so on.
  private void crashEverywhere(InMemoryObjectStore start, Operation operation, Operation afterwards)
      throws StorageException {
    for (int survived = 0; ; survived++) {
      it.use(start);
      var left = new AtomicInteger(survived);
      it.store.always(call -> {
        if (((call.startsWith("put") || call.startsWith("delete"))
                ? left.decrementAndGet()
                : left.get())
            < 0) {
          throw new StorageException.Unavailable("crashed");
        }
      });
      try {
        operation.run();
        assertThat(survived).isGreaterThan(5);
        return;
      } catch (StorageException.Unavailable _) {
        it.store.always(_ -> {});
        it.store.advance(Duration.ofMinutes(31));
        afterwards.run();
      }
    }
  }
}
