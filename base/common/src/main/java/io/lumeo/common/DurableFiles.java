package io.lumeo.common;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;

/// File operations whose result survives a power failure once they have returned.
public final class DurableFiles {
  private DurableFiles() {}

  /// Creates or overwrites a file, never a link. To replace one atomically, write another and
  /// [#rename] it.
  ///
  /// @throws IOException if the file is a symbolic link or cannot be written or synced
  public static void write(Path file, byte[] content) throws IOException {
    try (var channel = FileChannel.open(file, CREATE, TRUNCATE_EXISTING, WRITE, NOFOLLOW_LINKS)) {
      for (var rest = ByteBuffer.wrap(content); rest.hasRemaining(); ) {
        channel.write(rest);
      }
      channel.force(true);
    }
  }

  /// Renames a file atomically, replacing `to`.
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    syncParentDirectory(to);
    if (!Objects.equals(from.getParent(), to.getParent())) {
      syncParentDirectory(from);
    }
  }

  /// Syncs the directory of a file. Without this, a power failure may undo the file's creation or
  /// rename.
  public static void syncParentDirectory(Path file) throws IOException {
    sync(file.toAbsolutePath().resolveSibling(""));
  }

  /// Syncs a file or a directory.
  public static void sync(Path path) throws IOException {
    try (var channel = FileChannel.open(path, READ)) {
      channel.force(true);
    }
  }

  /// Deletes a directory and its content, if it exists. Links are not followed.
  public static void deleteRecursively(Path directory) throws IOException {
    if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
      try (var files = Files.walk(directory)) {
        for (var file : files.toList().reversed()) {
          Files.delete(file);
        }
      }
    }
  }
}
