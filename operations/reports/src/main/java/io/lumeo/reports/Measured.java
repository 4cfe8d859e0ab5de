package io.lumeo.reports;

import java.time.Instant;

/// A `lumeo tune` result in a report.
///
/// @param study such as `snapshot-cost`
/// @param machine the host; results of different hosts are not comparable
/// @param with the benchmark parameters
/// @param figures the results, with units
public record Measured(String study, String machine, String with, String figures, Instant at) {}
