package io.lumeo.service.backup;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.BackupVersion;
import io.lumeo.copies.backup.ClusterBackupPath;
import io.lumeo.copies.restic.ResticSnapshot;
import java.time.Instant;
import java.util.Optional;

/// A backup of a cluster's metadata or data.
///
/// @param name selects it as `REPOSITORY/NAME`
/// @param writer the ID of the installation that wrote it
public record ClusterBackupView(
    String id, String name, String host, Instant takenAt, String writer) {
  /// Empty if the snapshot is not a cluster backup.
  static Optional<ClusterBackupView> of(ResticSnapshot snapshot) {
    return snapshot
        .tag(ClusterBackupPath.TAG)
        .map(name ->
            new ClusterBackupView(
                snapshot.id().toString(),
                HumanFormat.sanitize(name),
                HumanFormat.sanitize(snapshot.host()),
                snapshot.time(),
                BackupVersion.of(snapshot).writer()));
  }
}
