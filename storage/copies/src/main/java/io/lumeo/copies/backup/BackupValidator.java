package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.RepositoryChecker;
import io.lumeo.copies.restic.ResticSnapshot;
import org.jspecify.annotations.Nullable;

/// Opens backups as a restore does, and checks the lengths of their blobs. Not thread-safe.
final class BackupValidator implements RepositoryChecker.SnapshotValidator {
  /// The last valid table, whose slots need no second check.
  private @Nullable SlotTable previous;

  @Override
  public void validate(ResticSnapshot snapshot, BlobReader blobs) throws StorageException {
    var backup = VolumeBackup.of(snapshot);
    if (backup.isEmpty()) {
      if (snapshot
          .tag(VolumeBackup.SNAPSHOT_UUID)
          .or(() -> snapshot.tag(VolumeBackup.SNAPSHOT))
          .isPresent()) {
        throw new Damaged(
            "backup %s has lost some of its lumeo.* tags; restore it with restic"
                .formatted(snapshot.id()));
      }
      return;
    }
    var table = BackupImage.open(blobs, backup.get()).table();
    var layout = table.layout();
    var valid = previous != null && previous.layout().equals(layout) ? previous : null;
    for (int slot = 0; slot < layout.slots(); slot++) {
      int expected = layout.lengthBytes(slot);
      boolean isKnown =
          table.isHole(slot) || (valid != null && valid.get(slot).equals(table.get(slot)));
      if (!isKnown && blobs.lengthBytes(table.get(slot)).orElse(expected) != expected) {
        throw new Damaged(
            "backup %s is not valid (the blob at byte %d has the wrong length); restore it with restic"
                .formatted(backup.get().name(), layout.offset(slot)));
      }
    }
    previous = table;
  }
}
