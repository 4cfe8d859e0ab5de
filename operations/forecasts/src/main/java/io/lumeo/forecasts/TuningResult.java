package io.lumeo.forecasts;

import java.time.Instant;
import java.util.SortedMap;

/// The result of one `lumeo tune` measurement.
///
/// @param kind the benchmark: `chunk-size`, `snapshot-cost`, `layout`
/// @param parameters its parameters: `chunk` = `64k`, `workload` = `randwrite`
/// @param figures the metrics, each name ending in its unit: `write_iops`, `write_latency_seconds`
/// @param machine the host; results of different hosts are not comparable
public record TuningResult(
    String kind,
    SortedMap<String, String> parameters,
    SortedMap<String, Double> figures,
    String machine,
    Instant at) {}
