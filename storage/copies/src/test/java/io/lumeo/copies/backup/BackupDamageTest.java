package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.APPLIER;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static io.lumeo.copies.backup.BackupFixture.QUIET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.copies.restic.TreeMarks;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class BackupDamageTest {
  private static final List<VolumeRange> ROT = List.of(new VolumeRange(MIB + 4096, 4096));

  private final BackupFixture it = new BackupFixture(8 * MIB);

  BackupDamageTest() throws StorageException {
    it.write(0, 4 * MIB);
  }

  @Test
  void wrongDataMarksTheLaterBackupsThatShareIt() throws StorageException {
    it.backUp(it.snapshot("before"));
    var bad = it.backUp(it.snapshot("bad")).backup();
    it.write(3 * MIB, MIB);
    it.backUp(it.snapshot("shares"));
    it.write(MIB, MIB);
    it.backUp(it.snapshot("overwritten"));

    BackupDamage.markWrongData(it.repository, bad, ROT);

    assertThat(marked()).containsExactly("bad", "shares");
  }

  @Test
  void wrongDataStaysMarkedForEveryReaderUntilItIsForgotten() throws StorageException {
    var bad = it.backUp(it.snapshot("bad")).backup();
    BackupDamage.markWrongData(it.repository, bad, ROT);
    it.use(it.store);

    it.prune();
    assertThat(it.verify().affectedIds()).containsExactly(bad.id());
    assertThat(it.verify().damage().getFirst().describe()).contains("made from damaged data");
    assertThat(marked()).containsExactly("bad");

    it.forget("home@bad");
    assertThat(TreeMarks.count(it.store)).isZero();
  }

  @Test
  void wrongDataIsNeverReturnedButTheRestIs() throws StorageException {
    BackupDamage.markWrongData(it.repository, it.backUp(it.snapshot("bad")).backup(), ROT);
    var target = it.newHost("there");

    assertThatThrownBy(() -> it.restore("home@bad", target))
        .isInstanceOf(Damaged.class)
        .hasMessageContaining("made from damaged data at bytes 1052672-1056767");
    assertThatThrownBy(() -> it.image("home@bad").read(ROT.getFirst())).isInstanceOf(Damaged.class);
    assertThat(it.image("home@bad").read(new VolumeRange(0, 4096))).hasSize(4096);
    assertThat(it.downloader("home@bad", target).salvage("rest", APPLIER).lost())
        .containsExactly(new VolumeRange(MIB, MIB / 2));
  }

  @Test
  void backupWithWrongDataIsNoBaseAndIsNotUploadedAgain() throws StorageException {
    var snapshot = it.snapshot("bad");
    BackupDamage.markWrongData(it.repository, it.backUp(snapshot).backup(), ROT);

    assertThatThrownBy(() -> it.backUp(snapshot)).isInstanceOf(Damaged.class);
    assertThat(it.backUp(it.snapshot("next")).base()).isNull();
  }

  @Test
  void damagedMarkStillMarksItsBackup() throws StorageException {
    BackupDamage.markWrongData(it.repository, it.backUp(it.snapshot("bad")).backup(), ROT);

    it.store.put(it.store.list("damaged-backups/").getFirst().key(), new byte[40]);

    assertThat(marked()).containsExactly("bad");
    var bad = BackupListing.read(it.repository).backups().getLast();
    var range = ROT.getFirst();
    assertThatThrownBy(() -> BackupImage.open(it.repository, bad, QUIET).read(range))
        .isInstanceOf(StorageException.Damaged.class);
    assertThat(BackupImage.openForSalvage(it.repository, bad, QUIET).read(range))
        .hasSize((int) range.lengthBytes());
  }

  @Test
  void salvageOfBackupWithDamagedMarkIsNotExact() throws StorageException {
    BackupDamage.markWrongData(it.repository, it.backUp(it.snapshot("bad")).backup(), ROT);
    it.store.put(it.store.list("damaged-backups/").getFirst().key(), new byte[40]);
    var bad = BackupListing.read(it.repository).backups().getLast();
    var target = it.newHost("there");

    var restored =
        new SnapshotDownloader(
                BackupImage.openForSalvage(it.repository, bad, QUIET),
                target,
                target.contents(),
                target.contents().pool("thin").orElseThrow(),
                QUIET)
            .salvage("rest", APPLIER);

    assertThat(restored.isExact()).isFalse();
    assertThat(target.contents().volume(restored.snapshot().volume()).orElseThrow().tags())
        .contains(VolumeTags.SALVAGED);
  }

  @Test
  void missingObjectMarksABackupUntilItIsUploadedAgain() throws StorageException {
    var snapshot = it.snapshot("monday");
    it.backUp(snapshot);
    for (var pack : it.store.list("data/")) {
      it.store.delete(pack.key());
    }

    it.verify();
    assertThat(marked()).containsExactly("monday");

    it.backUp(snapshot);
    assertThat(marked()).isEmpty();
  }

  @Test
  void crashConsistencyReachesTheRestoredSnapshot() throws StorageException {
    var uuid = it.snapshot("monday").uuid();
    var tags = new TreeSet<>(Set.of(VolumeTags.CRASH_CONSISTENT));
    APPLIER.apply(it.host, new Change.SetTags(uuid, tags, new TreeSet<>()));
    var target = it.newHost("there");

    assertThat(it.backUp(it.host.contents().volume(uuid).orElseThrow()).backup().crashConsistent())
        .isTrue();
    var restored = it.restore("home@monday", target).volume();
    assertThat(target.contents().volume(restored).orElseThrow().tags()).containsAll(tags);
  }

  private List<String> marked() throws StorageException {
    return BackupListing.read(it.repository).backups().stream()
        .filter(backup -> backup.damage() != null)
        .map(VolumeBackup::snapshot)
        .toList();
  }
}
