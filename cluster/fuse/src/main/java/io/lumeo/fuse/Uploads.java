package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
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

/// Runs the uploads of a mount. [FileStore#put] pulls data while the kernel pushes it, so each
/// upload has its own thread. Thread-safe.
final class Uploads {
  /// Each holds up to 24 MiB.
  static final int MAX_AT_ONCE = 48;

  private final FileStore files;
  private final Executor threads;
  private final Semaphore room = new Semaphore(MAX_AT_ONCE);

  Uploads(FileStore files, Executor threads) {
    this.files = files;
    this.threads = threads;
  }

  /// Starts an upload, which must be finished or canceled.
  ///
  /// @param base the version to append to, or null
  Put begin(String path, @Nullable FileVersion base, Precondition ifSo) throws IOException {
    var first =
        base == null ? InputStream.nullInputStream() : files.read(base, 0, base.sizeBytes());
    if (!room.tryAcquire()) {
      throw new Refusal(
          Errno.ENFILE, MAX_AT_ONCE + " files are already being written; write fewer files concurrently");
    }
    var put = new Put(first);
    threads.execute(() -> put.run(path, ifSo));
    return put;
  }

  /// Passes one file's buffers to the upload thread, one at a time.
  final class Put {
    private final InputStream first;
    private final Map<String, String> metadata = new ConcurrentHashMap<>();
    private ByteBuffer piece = ByteBuffer.allocate(0);
    private boolean whole;
    private boolean cancelled;
    private boolean ended;
    private @Nullable FileVersion stored;
    private IOException failure = new IOException("the upload ended unexpectedly");

    private Put(InputStream first) {
      this.first = first;
    }

    /// Blocks until the previous buffer is consumed. The caller must not modify the bytes
    /// afterwards.
    synchronized void add(ByteBuffer bytes) throws IOException {
      await(() -> ended || !piece.hasRemaining());
      if (ended) {
        throw failure;
      }
      piece = bytes;
      notifyAll();
    }

    /// Returns when the file is durable.
    synchronized FileVersion finish(Map<String, String> lastMetadata) throws IOException {
      metadata.putAll(lastMetadata);
      whole = true;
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

    private void run(String path, Precondition ifSo) {
      try {
        var version = files.put(path, new Body(), 0, metadata, ifSo);
        synchronized (this) {
          stored = version;
        }
      } catch (IOException e) {
        synchronized (this) {
          failure = e;
        }
      } finally {
        room.release();
        synchronized (this) {
          ended = true;
          notifyAll();
        }
      }
    }

    private synchronized int take(byte[] target, int offset, int length) throws IOException {
      await(() -> cancelled || whole || piece.hasRemaining());
      requireWanted();
      if (!piece.hasRemaining()) {
        return -1;
      }
      int count = Math.min(length, piece.remaining());
      piece.get(target, offset, count);
      if (!piece.hasRemaining()) {
        notifyAll();
      }
      return count;
    }

    private synchronized void requireWanted() throws IOException {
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

    private final class Body extends InputStream {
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
        requireWanted();
        int count = first.read(target, offset, length);
        return count >= 0 ? count : take(target, offset, length);
      }
    }
  }
}
