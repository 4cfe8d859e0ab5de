package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// A system under test that keeps three replicas. It runs from its first measurement until it is
/// closed.
interface ClusterBenchmarkTarget<R extends BenchmarkCase> extends Closeable {
  String name();

  /// Why it has no value for a row, if so.
  Optional<String> unsupportedReason(R row);

  /// One measurement, in the row's unit.
  double measure(R row) throws IOException, InterruptedException;
}
