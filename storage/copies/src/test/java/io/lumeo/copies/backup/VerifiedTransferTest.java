package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.APPLIER;
import static io.lumeo.copies.backup.BackupFixture.CHEAP;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static io.lumeo.copies.backup.BackupFixture.PASSWORD;
import static io.lumeo.copies.backup.BackupFixture.QUIET;
import static io.lumeo.storage.content.MappedRange.UNIT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.copies.BlockChecksums;
import io.lumeo.copies.CopyChecksumVerifier;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyComparer;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.SnapshotDamage;
import io.lumeo.copies.VerifiedSnapshotView;
import io.lumeo.copies.objects.InMemoryObjectStore;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Backups and copies from a pool that has no checksums of its own.
class VerifiedTransferTest {
  private static final int UNITS = 96;
  private static final VolumeRange ROTTEN = new VolumeRange(5L * UNIT_BYTES, UNIT_BYTES);

  @TempDir Path state;
  private final BackupFixture it = new BackupFixture((long) UNITS * UNIT_BYTES);

  private VerifiedSnapshotView.EarlierBackups earlier = _ -> {};
  private int repositoryOpens;

  VerifiedTransferTest() throws StorageException {
    it.host.without(StorageCapability.REPAIR_DATA);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void blockThatAnyTransferHasReadIsNeverPassedOnAfterItRots(long seed) throws StorageException {
    var random = new Random(seed);
    long offset = 0;
    for (int round = 0; round < 4; round++) {
      for (int write = 0; write < 20; write++) {
        offset = (long) random.nextInt(UNITS) * UNIT_BYTES;
        it.write(offset, UNIT_BYTES);
      }
      sendToNewDestination(it.snapshot("round" + round), random.nextBoolean());
    }
    it.host.corruptShared(it.home, offset);
    var snapshot = it.snapshot("rotten");

    assertThatThrownBy(() -> sendToNewDestination(snapshot, random.nextBoolean()))
        .isInstanceOf(Damaged.class);
    assertThat(VolumeDamage.rangesOf(it.host.contents().volume(snapshot.uuid()).orElseThrow()))
        .containsExactly(new VolumeRange(offset, UNIT_BYTES));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void blockThatOnlyAnOlderReleaseHasBackedUpIsNeverPassedOnAfterItRots(long seed)
      throws StorageException {
    var random = new Random(seed);
    it.write(0, 4 * MIB);
    var old = it.snapshot("old");
    var backup = it.backUp(old).backup();

    it.write(5 * MIB, UNIT_BYTES);
    var snapshot = seed % 2 == 0 ? old : it.snapshot("new");
    long offset = (long) random.nextInt(64) * UNIT_BYTES;
    it.host.corruptShared(it.home, offset);

    compareWith(backup, snapshot);

    assertThatThrownBy(() -> sendToNewDestination(snapshot, seed % 3 == 0))
        .isInstanceOf(Damaged.class)
        .hasMessageContaining("at bytes " + offset);
  }

  @Test
  void earlierBackupIsNotOpenedForBlocksThatAreRecordedOrNew() throws StorageException {
    it.write(0, 4 * MIB);
    var old = it.snapshot("old");
    var backup = it.backUp(old).backup();
    compareWith(backup, old);
    sendToNewDestination(old, false);

    it.write(MIB, UNIT_BYTES);
    var snapshot = it.snapshot("new");

    compareWith(backup, snapshot);
    sendToNewDestination(snapshot, true);

    assertThat(repositoryOpens).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void copyIsComparedWithRecordedChecksumsOrTheBackupOfItsSource(boolean hasBackup)
      throws StorageException {
    it.write(0, MIB);
    var snapshot = it.snapshot("good");
    var target = it.newHost("there").without(StorageCapability.REPAIR_DATA);
    var uuid = copy(snapshot, target);
    var copy = target.contents().volume(uuid).orElseThrow();
    var verifier =
        new CopyChecksumVerifier(target, target.contents(), state.resolve("there"), APPLIER, QUIET);
    if (hasBackup) {
      var backup = it.backUp(snapshot).backup();
      var last =
          new BackupCatalog.LastBackup(
              "host", it.home, "old", "/old", "id", backup.id(), backup.takenAt());
      earlier = new BackupCrossCheck(target, copy, last, () -> it.repository, APPLIER);
    } else {
      assertThat(verifier.sweep(List.of(copy), _ -> true)).isEmpty();
    }

    target.corruptShared(uuid, ROTTEN.offset());

    assertThatThrownBy(() -> verifier.verify(copy, earlier))
        .isInstanceOf(Damaged.class)
        .hasMessageContaining("at bytes " + ROTTEN.offset());
    assertThat(VolumeDamage.isDamaged(target.contents().volume(uuid).orElseThrow())).isTrue();
  }

  private void compareWith(VolumeBackup backup, Volume snapshot) {
    var last =
        new BackupCatalog.LastBackup(
            "host", it.home, "old", "/old", "id", backup.id(), backup.takenAt());
    earlier =
        new BackupCrossCheck(
            it.host,
            snapshot,
            last,
            () -> {
              repositoryOpens++;
              return it.repository;
            },
            APPLIER);
  }

  @Test
  void salvageNamesEveryRottenBlock() throws IOException {
    it.write(0, MIB);
    var snapshot = it.snapshot("good");
    sendToNewDestination(snapshot, true);
    var rot = List.of(new VolumeRange(UNIT_BYTES, UNIT_BYTES), ROTTEN);
    for (var range : rot) {
      it.host.corruptShared(it.home, range.offset());
    }
    var found = new ArrayList<VolumeRange>();

    var bytes =
        VerifiedSnapshotView.salvage(
            it.host,
            it.host.contents(),
            snapshot,
            state,
            (source, wrong) -> {
              var all = List.of(new VolumeRange(0, MIB));
              try (var channel = source.data().open(snapshot.uuid(), all, false)) {
                var read = channel.read(0, (int) MIB);
                found.addAll(wrong.get());
                return read;
              }
            });

    assertThat(bytes.remaining()).isEqualTo(MIB);
    assertThat(found).isEqualTo(rot);
  }

  @Test
  void overwrittenOrAcceptedBlockIsTransferredAgain() throws IOException {
    it.write(0, MIB);
    sendToNewDestination(it.snapshot("good"), true);
    it.host.corruptShared(it.home, 0);
    it.host.corruptShared(it.home, ROTTEN.offset());

    it.write(0, UNIT_BYTES);
    var snapshot = it.snapshot("accepted");
    BlockChecksums.forget(state, it.host, snapshot, List.of(ROTTEN));

    var target = it.newHost("there");
    assertThat(it.host.hasSameContent(snapshot.uuid(), target, copy(snapshot, target))).isTrue();
  }

  @Test
  void damagedOrUnwritableChecksumsRefuseNoGoodData() throws IOException {
    it.write(0, MIB);
    var snapshot = it.snapshot("good");
    sendToNewDestination(snapshot, false);
    try (var files = Files.list(state.resolve("block-checksums"))) {
      var file = files.findAny().orElseThrow();
      var bytes = Files.readAllBytes(file);
      for (int at = 0; at < bytes.length; at += 9) {
        bytes[at] ^= 4;
      }
      Files.write(file, bytes);
      sendToNewDestination(snapshot, false);
      state = file;
    }

    var target = it.newHost("there");
    assertThat(it.host.hasSameContent(snapshot.uuid(), target, copy(snapshot, target))).isTrue();
  }

  @Test
  void markedCopyStaysMarkedAlthoughItEqualsItsSource() throws StorageException {
    it.write(0, MIB);
    var target = it.newHost("there");
    var bad = copy(it.snapshot("bad"), target);
    copy(it.snapshot("shares"), target);
    it.write(ROTTEN.offset(), UNIT_BYTES);
    copy(it.snapshot("overwritten"), target);

    SnapshotDamage.mark(
        target, target.contents().volume(bad).orElseThrow(), List.of(ROTTEN), APPLIER);

    assertThat(
            new SnapshotCopyComparer(it.host, target, APPLIER)
                .compare(it.home, poolOf(target), QUIET))
        .extracting(SnapshotCopyComparer.Result::equal)
        .containsExactly(false, false, true);
  }

  private void sendToNewDestination(Volume snapshot, boolean isBackup) throws StorageException {
    if (!isBackup) {
      copy(snapshot, it.newHost("there"));
      return;
    }
    var store = new InMemoryObjectStore();
    var repository = ResticRepository.create(store, PASSWORD, store, CHEAP);
    var options = new SnapshotUploader.UploadOptions(snapshot.name(), null, null);
    VerifiedSnapshotView.transfer(
        it.host,
        it.host.contents(),
        snapshot,
        state,
        earlier,
        APPLIER,
        source ->
            new SnapshotUploader(source, it.host.contents(), snapshot, repository)
                .upload(options, APPLIER, QUIET));
  }

  private String copy(Volume snapshot, InMemoryStorageSystem target) throws StorageException {
    var request =
        new SnapshotCopyRequest(
            snapshot.uuid(), poolOf(target), snapshot.name(), new TreeSet<>(), "copy");
    return VerifiedSnapshotView.transfer(
            it.host,
            it.host.contents(),
            snapshot,
            state,
            earlier,
            APPLIER,
            source -> new SnapshotCopier(source, target, APPLIER).copy(request, QUIET))
        .volume();
  }

  private static String poolOf(InMemoryStorageSystem system) {
    return system.contents().pool("thin").orElseThrow().uuid();
  }
}
