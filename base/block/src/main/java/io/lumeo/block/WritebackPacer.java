package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.nio.file.Path;

/// Sends a large file to its disk while it is written, like RocksDB's `strict_bytes_per_sync`.
/// Otherwise the final `fsync` queues all of it at once, and every volume on that disk waits.
///
/// It flushes neither the journal nor the disk's cache, so it is cheap on a spinning disk, and
/// makes nothing durable. Not thread-safe.
public final class WritebackPacer {

  /// The data that is queued at once. A disk of 125 MiB/s writes it in 16 ms.
  static final int STEP_BYTES = 2 << 20;

  private final Path file;
  private long dirtyBytes;

  /// Paces the writes to a regular file, which another process may make.
  public WritebackPacer(Path file) {
    this.file = file;
  }

  /// Counts written bytes. After each step, waits for the writeback of the previous one and starts
  /// the next.
  ///
  /// @throws StorageException.OutOfSpace if the file system is full
  public void onWritten(long bytes) throws IOException {
    dirtyBytes += bytes;
    if (dirtyBytes >= STEP_BYTES) {
      dirtyBytes = 0;
      startWriteback();
    }
  }

  private void startWriteback() throws IOException {
    var handle = new NativeFileHandle(file, LinuxSyscalls.O_RDONLY);
    int errno = -handle.startWriteback(true);
    handle.close();
    // Some sandboxes lack the call. The final fsync then writes everything.
    if (errno != 0 && errno != Errno.ENOSYS) {
      var message = "cannot write %s: %s".formatted(file, Errno.describe(errno));
      throw errno == Errno.ENOSPC || errno == Errno.EDQUOT
          ? new StorageException.OutOfSpace(message)
          : new IOException(message);
    }
  }
}
