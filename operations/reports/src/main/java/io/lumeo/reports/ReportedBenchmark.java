package io.lumeo.reports;

import java.time.Instant;

/// A `lumeo tune` result in a report.
///
/// @param benchmark such as `snapshot-cost`
/// @param machine the host; results of different hosts are not comparable
/// @param parameters the benchmark parameters
/// @param figures the results, with units
public record ReportedBenchmark(
    String benchmark, String machine, String parameters, String figures, Instant at) {}
