package io.lumeo.benchmarks.measurement;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// A cluster under test. It runs from its first measurement until it is closed.
public interface ClusterBenchmarkTarget<R extends BenchmarkCase> extends Closeable {
  String name();

  /// Returns the reason why the case is unsupported, if it is.
  default Optional<String> unsupportedReason(R row) {
    return Optional.empty();
  }

  /// Starts the cluster and creates the data that the case reads, unless that is done already.
  default void prepare(R row) throws IOException, InterruptedException {}

  /// Takes one measurement, in the unit of the case.
  BenchmarkSample measure(R row) throws IOException, InterruptedException;
}
