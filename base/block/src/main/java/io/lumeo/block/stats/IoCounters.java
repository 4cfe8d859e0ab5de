package io.lumeo.block.stats;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The cumulative I/O of a volume, disk or job. Two readings give rates. A figure that the source
/// does not measure is null.
///
/// @param throttledMicros the total time that connections have waited for an I/O limit
/// @param hasPending whether a request is in progress
/// @param oldestPendingMicros how long the oldest such request has waited, or 0. It reveals a
///   request that hangs, which no other counter does
/// @param ageMicros how long the source has been counting, by its own monotonic clock
public record IoCounters(
    OperationCounters reads,
    OperationCounters writes,
    @Nullable OperationCounters flushes,
    @Nullable Long throttledMicros,
    boolean hasPending,
    @Nullable Long oldestPendingMicros,
    @Nullable Long ageMicros) {

  /// Returns the counters of a source that knows only reads and writes.
  public static IoCounters of(
      OperationCounters reads, OperationCounters writes, boolean hasPending) {
    return new IoCounters(reads, writes, null, null, hasPending, null, null);
  }

  /// Returns the counters of a source that knows only its bandwidth.
  public static IoCounters ofBytes(long readBytes, long writtenBytes) {
    return of(
        new OperationCounters(0, readBytes, null, List.of()),
        new OperationCounters(0, writtenBytes, null, List.of()),
        false);
  }

  /// Returns a copy that says how long its source has been counting.
  public IoCounters withAgeMicros(@Nullable Long ageMicros) {
    return new IoCounters(
        reads, writes, flushes, throttledMicros, hasPending, oldestPendingMicros, ageMicros);
  }

  /// Returns the counters of each kind of request that the source measures.
  public Map<IoOperation, OperationCounters> byOperation() {
    var all = new EnumMap<IoOperation, OperationCounters>(IoOperation.class);
    all.put(IoOperation.READ, reads);
    all.put(IoOperation.WRITE, writes);
    if (flushes != null) {
      all.put(IoOperation.FLUSH, flushes);
    }
    return all;
  }
}
