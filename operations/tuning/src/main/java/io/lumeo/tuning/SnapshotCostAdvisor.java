package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;

/// Summarizes the measured cost of snapshots on random writes. Pure.
final class SnapshotCostAdvisor {
  private static final List<String> KINDS = List.of("classic", "thin");

  /// Within this share of the other, two kinds are called equal.
  private static final double EQUAL = 0.95;

  private SnapshotCostAdvisor() {}

  static List<TuningRecommendation> recommend(List<TuningResult> results) {
    var one = relativeIops(results, 1);
    var two = relativeIops(results, 2);
    if (one.size() < KINDS.size()) {
      return List.of();
    }
    var recommendations = new ArrayList<TuningRecommendation>();
    recommendations.add(choice("one snapshot at a time", one, reasons(results, 1)));
    if (two.size() == KINDS.size()) {
      recommendations.add(choice("several snapshots", two, reasons(results, 2)));
    }
    return recommendations;
  }

  /// Returns, for each snapshot kind, the write rate with this many snapshots relative to none.
  private static List<Double> relativeIops(List<TuningResult> results, int snapshots) {
    return KINDS.stream()
        .map(kind -> relativeIops(results, kind, FioWorkload.WRITE_AFTER_SNAPSHOT, snapshots))
        .filter(OptionalDouble::isPresent)
        .map(OptionalDouble::getAsDouble)
        .toList();
  }

  private static TuningRecommendation choice(
      String use, List<Double> relativeIops, List<String> reasons) {
    boolean classicIsAsGood = relativeIops.get(0) * EQUAL >= relativeIops.get(1);
    return new TuningRecommendation(use, classicIsAsGood ? "classic" : "thin", reasons);
  }

  private static List<String> reasons(List<TuningResult> results, int snapshots) {
    var reasons = new ArrayList<String>();
    for (var kind : KINDS) {
      var first = relativeIops(results, kind, FioWorkload.WRITE_AFTER_SNAPSHOT, snapshots);
      var again = relativeIops(results, kind, FioWorkload.WRITE_AGAIN, snapshots);
      if (first.isPresent() && again.isPresent()) {
        reasons.add(
            ("with %d %s snapshot%s, random first writes run at %s the baseline rate, and"
                    + " rewrites at %s")
                .formatted(
                    snapshots,
                    kind,
                    snapshots == 1 ? "" : "s",
                    TuningResultFormatter.times(first.getAsDouble()),
                    TuningResultFormatter.times(again.getAsDouble())));
      }
    }
    reasons.add(
        "a classic snapshot is lost if it overflows; a thin snapshot allocates from its pool");
    return reasons;
  }

  private static OptionalDouble relativeIops(
      List<TuningResult> results, String kind, FioWorkload workload, int snapshots) {
    double without = iops(results, kind, workload, 0);
    double with = iops(results, kind, workload, snapshots);
    return without > 0 && with > 0 ? OptionalDouble.of(with / without) : OptionalDouble.empty();
  }

  private static double iops(
      List<TuningResult> results, String kind, FioWorkload workload, int snapshots) {
    return results.stream()
        .filter(result -> kind.equals(result.parameters().get("snapshot")))
        .filter(result -> workload.label().equals(result.parameters().get("workload")))
        .filter(result -> Integer.toString(snapshots).equals(result.parameters().get("snapshots")))
        .mapToDouble(result -> result.figures().getOrDefault("write_iops", 0.0))
        .findFirst()
        .orElse(0);
  }
}
