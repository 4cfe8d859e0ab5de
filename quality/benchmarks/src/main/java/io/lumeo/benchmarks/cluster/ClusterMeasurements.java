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
  /// How many count; one more before them may warm up.
  private static final int COUNT = 3;

  private final R row;
  private final String ours;

  /// By the names of those who have any for this row.
  private final Map<String, List<Double>> values = new HashMap<>();

  private ClusterMeasurements(R row, String ours) {
    this.row = row;
    this.ours = ours;
  }

  /// Measures.
  ///
  /// @param all ours first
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
            "sync"); // nobody pays for what the one before has left in the page cache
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

  /// With the aim of being no worse.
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
