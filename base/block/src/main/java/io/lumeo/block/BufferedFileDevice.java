package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Writes a file through the page cache, but makes writers flush it whenever it holds as much as
/// the disk writes in a tenth of a second. Requests and bytes have separate limits, because either
/// may be the bottleneck.
final class BufferedFileDevice extends DataFileDevice {
  static final long MIN_BYTES = 4 << 20;
  static final long MIN_REQUESTS = 32;

  private static final Duration FLUSH_TIME = Duration.ofMillis(100);

  private final LongSupplier clock;

  /// Fair, so that a client's flush waits for one round of writeback at most.
  private final ReentrantLock flushLock = new ReentrantLock(true);

  /// The error of a flush that no client asked for. Guarded by [#flushLock].
  private @Nullable IOException unreported;

  // Guarded by this.
  private final AdaptiveLimit requestLimit = new AdaptiveLimit(MIN_REQUESTS, 1 << 16, FLUSH_TIME);
  private final AdaptiveLimit byteLimit = new AdaptiveLimit(MIN_BYTES, 256 << 20, FLUSH_TIME);
  private long requests;
  private long bytes;
  private long lastEnd = -1;

  /// The writes that one flush covers; those that continue the previous one are no new request.
  private record Backlog(long requests, long bytes) {}

  BufferedFileDevice(FileDevice file, LongSupplier clock) {
    super(file);
    this.clock = clock;
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    if (isAtLimit()) {
      writeBack();
    }
    file.write(offset, source);
    synchronized (this) {
      requests += offset == lastEnd ? 0 : 1;
      bytes += source.byteSize();
      lastEnd = offset + source.byteSize();
    }
  }

  @Override
  public void flush() throws IOException {
    flushLock.lock();
    try {
      var failure = unreported;
      if (failure != null) {
        unreported = null;
        throw failure;
      }
      flushBacklog();
    } finally {
      flushLock.unlock();
    }
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    file.discard(offset, lengthBytes);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    file.writeZeroes(offset, lengthBytes, mode);
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    file.extend(newSizeBytes);
  }

  private synchronized boolean isAtLimit() {
    long now = clock.getAsLong();
    return requests >= requestLimit.get(now) || bytes >= byteLimit.get(now);
  }

  /// A failure concerns earlier writes, so the next flush reports it, as the kernel's would.
  private void writeBack() {
    flushLock.lock();
    try {
      if (isAtLimit()) {
        flushBacklog();
      }
    } catch (IOException e) {
      unreported = unreported == null ? e : unreported;
    } finally {
      flushLock.unlock();
    }
  }

  private void flushBacklog() throws IOException {
    var backlog = takeBacklog();
    long began = clock.getAsLong();
    file.flush();
    long now = clock.getAsLong();
    synchronized (this) {
      requestLimit.record(backlog.requests(), now - began, now);
      byteLimit.record(backlog.bytes(), now - began, now);
    }
  }

  private synchronized Backlog takeBacklog() {
    var backlog = new Backlog(requests, bytes);
    requests = 0;
    bytes = 0;
    return backlog;
  }
}
