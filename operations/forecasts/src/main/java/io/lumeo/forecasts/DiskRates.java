package io.lumeo.forecasts;

import io.lumeo.common.text.UnitFormat;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The I/O rates and latencies of a block device between two counter readings.
///
/// @param readIops completed reads per second
/// @param readLatencySeconds from issue to completion, as a mean; null when no read completed
/// @param writeLatencySeconds the same for writes
/// @param queueDepth mean requests in flight; at 1 and above the device was always busy
/// @param busy the share of time with any request in flight, 0 to 1
public record DiskRates(
    double readIops,
    double writeIops,
    double readBytesPerSecond,
    double writeBytesPerSecond,
    @Nullable Double readLatencySeconds,
    @Nullable Double writeLatencySeconds,
    double queueDepth,
    double busy) {
  private static final long WRAP = 1L << 32;

  /// The rates between two readings; empty if no time has passed, or the device was recreated and
  /// its counters reset.
  public static Optional<DiskRates> between(
      DiskCounters earlier, DiskCounters later, Duration elapsed) {
    var reads = delta(earlier.reads(), later.reads());
    var writes = delta(earlier.writes(), later.writes());
    var readSectors = delta(earlier.readSectors(), later.readSectors());
    var writtenSectors = delta(earlier.writtenSectors(), later.writtenSectors());
    var readMillis = delta(earlier.readMillis(), later.readMillis());
    var writeMillis = delta(earlier.writeMillis(), later.writeMillis());
    var busyMillis = delta(earlier.busyMillis(), later.busyMillis());
    var queueMillis = delta(earlier.queueMillis(), later.queueMillis());
    var wasReset =
        reads < 0
            || writes < 0
            || readSectors < 0
            || writtenSectors < 0
            || readMillis < 0
            || writeMillis < 0
            || busyMillis < 0
            || queueMillis < 0;
    if (wasReset || elapsed.toMillis() <= 0) {
      return Optional.empty();
    }
    var seconds = elapsed.toMillis() / 1000.0;
    return Optional.of(
        new DiskRates(
            reads / seconds,
            writes / seconds,
            readSectors * UnitFormat.SECTOR_BYTES / seconds,
            writtenSectors * UnitFormat.SECTOR_BYTES / seconds,
            latency(readMillis, reads),
            latency(writeMillis, writes),
            queueMillis / 1000.0 / seconds,
            Math.min(1, busyMillis / 1000.0 / seconds)));
  }

  /// A counter's increase, or -1 if it was reset. A fall from the upper half of 32 bits to the
  /// lower is a wrap: the kernel keeps times, and on small machines everything, in 32 bits.
  private static long delta(long earlier, long later) {
    if (later >= earlier) {
      return later - earlier;
    }
    var wrapped = earlier >= WRAP / 2 && earlier < WRAP && later < WRAP / 2;
    return wrapped ? later + WRAP - earlier : -1;
  }

  private static @Nullable Double latency(long millis, long requests) {
    return requests == 0 ? null : (Double) (millis / 1000.0 / requests);
  }

  /// Completed reads and writes per second.
  public double iops() {
    return readIops + writeIops;
  }

  /// The mean latency of reads and writes together, or null when none completed.
  public @Nullable Double latencySeconds() {
    if (iops() == 0) {
      return null;
    }
    var reading = readLatencySeconds == null ? 0 : readLatencySeconds * readIops;
    var writing = writeLatencySeconds == null ? 0 : writeLatencySeconds * writeIops;
    return (reading + writing) / iops();
  }
}
