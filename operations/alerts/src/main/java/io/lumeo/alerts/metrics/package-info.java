/// The metrics that Lumeo exposes, which alert rules evaluate.
package io.lumeo.alerts.metrics;
