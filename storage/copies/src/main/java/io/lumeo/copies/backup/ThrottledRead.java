package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.RateLimiter;
import java.io.InterruptedIOException;

/// A scrub's read of a pool.
@FunctionalInterface
interface ThrottledRead<T> {
  T read() throws StorageException;

  /// Waits after the read for what is left of its time. A wait before it would add to the time of
  /// the disk, and halve the rate of a disk that is as fast as the limit.
  static <T> T run(RateLimiter limiter, ProgressMonitor progress, long bytes, ThrottledRead<T> read)
      throws StorageException {
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled("the scrub was stopped");
    }
    long deadline = limiter.reserve((int) bytes);
    var result = read.read();
    try {
      limiter.await(deadline);
      return result;
    } catch (InterruptedIOException e) {
      throw StorageException.withContext("finish the scrub", e);
    }
  }
}
