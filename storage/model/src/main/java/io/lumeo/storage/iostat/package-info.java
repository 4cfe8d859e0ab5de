/// The I/O counters of a storage system, and the rates and latencies derived from them.
///
/// Start with [IoStatCalculator].
package io.lumeo.storage.iostat;
