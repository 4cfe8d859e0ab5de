/// Measures scratch volumes with fio, and recommends chunk sizes and volume layouts.
///
/// Start with [StorageTuner].
package io.lumeo.tuning;
