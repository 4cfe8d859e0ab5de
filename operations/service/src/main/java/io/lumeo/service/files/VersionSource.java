package io.lumeo.service.files;

import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.service.backup.BackupImageReader;
import io.lumeo.service.backup.SnapshotImageReader;

/// A snapshot, copy or backup to search.
sealed interface VersionSource {
  FileHistory.VersionPlace place();

  /// The UUID of the original snapshot. Sources with the same one have the same content.
  String content();

  /// A snapshot or a copy.
  record Snapshot(FileHistory.VersionPlace place, String content, SnapshotImageReader reader)
      implements VersionSource {}

  /// A backup.
  record Backup(FileHistory.VersionPlace place, VolumeBackup backup, BackupImageReader reader)
      implements VersionSource {
    @Override
    public String content() {
      return backup.snapshotUuid();
    }
  }
}
