/// I/O counters and latency histograms.
///
/// Start with [IoRecorder].
package io.lumeo.block.stats;
