package io.lumeo.storage;

/// The cumulative I/O of a volume, as counted by its server or by the device that it is attached
/// to. A flush counts as a write, as it does in the kernel's statistics.
///
/// @param readMillis summed over all requests, like `writeMillis`
public record VolumeIoCounters(
    long reads,
    long readBytes,
    long readMillis,
    long writes,
    long writtenBytes,
    long writeMillis) {}
