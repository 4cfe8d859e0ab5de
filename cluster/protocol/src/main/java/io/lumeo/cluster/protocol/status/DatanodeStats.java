package io.lumeo.cluster.protocol.status;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.soabase.recordbuilder.core.RecordBuilder;
import org.jspecify.annotations.Nullable;

/// A datanode's WAL mode and recent latencies. The leader keeps only the latest values, in memory.
/// A latency is 0 if there were too few samples.
///
/// @param asyncWal whether it uses `wal_sync_mode: async`, so that clients need not wait for its
///   disks
/// @param slowestDisk the name of the disk that the next three values describe
/// @param diskMicros the disk's mean I/O latency over one minute
/// @param readWaitMicros the mean time that a read waited for one of the `read_threads`
/// @param writeWaitMicros the mean time that a write waited because of `max_concurrent_writes`
/// @param roundTripMicros the minimum round-trip time of recent heartbeats
/// @param throttled true if writers have waited for a demotion from its performance tier within the
///   last minute, else null; since protocol 1.4
@RecordBuilder
public record DatanodeStats(
    String node,
    boolean asyncWal,
    String slowestDisk,
    long diskMicros,
    long readWaitMicros,
    long writeWaitMicros,
    long roundTripMicros,
    @JsonInclude(NON_NULL) @Nullable Boolean throttled)
    implements DatanodeStatsRecordBuilder.With {
  /// Creates the statistics of a datanode that does not throttle writers.
  public DatanodeStats(
      String node,
      boolean asyncWal,
      String slowestDisk,
      long diskMicros,
      long readWaitMicros,
      long writeWaitMicros,
      long roundTripMicros) {
    this(
        node,
        asyncWal,
        slowestDisk,
        diskMicros,
        readWaitMicros,
        writeWaitMicros,
        roundTripMicros,
        null);
  }
}
