package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/// An exclusive inter-process lock on a directory. The holder's PID is written to the file `pid`.
public final class DirectoryLock implements Closeable {
  private final FileChannel channel;
  private final Path pidFile;

  private DirectoryLock(FileChannel channel, Path pidFile) {
    this.channel = channel;
    this.pidFile = pidFile;
  }

  /// Acquires the lock, creating an owner-only directory if needed.
  ///
  /// @throws StorageException.Busy if the lock is held
  public static DirectoryLock acquire(Path directory) throws IOException {
    createPrivate(directory);
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.requireOwnedByCaller();
    }
    var channel =
        FileChannel.open(
            directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (!tryLock(channel)) {
        throw new StorageException.Busy(
            "%s is in use by another process (PID in %s); stop that process first"
                .formatted(directory, directory.resolve("pid")));
      }
      return new DirectoryLock(
          channel,
          Files.writeString(directory.resolve("pid"), ProcessHandle.current().pid() + "\n"));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      Files.deleteIfExists(pidFile);
    }
  }

  static void createPrivate(Path directory) throws IOException {
    var parent = directory.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    Files.createDirectories(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException _) {
      return false; // another node in this process has it
    }
  }
}
