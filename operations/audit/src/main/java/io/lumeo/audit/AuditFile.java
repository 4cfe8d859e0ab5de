package io.lumeo.audit;

import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.EnumSet;

/// The current audit log file; lines are appended durably or not at all.
///
/// Other processes may append to it or rotate it, so a writer first checks that it is
/// [unchanged][#isUnchanged].
final class AuditFile implements AutoCloseable {
  private final Path file;
  private FileChannel channel;
  private long sizeBytes;
  private Object identity;

  AuditFile(Path file) throws IOException {
    this.file = file;
    this.channel = openChannel(file);
    this.sizeBytes = channel.size();
    this.identity = identity(file);
  }

  /// The identity of the file that has this name now.
  private static Object identity(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  /// Returns whether no other process has appended or rotated.
  boolean isUnchanged() throws IOException {
    try {
      return identity.equals(identity(file)) && channel.size() == sizeBytes;
    } catch (NoSuchFileException e) {
      return false; // the file was removed; the next append creates a new one
    }
  }

  /// Reopens the file by name.
  void reopen() throws IOException {
    channel.close();
    channel = openChannel(file);
    sizeBytes = channel.size();
    identity = identity(file);
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /// Appends a line. On failure the partial write is truncated, so that the next line starts
  /// cleanly.
  void append(byte[] line) throws IOException {
    var bytes = ByteBuffer.allocate(line.length + 1).put(line).put((byte) '\n').flip();
    try {
      while (bytes.hasRemaining()) {
        channel.write(bytes, sizeBytes + bytes.position());
      }
      channel.force(true);
    } catch (IOException e) {
      try {
        channel.truncate(sizeBytes);
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
    sizeBytes += line.length + 1;
  }

  /// Moves the bytes after `offset` to a separate file.
  ///
  /// @return that file
  Path moveTail(long offset, long sequence) throws IOException {
    var rest = ByteBuffer.allocate(Math.toIntExact(Math.min(sizeBytes - offset, 16 << 20)));
    while (rest.hasRemaining() && channel.read(rest, offset + rest.position()) >= 0) {
      // read until the buffer is full
    }
    var kept = file.resolveSibling("%s.torn-%d".formatted(file.getFileName(), sequence));
    DurableFiles.write(kept, Arrays.copyOf(rest.array(), rest.position()));
    channel.truncate(offset);
    channel.force(true);
    sizeBytes = offset;
    return kept;
  }

  /// Rotates: renames this file to `full` and starts a new one. A crash in between leaves no
  /// current file, which counts as empty.
  void rotate(Path full) throws IOException {
    channel.close();
    try {
      Files.move(file, full);
    } finally {
      reopen();
    }
  }

  private static FileChannel openChannel(Path file) throws IOException {
    Files.createDirectories(file.toAbsolutePath().resolveSibling(""));
    var channel =
        FileChannel.open(
            file,
            EnumSet.of(
                StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----")));
    DurableFiles.syncParentDirectory(file);
    return channel;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
