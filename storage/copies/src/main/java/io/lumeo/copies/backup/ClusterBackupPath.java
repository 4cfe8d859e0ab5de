package io.lumeo.copies.backup;

import io.lumeo.copies.restic.ResticSnapshot;
import java.util.Optional;
import java.util.regex.Pattern;

/// The path of one cluster backup, `REPOSITORY/NAME`. It names a snapshot in the repository, and
/// does not exist as a file.
///
/// @param repository a name, a directory or a URL
public record ClusterBackupPath(String repository, String name) {
  /// The tag of a snapshot that is a cluster backup. Its value is the name.
  public static final String TAG = "lumeo.cluster-backup";

  private static final Pattern PATH =
      Pattern.compile(
          "(.*)/(metadata_backup_\\d{8}_\\d{6}\\.tar\\.gz|data_backup_\\d{8}_\\d{6})/*");

  /// Splits a path; empty if it does not end with the name of a backup.
  public static Optional<ClusterBackupPath> parse(String text) {
    var path = PATH.matcher(text);
    return path.matches()
        ? Optional.of(new ClusterBackupPath(path.group(1), path.group(2)))
        : Optional.empty();
  }

  /// Whether a snapshot of the repository is this backup.
  public boolean matches(ResticSnapshot snapshot) {
    return snapshot.tag(TAG).filter(name::equals).isPresent();
  }
}
