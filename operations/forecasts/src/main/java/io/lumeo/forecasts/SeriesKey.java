package io.lumeo.forecasts;

/// The key of a time series: one measure of one pool or volume.
///
/// @param system the name of the storage system, as configured
/// @param uuid of the pool or volume
public record SeriesKey(String system, String uuid, SeriesMetric measure) {}
