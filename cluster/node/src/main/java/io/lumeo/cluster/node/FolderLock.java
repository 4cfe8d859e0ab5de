package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/// Keeps a second process out of a folder, and leaves the number of this one in its file `pid`.
public final class FolderLock implements Closeable {
  private final FileChannel channel;
  private final Path pidFile;

  private FolderLock(FileChannel channel, Path pidFile) {
    this.channel = channel;
    this.pidFile = pidFile;
  }

  /// Takes the lock. The folder is made, for its owner alone, if it is not there.
  ///
  /// @throws StorageException.Busy if another has it
  public static FolderLock take(Path folder) throws IOException {
    makePrivate(folder);
    try (var trusted = TrustedFolder.open(folder)) {
      trusted.requireOwn();
    }
    var channel =
        FileChannel.open(
            folder.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (!tryLock(channel)) {
        throw new StorageException.Busy(
            "%s is in use by the process whose number is in %s; stop that one first"
                .formatted(folder, folder.resolve("pid")));
      }
      return new FolderLock(
          channel, Files.writeString(folder.resolve("pid"), ProcessHandle.current().pid() + "\n"));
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

  static void makePrivate(Path folder) throws IOException {
    var parent = folder.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    Files.createDirectories(
        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException _) {
      return false; // another node in this process has it
    }
  }
}
