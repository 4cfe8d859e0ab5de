package io.lumeo.cluster.backup;

import io.lumeo.storage.naming.Timeline;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/// Reads cluster backups by name: a metadata archive is one file, and a data backup a directory.
/// Not thread-safe.
sealed interface ClusterBackupStore permits LocalBackupStore, RepositoryBackupStore {
  /// The files of a data backup, by relative path.
  interface BackupContents {
    /// Fails with a `NoSuchFileException` if there is none.
    InputStream open(String file) throws IOException;

    long sizeBytes(String file) throws IOException;

    /// Whether a read of the file will either return data with this SHA-256 or fail.
    boolean matchesChecksum(String file, String sha256) throws IOException;
  }

  /// Returns the path or URL of a backup.
  String locationOf(String name);

  /// Lists the names of all entries that may be backups of this kind.
  List<String> names(ClusterBackupKind kind) throws IOException;

  /// The names of the completed backups of a kind, in the order of their creation.
  default Timeline<String> timeline(ClusterBackupKind kind) throws IOException {
    return Timeline.of(
        names(kind).stream().filter(kind::isName).toList(), _ -> Optional.empty(), kind::timeOf);
  }

  InputStream openArchive(String name) throws IOException;

  BackupContents contents(String name) throws IOException;
}
