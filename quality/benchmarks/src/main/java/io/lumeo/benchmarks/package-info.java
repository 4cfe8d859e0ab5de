/// Benchmarks that compare Lumeo with peer systems in interleaved runs.
///
/// Start with [BenchmarkMain].
@NullMarked
package io.lumeo.benchmarks;

import org.jspecify.annotations.NullMarked;
