package io.lumeo.cluster.backup;

import io.lumeo.common.ProgressMonitor;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/// Stores cluster backups by name: a metadata archive as one file, a data backup as a directory.
/// Backups are published atomically and durably. Not thread-safe.
sealed interface ClusterBackupStore extends Closeable permits LocalBackupStore, S3BackupStore {
  /// The files of a data backup, by relative path.
  interface BackupContents {
    /// Fails with a `NoSuchFileException` if there is none.
    InputStream open(String file) throws IOException;

    long sizeBytes(String file) throws IOException;

    /// Whether a read of the file will either return data with this SHA-256 or fail.
    boolean matchesChecksum(String file, String sha256) throws IOException;
  }

  /// Writes a file.
  interface ContentWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  /// A data backup that is being written. Closing discards it unless it was published.
  interface PendingBackup extends Closeable {
    /// Adds a file; nothing if `writer` throws.
    void write(String file, ContentWriter writer) throws IOException;

    /// Reuses a file of an earlier backup without copying it; returns false if that is impossible.
    boolean link(String backup, String file) throws IOException;

    void publish(String name) throws IOException;
  }

  /// Returns the path or URL of the store.
  String location();

  /// Returns the path or URL of a backup.
  String locationOf(String name);

  /// Lists the names of all entries that may be backups of this kind.
  List<String> names(ClusterBackupKind kind) throws IOException;

  void putArchive(String name, byte[] content) throws IOException;

  byte[] readArchive(String name) throws IOException;

  BackupContents contents(String name) throws IOException;

  PendingBackup begin(ProgressMonitor progress) throws IOException;

  void delete(ClusterBackupKind kind, List<String> names, ProgressMonitor progress)
      throws IOException;
}
