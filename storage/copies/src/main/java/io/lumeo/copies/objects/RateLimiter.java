package io.lumeo.copies.objects;

import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.TokenBucket;
import io.lumeo.common.text.HumanFormat;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Makes the threads of a backup or scrub wait for one [TokenBucket]. Thread-safe.
public final class RateLimiter {
  /// The lowest limit. Slower uploads would run into request timeouts.
  public static final long MIN_BYTES_PER_SECOND = 256 << 10;

  private static final int MAX_PARALLEL_UPLOADS = 4;
  private static final long BYTES_PER_SECOND_OF_AN_UPLOAD = 4 << 20;
  private static final int STEP_BYTES = 64 << 10;

  /// The time that a late reader may make up for.
  private static final Duration BURST = Duration.ofMillis(100);

  private final TokenBucket bucket;
  private final LongSupplier nanos;
  private final LongConsumer park;

  RateLimiter(long bytesPerSecond, LongSupplier nanos, LongConsumer park) {
    this.bucket = new TokenBucket(bytesPerSecond, BURST, nanos.getAsLong());
    this.nanos = nanos;
    this.park = park;
  }

  /// A limiter that never waits.
  public static RateLimiter unlimited() {
    return new RateLimiter(Long.MAX_VALUE, System::nanoTime, LockSupport::parkNanos);
  }

  /// Creates a limiter.
  ///
  /// @throws InvalidArgument if the rate is below [#MIN_BYTES_PER_SECOND]
  public static RateLimiter of(long bytesPerSecond) throws InvalidArgument {
    if (bytesPerSecond < MIN_BYTES_PER_SECOND) {
      throw new InvalidArgument(
          "the rate limit is too low; specify at least %s per second"
              .formatted(HumanFormat.bytes(MIN_BYTES_PER_SECOND)));
    }
    return new RateLimiter(bytesPerSecond, System::nanoTime, LockSupport::parkNanos);
  }

  /// The bytes that may pass in one second.
  public long bytesPerSecond() {
    return bucket.ratePerSecond();
  }

  /// Waits until this many bytes may pass.
  ///
  /// @throws InterruptedIOException if the thread is interrupted
  public void acquire(int bytes) throws InterruptedIOException {
    await(reserve(bytes));
  }

  /// Counts bytes without waiting, and returns the deadline for [#await]. The time that the caller
  /// takes to transfer them in between is part of the wait.
  public long reserve(int bytes) {
    long now = nanos.getAsLong();
    return now + bucket.reserve(bytes, now);
  }

  /// Waits for the deadline of a [reservation][#reserve].
  ///
  /// @throws InterruptedIOException if the thread is interrupted
  public void await(long deadline) throws InterruptedIOException {
    for (long left = deadline - nanos.getAsLong(); left > 0; left = deadline - nanos.getAsLong()) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("interrupted");
      }
      park.accept(left);
    }
  }

  /// How many uploads may share this rate. If more did, none would complete for a long time, and an
  /// interruption would lose them all.
  int parallelUploads() {
    return Math.clamp(bytesPerSecond() / BYTES_PER_SECOND_OF_AN_UPLOAD, 1, MAX_PARALLEL_UPLOADS);
  }

  /// Returns a stream whose bulk reads wait for their turn.
  InputStream limit(InputStream source) {
    return new FilterInputStream(source) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, Math.min(length, STEP_BYTES));
        acquire(Math.max(0, count));
        return count;
      }
    };
  }
}
