package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// A system under test that keeps three replicas. It runs from its first measurement until it is
/// closed.
interface ClusterBenchmarkTarget<R extends BenchmarkCase> extends Closeable {
  String name();

  /// Returns the reason why the case is unsupported, if it is.
  Optional<String> unsupportedReason(R row);

  /// Takes one measurement, in the unit of the case.
  double measure(R row) throws IOException, InterruptedException;
}
