package io.lumeo.benchmarks.cluster;

/// One measurement that is run on each cluster.
sealed interface BenchmarkCase permits VolumeBenchmarkCase, FileBenchmarkCase {
  /// How a row is measured and compared.
  enum Kind {
    /// In rounds; more is better.
    RATE,
    /// In rounds; less is better.
    TIME,
    /// In rounds so long that none is spent on warming up; less is better.
    LONG_TIME,
    /// Once; less is better.
    ONCE
  }

  String name();

  String title();

  Kind kind();

  /// A value with its unit.
  String text(double value);
}
