package io.lumeo.nbd;

/// The counters of one NBD command.
///
/// @param requests all completed requests, successful or not
/// @param errors the failed requests
/// @param bytes the total length of the successful requests
/// @param deviceNanos the total time that requests waited for the device; a read from the page
///   cache does not wait
public record NbdCommandStatistics(long requests, long errors, long bytes, long deviceNanos) {}
