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
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/// File operations whose result survives a power cut once they have returned.
public final class DurableFiles {
  private DurableFiles() {}

  /// Creates or overwrites a file, never a link. To replace one atomically, write another and
  /// [#rename] it.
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
    forceName(from);
  }

  /// Flushes the directory of a file. Without this, a file that was created or renamed may be gone
  /// or have its old name after a power cut.
  public static void forceName(Path file) throws IOException {
    try (var directory = FileChannel.open(file.toAbsolutePath().resolveSibling(""), READ)) {
      directory.force(true);
    }
  }
}
