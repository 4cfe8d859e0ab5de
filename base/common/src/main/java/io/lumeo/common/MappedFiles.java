package io.lumeo.common;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Decides where a file may be written through a memory mapping, as SQLite does with the index of
/// its write-ahead log.
///
/// A mapped page has no way to return an error. If the file system has no space for it, the process
/// gets `SIGBUS` and dies, and with a server go its volumes.
public final class MappedFiles {
  private MappedFiles() {}

  /// Returns false if changing an existing page of `file` may need free space, as on Btrfs.
  public static boolean isSafeToWrite(Path file) {
    try {
      return !Files.getFileStore(file).type().equals("btrfs");
    } catch (IOException _) {
      return true; // the file is missing, or the mount table lacks it, as in a chroot
    }
  }
}
