package io.lumeo.cluster.backup;

import io.lumeo.common.Progress;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/// Keeps backups by name: an archive is one file, a backup of the data a directory. Each appears
/// whole and durable, or not at all. For one thread.
sealed interface BackupStore extends Closeable permits DirectoryStore, BucketStore {
  /// The files of a backup of the data, by their paths in it.
  interface Contents {
    /// Fails with a `NoSuchFileException` if there is none.
    InputStream open(String file) throws IOException;

    long sizeBytes(String file) throws IOException;

    /// Whether reading a file will give the bytes that have this SHA-256, or else fail.
    boolean holds(String file, String sha256) throws IOException;
  }

  /// Writes a file.
  interface Writer {
    void into(OutputStream out) throws IOException;
  }

  /// A backup of the data that is being written. Closing drops it, unless it is published.
  interface Draft extends Closeable {
    /// Adds a file; nothing if `writer` throws.
    void write(String file, Writer writer) throws IOException;

    /// Adds a file of an earlier backup without copying it, and tells whether it could.
    boolean share(String backup, String file) throws IOException;

    void publish(String name) throws IOException;
  }

  /// What people call the store, and the commands take.
  String place();

  /// The same of a backup.
  String placeOf(String name);

  /// Of all that may be a backup of this kind.
  List<String> names(BackupKind kind) throws IOException;

  void putArchive(String name, byte[] content) throws IOException;

  byte[] archive(String name) throws IOException;

  Contents contents(String name) throws IOException;

  Draft begin(Progress progress) throws IOException;

  void delete(BackupKind kind, List<String> names, Progress progress) throws IOException;
}
