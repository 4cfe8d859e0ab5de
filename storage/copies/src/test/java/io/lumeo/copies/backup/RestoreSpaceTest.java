package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.APPLIER;
import static io.lumeo.copies.backup.BackupFixture.GIB;
import static io.lumeo.copies.backup.BackupFixture.KIB;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.InMemoryStorageSystem;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/// Verifies that a restore is refused only if its data does not fit.
class RestoreSpaceTest {
  private final BackupFixture it = new BackupFixture(128 * MIB);

  RestoreSpaceTest() throws StorageException {}

  @Test
  void sparseVolumeNeedsOnlyItsBlocks() throws StorageException {
    writeOneBlockPerMebibyte();
    var snapshot = it.snapshot("sparse");
    it.backUp(snapshot);
    var target = poolOf(12 * MIB);

    it.downloader("home@sparse", target).rehearse("drill", "tag", APPLIER);
    var restored = it.restore("home@sparse", target);

    assertThat(it.host.hasSameContent(snapshot.uuid(), target, restored.volume())).isTrue();
  }

  @Test
  void restoreOntoEarlierSnapshotNeedsOnlyTheBlocksThatDiffer() throws StorageException {
    it.write(0, 128 * MIB);
    it.backUp(it.snapshot("first"));
    writeOneBlockPerMebibyte();
    var snapshot = it.snapshot("second");
    it.backUp(snapshot);
    var target = poolOf(128 * MIB);
    it.restore("home@first", target);
    long freeBytes = target.contents().pool("thin").orElseThrow().dataCapacity().freeBytes();
    target.write(target.thinVolume("thin", "neighbor", GIB), Math.max(0, freeBytes - 12 * MIB));

    var restored = it.restore("home@second", target);

    assertThat(it.host.hasSameContent(snapshot.uuid(), target, restored.volume())).isTrue();
  }

  @Test
  void restoreThatDoesNotFitIsRefusedBeforeItWrites() throws StorageException {
    writeOneBlockPerMebibyte();
    it.backUp(it.snapshot("sparse"));
    var target = poolOf(4 * MIB);

    assertThatThrownBy(() -> it.restore("home@sparse", target))
        .isInstanceOf(StorageException.OutOfSpace.class);
    assertThat(target.applied()).isEmpty();
  }

  private void writeOneBlockPerMebibyte() {
    for (long at = 0; at < 128 * MIB; at += MIB) {
      it.write(at, 64 * KIB);
    }
  }

  private static InMemoryStorageSystem poolOf(long sizeBytes) {
    return new InMemoryStorageSystem("there", () -> Instant.EPOCH)
        .group("vg", 100 * GIB)
        .thinPool("vg", "thin", sizeBytes, GIB);
  }
}
