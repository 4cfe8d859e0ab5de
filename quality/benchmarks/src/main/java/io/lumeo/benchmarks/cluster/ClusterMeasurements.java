package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.Medians;
import io.lumeo.benchmarks.cluster.BenchmarkCase.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The results of all clusters for one benchmark case, measured alternately.
final class ClusterMeasurements<R extends BenchmarkCase> {
  /// The number of measured rounds, excluding an optional warm-up.
  private static final int COUNT = 3;

  private final R row;
  private final String ours;

  /// The values by system name, for the systems that support this case.
  private final Map<String, List<Double>> values = new HashMap<>();

  private ClusterMeasurements(R row, String ours) {
    this.row = row;
    this.ours = ours;
  }

  /// Measures a case on all systems.
  ///
  /// @param all the systems, Lumeo first
  static <R extends BenchmarkCase> ClusterMeasurements<R> of(
      R row, List<ClusterBenchmarkTarget<? super R>> all) throws IOException, InterruptedException {
    var rounds = new ClusterMeasurements<>(row, all.getFirst().name());
    var able = all.stream().filter(one -> one.unsupportedReason(row).isEmpty()).toList();
    boolean once = row.kind() == Kind.ONCE;
    for (int round = once || row.kind() == Kind.LONG_TIME ? 0 : -1;
        round < (once ? 1 : COUNT);
        round++) {
      for (var one : able) {
        BenchmarkSubprocess.run(
            "sync"); // so that the previous system's dirty pages do not affect this one
        double value = one.measure(row);
        BenchmarkProgressLog.print(
            "%-52s %-20s %14s".formatted(row.title(), one.name(), row.text(value)));
        if (round >= 0) {
          rounds.values.computeIfAbsent(one.name(), _ -> new ArrayList<>()).add(value);
        }
      }
    }
    return rounds;
  }

  double ourMedian() {
    return Medians.median(ourValues());
  }

  /// Compares Lumeo with a peer. The target is parity.
  BenchmarkResult beside(ClusterBenchmarkTarget<? super R> peer) {
    return beside(peer, row.kind() == Kind.RATE ? new Target.AtLeast(1) : new Target.AtMost(1));
  }

  BenchmarkResult beside(ClusterBenchmarkTarget<? super R> peer, Target target) {
    var what = row.title() + " : " + peer.name();
    var ourText = row.text(ourMedian());
    var theirs = values.get(peer.name());
    if (theirs == null) {
      var measured = ourText + "; " + peer.unsupportedReason(row).orElseThrow();
      return new BenchmarkResult(what, measured, Double.NaN, "", new Target.None());
    }
    var measured = ourText + " beside " + row.text(Medians.median(theirs));
    return new BenchmarkResult(what, measured, Medians.ofRatios(ourValues(), theirs), "×", target);
  }

  private List<Double> ourValues() {
    return requireNonNull(values.get(ours));
  }
}
