package io.lumeo.common;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/// File operations whose result survives a power failure once they have returned.
public final class DurableFiles {
  /// Writes the content of a file.
  @FunctionalInterface
  public interface Content {
    /// Writes all of it, and may close the stream.
    void writeTo(OutputStream out) throws IOException;
  }

  private DurableFiles() {}

  /// Creates or overwrites a file, never a link. A crash can leave a part of it; see [#replace].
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

  /// Creates a file that appears only when it is complete.
  ///
  /// @param mode such as `rw-------`; the umask applies
  /// @throws FileAlreadyExistsException if the name is taken
  public static void create(Path file, String mode, Content content) throws IOException {
    publish(file, mode, content);
  }

  /// Creates or replaces a file atomically. After a failure, the old one is unchanged.
  ///
  /// @param mode such as `rw-------`; the umask applies
  public static void replace(Path file, String mode, Content content) throws IOException {
    publish(file, mode, content, StandardCopyOption.ATOMIC_MOVE);
  }

  /// Writes to a destination that a user has named. A device or pipe is written directly. A file is
  /// [replaced][#replace], and gets no more permissions than it had.
  public static void export(Path target, Content content) throws IOException {
    if (!Files.exists(target)) {
      replace(target, "rw-rw-rw-", content);
    } else if (Files.isRegularFile(target)) {
      replace(
          target, PosixFilePermissions.toString(Files.getPosixFilePermissions(target)), content);
    } else {
      try (var out = Files.newOutputStream(target, WRITE)) {
        content.writeTo(out);
      }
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

  private static void publish(Path file, String mode, Content content, CopyOption... options)
      throws IOException {
    var partial = file.resolveSibling(".lumeo-" + UUID.randomUUID() + ".part");
    var permissions = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode));
    try {
      try (var channel = FileChannel.open(partial, Set.of(CREATE_NEW, WRITE), permissions)) {
        content.writeTo(
            new FilterOutputStream(Channels.newOutputStream(channel)) {
              @Override
              public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
              }

              @Override
              public void close() {} // the channel must still be synced
            });
        channel.force(true);
      }
      Files.move(partial, file, options);
    } finally {
      Files.deleteIfExists(partial);
    }
    syncParentDirectory(file);
  }
}
