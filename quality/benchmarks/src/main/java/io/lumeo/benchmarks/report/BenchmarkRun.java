package io.lumeo.benchmarks.report;

import io.lumeo.benchmarks.BenchmarkResult;
import java.time.LocalDate;
import java.util.List;

/// The results of one run of one part.
///
/// @param build identifies the code that was measured
/// @param environment the machine, the peers' versions and the options
public record BenchmarkRun(
    String part, String build, LocalDate date, String environment, List<BenchmarkResult> results) {}
