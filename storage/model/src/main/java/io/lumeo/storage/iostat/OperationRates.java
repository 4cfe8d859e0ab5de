package io.lumeo.storage.iostat;

import org.jspecify.annotations.Nullable;

/// The rates and latencies of one kind of request during an interval.
///
/// @param perSecond completed requests; null if the source counts only bytes
/// @param meanSeconds null if no request completed, or if the source measures no latency
/// @param p99Seconds the upper bound of the histogram bucket that holds the 99th percentile, but at
///   most 30; null if no request completed, or if the source has no histogram
public record OperationRates(
    @Nullable Double perSecond,
    double bytesPerSecond,
    @Nullable Double meanSeconds,
    @Nullable Double p99Seconds) {}
