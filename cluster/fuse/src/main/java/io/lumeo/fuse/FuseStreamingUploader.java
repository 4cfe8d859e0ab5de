package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs the uploads of a mount. [VersionedFileStore#put] pulls data while the kernel pushes it, so
/// each upload has its own thread. Thread-safe.
final class FuseStreamingUploader {
  /// Each holds up to 24 MiB.
  static final int MAX_CONCURRENT_UPLOADS = 48;

  private final VersionedFileStore files;
  private final Executor threads;
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT_UPLOADS);

  FuseStreamingUploader(VersionedFileStore files, Executor threads) {
    this.files = files;
    this.threads = threads;
  }

  /// Starts an upload, which must be finished or canceled.
  ///
  /// @param base the version to append to, or null
  UploadPipe begin(String path, @Nullable FileVersion base, FilePrecondition precondition)
      throws IOException {
    var first =
        base == null ? InputStream.nullInputStream() : files.read(base, 0, base.sizeBytes());
    if (!permits.tryAcquire()) {
      first.close();
      throw new FuseException(
          Errno.ENFILE,
          MAX_CONCURRENT_UPLOADS
              + " files are already being written; write fewer files concurrently");
    }
    var put = new UploadPipe(first);
    threads.execute(() -> put.run(path, precondition));
    return put;
  }

  /// Passes one file's buffers to the upload thread, one at a time.
  final class UploadPipe {
    private final InputStream first;
    private final Map<String, String> metadata = new ConcurrentHashMap<>();
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private boolean inputComplete;
    private boolean cancelled;
    private boolean ended;
    private @Nullable FileVersion stored;
    private IOException failure = new IOException("the upload ended unexpectedly");

    private UploadPipe(InputStream first) {
      this.first = first;
    }

    /// Blocks until the previous buffer is consumed. The caller must not modify the bytes
    /// afterwards.
    synchronized void add(ByteBuffer bytes) throws IOException {
      await(() -> ended || !buffer.hasRemaining());
      if (ended) {
        throw failure;
      }
      buffer = bytes;
      notifyAll();
    }

    /// Returns when the file is durable.
    synchronized FileVersion finish(Map<String, String> lastMetadata) throws IOException {
      metadata.putAll(lastMetadata);
      inputComplete = true;
      notifyAll();
      await(() -> ended);
      if (stored == null) {
        throw failure;
      }
      return stored;
    }

    synchronized void cancel() {
      cancelled = true;
      notifyAll();
    }

    private void run(String path, FilePrecondition precondition) {
      try (first) {
        var version = files.put(path, new PipeInputStream(), 0, metadata, precondition);
        synchronized (this) {
          stored = version;
        }
      } catch (IOException e) {
        synchronized (this) {
          failure = e;
        }
      } finally {
        permits.release();
        synchronized (this) {
          ended = true;
          notifyAll();
        }
      }
    }

    private synchronized int take(byte[] target, int offset, int length) throws IOException {
      await(() -> cancelled || inputComplete || buffer.hasRemaining());
      checkNotCancelled();
      if (!buffer.hasRemaining()) {
        return -1;
      }
      int count = Math.min(length, buffer.remaining());
      buffer.get(target, offset, count);
      if (!buffer.hasRemaining()) {
        notifyAll();
      }
      return count;
    }

    private synchronized void checkNotCancelled() throws IOException {
      if (cancelled) {
        throw new IOException("the upload was cancelled");
      }
    }

    private void await(BooleanSupplier condition) throws InterruptedIOException {
      try {
        while (!condition.getAsBoolean()) {
          wait();
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted during an upload");
      }
    }

    private final class PipeInputStream extends InputStream {
      @Override
      public int read() throws IOException {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
          return 0;
        }
        checkNotCancelled();
        int count = first.read(target, offset, length);
        return count >= 0 ? count : take(target, offset, length);
      }
    }
  }
}
