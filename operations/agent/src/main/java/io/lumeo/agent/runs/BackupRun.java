package io.lumeo.agent.runs;

import io.lumeo.agent.ManagedHost;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Creates and restores backups on behalf of an author, and records that in the audit log.
public record BackupRun(SnapshotCopyRun audit) {
  /// Backs up a snapshot.
  ///
  /// @param inventory the host's inventory, which contains the snapshot
  /// @throws StorageSystemException if the backup fails; the next attempt resumes it
  /// @throws IOException if the audit log cannot be written
  public SnapshotUploader.UploadResult create(
      ManagedHost host,
      Inventory inventory,
      Volume snapshot,
      ResticRepository repository,
      SnapshotUploader.UploadOptions options,
      ProgressMonitor progress)
      throws StorageSystemException, IOException {
    var name = inventory.distinctNameOf(snapshot);
    return audit.recorded(
        "backup.create",
        host,
        snapshot.uuid(),
        "%s to %s".formatted(name, repository.name()),
        () -> {
          SnapshotCopyRun.checkReadable(host);
          return new SnapshotUploader(host.system(), inventory, snapshot, repository)
              .upload(options, progress);
        },
        done -> "%s %s".formatted(name, summarize(repository, done)));
  }

  /// Describes a completed backup.
  public static String summarize(ResticRepository repository, SnapshotUploader.UploadResult done) {
    return "backed up to %s as %s (%s): %s read, %s sent%s"
        .formatted(
            repository.name(),
            done.backup().name(),
            done.backup().shortId(),
            HumanFormat.bytes(done.readBytes()),
            HumanFormat.bytes(done.sentBytes()),
            done.base() == null ? "" : ", incremental from " + done.base());
  }

  /// Records in a volume's tags the time of its last good backup.
  ///
  /// @param destination the ID of a policy's backups, or [VolumeTags#MANUAL_BACKUPS]
  /// @param takenAt the creation time of the snapshot that was backed up; null if there is no
  ///   backup
  /// @throws StorageSystemException if the tags cannot be changed
  public void recordLastBackup(
      ManagedHost host, Volume volume, String destination, @Nullable Instant takenAt)
      throws StorageSystemException {
    var present = new TreeSet<String>();
    VolumeTags.lastBackupIn(volume.tags(), destination)
        .ifPresent(time -> present.add(VolumeTags.lastBackup(destination, time)));
    var wanted =
        new TreeSet<>(
            takenAt == null
                ? List.<String>of()
                : List.of(VolumeTags.lastBackup(destination, takenAt)));
    if (!wanted.equals(present)) {
      audit
          .applier()
          .applyOrThrow(host.system(), new Change.SetTags(volume.uuid(), wanted, present));
    }
  }

  /// Like [#recordLastBackup] for a new backup, unless its volume is gone or has a later one.
  ///
  /// @throws StorageSystemException if the tags cannot be changed
  public void recordNewBackup(ManagedHost host, VolumeBackup backup) throws StorageSystemException {
    var destination = Objects.requireNonNullElse(backup.policy(), VolumeTags.MANUAL_BACKUPS);
    var volume =
        host.system()
            .basicInventory()
            .volume(backup.volumeUuid())
            .filter(found -> !found.isSnapshot() && !VolumeTags.isInTrash(found.tags()))
            .filter(found ->
                VolumeTags.lastBackupIn(found.tags(), destination)
                    .filter(backup.takenAt()::isBefore)
                    .isEmpty());
    if (volume.isPresent()) {
      recordLastBackup(host, volume.get(), destination, backup.takenAt());
    }
  }
}
