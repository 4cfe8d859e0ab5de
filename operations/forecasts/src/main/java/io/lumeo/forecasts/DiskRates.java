package io.lumeo.forecasts;

import io.lumeo.storage.iostat.IoStatRow;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The load of a volume or pool during one poll interval, as the rules for slow devices see it.
///
/// @param readIops completed reads per second
/// @param writeIops completed writes and flushes per second
/// @param latencySeconds see [IoStatRow#latencySeconds]. If clients have waited for an I/O limit,
///   the mean includes that wait, so only a hanging request counts
/// @param queueDepth mean requests in flight; at 1 and above the device was always busy
public record DiskRates(
    double readIops,
    double writeIops,
    double readBytesPerSecond,
    double writeBytesPerSecond,
    @Nullable Double latencySeconds,
    double queueDepth) {

  /// The rates of a row; empty if they are not known.
  public static Optional<DiskRates> of(IoStatRow row) {
    var read = row.read();
    var write = row.write();
    if (read == null || write == null) {
      return Optional.empty();
    }
    double readIops = Objects.requireNonNullElse(read.perSecond(), 0.0);
    boolean isThrottled = Objects.requireNonNullElse(row.throttledRatio(), 0.0) > 0;
    return Optional.of(
        new DiskRates(
            readIops,
            Math.max(0, row.iops() - readIops),
            read.bytesPerSecond(),
            write.bytesPerSecond(),
            isThrottled ? row.stalledSeconds() : row.latencySeconds(),
            Math.max(row.queueDepth(), row.stalledSeconds() == null ? 0 : 1)));
  }

  /// Completed requests per second.
  public double iops() {
    return readIops + writeIops;
  }
}
