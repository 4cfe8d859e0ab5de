package io.lumeo.cluster.protocol.status;

/// How a datanode is set and how fast it has been lately. The leader keeps the last of each in its
/// memory only. Times are 0 where there was too little to measure.
///
/// @param asyncWal whether it has `wal_sync_mode: async`, so that clients need not wait for its
///   disks
/// @param slowestDisk the name of the disk that the next three figures are of
/// @param diskMicros the mean time of a call to that disk, over a minute
/// @param readWaitMicros the mean time that a read waited for one of the `read_threads`
/// @param writeWaitMicros the same for a write, and `max_concurrent_writes`
/// @param roundTripMicros the shortest time that one of its last heartbeats took
public record Vitals(
    String node,
    boolean asyncWal,
    String slowestDisk,
    long diskMicros,
    long readWaitMicros,
    long writeWaitMicros,
    long roundTripMicros) {}
