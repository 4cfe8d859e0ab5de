package io.lumeo.storage.iostat;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The I/O of one pool, volume, disk or job during an interval. A figure that is not known is null.
///
/// @param uuid that of the volume; for the other kinds that of the pool
/// @param name for a job its type, such as `backup`
/// @param detail the node of a disk, or the subject of a job; may be empty
/// @param throttledRatio the share of the time that clients waited for an I/O limit, 0 to 1
/// @param oldestPendingSeconds how long the oldest unanswered request has waited, at least
public record IoStatRow(
    IoSource.Kind kind,
    String uuid,
    String poolUuid,
    String name,
    String detail,
    @Nullable OperationRates read,
    @Nullable OperationRates write,
    @Nullable OperationRates flush,
    @Nullable Double throttledRatio,
    @Nullable Double oldestPendingSeconds) {

  /// A shorter wait may be that of any request that happens to be in progress.
  private static final double STALL_SECONDS = 1;

  /// Returns the completed requests of all kinds per second.
  public double iops() {
    return operations().mapToDouble(it -> Objects.requireNonNullElse(it.perSecond(), 0.0)).sum();
  }

  /// Returns the bytes read and written per second.
  public double bytesPerSecond() {
    return operations().mapToDouble(OperationRates::bytesPerSecond).sum();
  }

  /// Returns the mean number of requests in progress, by Little's law.
  public double queueDepth() {
    return operations()
        .mapToDouble(it ->
            Objects.requireNonNullElse(it.perSecond(), 0.0)
                * Objects.requireNonNullElse(it.meanSeconds(), 0.0))
        .sum();
  }

  /// Returns how long a request has been hanging; null if none has for a second.
  public @Nullable Double stalledSeconds() {
    return oldestPendingSeconds != null && oldestPendingSeconds >= STALL_SECONDS
        ? oldestPendingSeconds
        : null;
  }

  /// Returns the mean latency of all requests, or the wait of a hanging one if that is longer; null
  /// if neither is known.
  public @Nullable Double latencySeconds() {
    var stalled = stalledSeconds();
    if (operations().allMatch(it -> it.meanSeconds() == null)) {
      return stalled;
    }
    return Math.max(queueDepth() / iops(), Objects.requireNonNullElse(stalled, 0.0));
  }

  /// Whether no request has completed, and none hangs.
  public boolean isIdle() {
    return iops() == 0 && bytesPerSecond() == 0 && stalledSeconds() == null;
  }

  private Stream<OperationRates> operations() {
    return Stream.of(
            Optional.ofNullable(read), Optional.ofNullable(write), Optional.ofNullable(flush))
        .flatMap(Optional::stream);
  }
}
