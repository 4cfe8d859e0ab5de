package io.lumeo.host.records;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// An exclusive `flock(2)`, which also excludes the other threads of this process.
public record LockFile(int descriptor) implements Closeable {

  /// Waits for the lock. Creates the file if necessary.
  public static LockFile acquire(Path file) throws IOException {
    return lock(file, LinuxSyscalls.LOCK_EX).orElseThrow();
  }

  /// Empty if the lock is held.
  public static Optional<LockFile> tryAcquire(Path file) throws IOException {
    return lock(file, LinuxSyscalls.LOCK_EX | LinuxSyscalls.LOCK_NB);
  }

  /// Takes a shared lock for a moment, so that two callers do not mistake each other for a holder.
  public static boolean isHeld(Path file) throws IOException {
    try (var lock = lock(file, LinuxSyscalls.LOCK_SH | LinuxSyscalls.LOCK_NB).orElse(null)) {
      return lock == null;
    }
  }

  private static Optional<LockFile> lock(Path file, int flags) throws IOException {
    int descriptor =
        LinuxSyscalls.open(
            file.toString(),
            LinuxSyscalls.O_RDWR | LinuxSyscalls.O_CREAT | LinuxSyscalls.O_CLOEXEC,
            0600);
    int result = descriptor < 0 ? descriptor : LinuxSyscalls.flock(descriptor, flags);
    if (result >= 0) {
      return Optional.of(new LockFile(descriptor));
    }
    LinuxSyscalls.close(descriptor);
    if (result == -Errno.EAGAIN) {
      return Optional.empty();
    }
    throw new StorageException.Unavailable(
        "cannot lock %s: %s".formatted(file, Errno.describe(-result)));
  }

  @Override
  public void close() {
    LinuxSyscalls.close(descriptor);
  }
}
