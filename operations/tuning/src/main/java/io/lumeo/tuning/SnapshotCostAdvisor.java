package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import io.lumeo.tuning.CandidateComparison.Candidate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Summarizes the measured cost of snapshots on random writes. Pure.
final class SnapshotCostAdvisor {
  private static final List<String> PREFERRED_FIRST = List.of("thin", "classic");

  /// Within this share of the other, two kinds are called equal.
  private static final double EQUAL = 0.95;

  private SnapshotCostAdvisor() {}

  static List<TuningVerdict> recommend(List<TuningResult> results) {
    return Stream.of(
            recommend("one snapshot at a time", results, 1),
            recommend("several snapshots", results, 2))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<TuningVerdict> recommend(
      String use, List<TuningResult> results, int snapshots) {
    var candidates = new ArrayList<Candidate>();
    var figures = new ArrayList<String>();
    for (var kind : PREFERRED_FIRST) {
      var first = relativeRate(results, kind, FioWorkload.WRITE_AFTER_SNAPSHOT, snapshots);
      var again = relativeRate(results, kind, FioWorkload.WRITE_AGAIN, snapshots);
      if (first.isEmpty() || again.isEmpty()) {
        return Optional.empty();
      }
      candidates.add(first.get());
      figures.add(
          "with %d %s snapshot%s, random first writes run at %s the baseline rate, and rewrites at %s"
              .formatted(
                  snapshots,
                  kind,
                  snapshots == 1 ? "" : "s",
                  TuningResultFormatter.withInterval(first.get(), TuningResultFormatter::times),
                  TuningResultFormatter.withInterval(again.get(), TuningResultFormatter::times)));
    }
    var caveat =
        "a classic snapshot is lost if it overflows; a thin snapshot allocates from its pool";
    return Optional.of(
        new CandidateComparison(candidates, EQUAL).verdict(use, figures, _ -> List.of(caveat)));
  }

  /// Returns the write rate with this many snapshots relative to none.
  private static Optional<Candidate> relativeRate(
      List<TuningResult> results, String kind, FioWorkload workload, int snapshots) {
    return find(results, kind, workload, 0)
        .flatMap(without ->
            find(results, kind, workload, snapshots)
                .map(with ->
                    new Candidate(
                        kind,
                        with.iops() / without.iops(),
                        with.iopsInterval()
                            .flatMap(range -> without.iopsInterval().map(range::dividedBy)))));
  }

  private static Optional<TuningResult> find(
      List<TuningResult> results, String kind, FioWorkload workload, int snapshots) {
    return results.stream()
        .filter(result -> kind.equals(result.parameters().get("snapshot")))
        .filter(result -> workload.label().equals(result.parameters().get("workload")))
        .filter(result -> Integer.toString(snapshots).equals(result.parameters().get("snapshots")))
        .filter(result -> result.iops() > 0)
        .findFirst();
  }
}
