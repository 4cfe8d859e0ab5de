package io.lumeo.nbd;

/// The counters of one NBD command.
///
/// @param requests all completed requests, successful or not
/// @param errors the failed requests
/// @param bytes the total length of the successful requests
public record NbdCommandStatistics(long requests, long errors, long bytes) {}
