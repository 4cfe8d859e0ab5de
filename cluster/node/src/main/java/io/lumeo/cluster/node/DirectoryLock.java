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
      lock(channel, directory, false);
      return new DirectoryLock(
          channel,
          Files.writeString(directory.resolve("pid"), ProcessHandle.current().pid() + "\n"));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /// Keeps others from acquiring the lock. It writes nothing, so the disk may be full or read-only.
  ///
  /// @throws StorageException.Busy if the lock is held
  static Closeable acquireForReading(Path directory) throws IOException {
    if (!wasEverAcquired(directory)) {
      return () -> {}; // no node has run here
    }
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.requireOwnedByCaller();
    }
    var channel = FileChannel.open(directory.resolve("lock"));
    try {
      lock(channel, directory, true);
      return channel;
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

  static boolean wasEverAcquired(Path directory) {
    return !Files.notExists(directory.resolve("lock"));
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

  private static void lock(FileChannel channel, Path directory, boolean shared) throws IOException {
    if (!tryLock(channel, shared)) {
      throw new StorageException.Busy(
          "%s is in use by another process (PID in %s); stop that process first"
              .formatted(directory, directory.resolve("pid")));
    }
  }

  private static boolean tryLock(FileChannel channel, boolean shared) throws IOException {
    try {
      return channel.tryLock(0, Long.MAX_VALUE, shared) != null;
    } catch (OverlappingFileLockException _) {
      return false; // another node in this process has it
    }
  }
}
