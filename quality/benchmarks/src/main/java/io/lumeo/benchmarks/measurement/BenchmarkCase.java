package io.lumeo.benchmarks.measurement;

import io.lumeo.benchmarks.BenchmarkResult.Target;

/// One measurement that is run on each cluster.
public interface BenchmarkCase {
  /// The method of measurement and comparison.
  enum Kind {
    /// Operations per second, measured in rounds.
    RATE,
    /// MiB per second, measured in rounds.
    THROUGHPUT,
    /// Measured in rounds; lower is better.
    TIME,
    /// Measured once, without a warm-up; for [#parity], lower is better.
    ONCE;

    /// Returns the target of being at least as good as a peer.
    public Target parity() {
      return this == RATE || this == THROUGHPUT ? new Target.AtLeast(1) : new Target.AtMost(1);
    }
  }

  String name();

  String title();

  Kind kind();

  /// A value with its unit.
  String text(double value);

  /// Whether the warm-up may take minutes; see [JitWarmUp#untilSteady].
  default boolean needsSteadyState() {
    return false;
  }
}
