package io.lumeo.reports;

import java.time.Instant;

/// A `lumeo tune` result, as a report lists it.
///
/// @param study such as `snapshot-cost`
/// @param machine where: figures of different machines say nothing about each other
/// @param with what it was measured with
/// @param figures what came out, with units
public record Measured(String study, String machine, String with, String figures, Instant at) {}
