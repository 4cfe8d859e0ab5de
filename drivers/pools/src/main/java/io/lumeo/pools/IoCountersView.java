package io.lumeo.pools;

/// The read and write counters of an export since the server started. Two samples give a rate.
///
/// @param readMillis the total duration of all reads; likewise for writes and flushes
/// @param throttledMillis the total time that connections have waited for the I/O limits
public record IoCountersView(
    long readBytes,
    long writtenBytes,
    long readCount,
    long writeCount,
    long flushCount,
    long readMillis,
    long writeMillis,
    long flushMillis,
    long throttledMillis) {
  /// All counters zero.
  public static final IoCountersView NONE = new IoCountersView(0, 0, 0, 0, 0, 0, 0, 0, 0);
}
