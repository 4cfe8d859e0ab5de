/// The metrics that Lumeo exposes, which alert rules evaluate.
///
/// Start with [Metric] and [StorageMetrics].
package io.lumeo.alerts.metrics;
