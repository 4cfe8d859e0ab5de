package io.lumeo.service.remote;

import io.lumeo.block.StorageException;
import io.lumeo.block.TokenBucket;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.BandwidthSchedule;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Holds the transfers over one connection to the rate that is in force at the time of day.
/// Thread-safe.
final class BandwidthLimiter {
  private static final Duration BURST = Duration.ofMillis(100);
  private static final int FRAMES_PER_SECOND = 16;
  private static final int MIN_FRAME_BYTES = 16 << 10;

  private final BandwidthSchedule schedule;
  private final TimeSource time;

  /// Guarded by this.
  private @Nullable TokenBucket bucket;

  BandwidthLimiter(BandwidthSchedule schedule, TimeSource time) {
    this.schedule = schedule;
    this.time = time;
  }

  /// The data for one frame. A frame leaves at the link's full speed, so a low rate has small ones.
  int frameBytes() {
    long wanted = rate().orElse(Long.MAX_VALUE) / FRAMES_PER_SECOND;
    return Integer.highestOneBit(Math.clamp(wanted, MIN_FRAME_BYTES, PoolFrame.MAX_DATA_BYTES));
  }

  /// Waits until this many bytes may pass.
  void acquire(int bytes) throws StorageException.Cancelled {
    long endNanos = time.nanos() + reserve(bytes);
    try {
      for (long left = endNanos - time.nanos(); left > 0; left = endNanos - time.nanos()) {
        time.newWakeup().await(Duration.ofNanos(left));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled("the transfer was interrupted; repeat it to resume");
    }
  }

  private synchronized long reserve(int bytes) {
    var rate = rate();
    if (rate.isEmpty()) {
      return 0;
    }
    if (bucket == null || bucket.ratePerSecond() != rate.getAsLong()) {
      bucket = new TokenBucket(rate.getAsLong(), BURST, time.nanos());
    }
    return bucket.reserve(bytes, time.nanos());
  }

  private OptionalLong rate() {
    return schedule.bytesPerSecond(
        () -> LocalTime.ofInstant(time.instant(), ZoneId.systemDefault()));
  }
}
