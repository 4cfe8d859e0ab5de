package io.lumeo.benchmarks.cluster;

/// One measurement that is run on each cluster.
sealed interface BenchmarkCase permits VolumeBenchmarkCase, FileBenchmarkCase {
  /// The method of measurement and comparison.
  enum Kind {
    /// Measured in rounds; higher is better.
    RATE,
    /// Measured in rounds; lower is better.
    TIME,
    /// Measured in long rounds without warm-up; lower is better.
    LONG_TIME,
    /// Measured once; lower is better.
    ONCE
  }

  String name();

  String title();

  Kind kind();

  /// A value with its unit.
  String text(double value);
}
