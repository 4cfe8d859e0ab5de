package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/// Recommends a volume layout from measurements. Pure. A more complex layout must be more than 5 %
/// faster.
final class LayoutAdvice {
  private static final double WORTH_IT = 1.05;

  private static final List<String> SIMPLEST_FIRST =
      List.of("linear", "thin", "striped", "mirrored", "thin-fast-metadata");

  private static final Map<String, String> WORTH_KNOWING =
      Map.of(
          "linear",
          "a linear volume is lost if any of its devices fails",
          "striped",
          "a striped volume is lost if any of its devices fails, and needs space on all of"
              + " them to grow",
          "mirrored",
          "a mirrored volume uses twice the space and survives one device failure",
          "thin",
          "a thin volume depends on its pool; monitor the pool's usage",
          "thin-fast-metadata",
          "the pool is lost if its metadata device fails; mirror that device");

  private record Use(String words, Workload workload, String figure) {}

  private static final List<Use> USES =
      List.of(
          new Use("sequential reads", Workload.READ_SEQUENTIAL, "read_bytes_per_second"),
          new Use("sequential writes", Workload.WRITE_SEQUENTIAL, "write_bytes_per_second"),
          new Use("random reads", Workload.READ_RANDOM, "read_iops"),
          new Use("random writes", Workload.OVERWRITE_RANDOM, "write_iops"));

  private record Candidate(String layout, double score) {}

  private LayoutAdvice() {}

  static List<Recommendation> of(List<TuningResult> results) {
    var recommendations = new ArrayList<Recommendation>();
    for (var use : USES) {
      var candidates = candidates(results, use);
      if (candidates.size() > 1) {
        recommendations.add(recommend(use, candidates));
      }
    }
    return recommendations;
  }

  private static List<Candidate> candidates(List<TuningResult> results, Use use) {
    return results.stream()
        .filter(result -> use.workload.label().equals(result.parameters().get("workload")))
        .map(result ->
            new Candidate(
                result.parameters().getOrDefault("layout", ""),
                result.figures().getOrDefault(use.figure, 0.0)))
        .sorted(Comparator.comparingInt(candidate -> SIMPLEST_FIRST.indexOf(candidate.layout)))
        .toList();
  }

  private static Recommendation recommend(Use use, List<Candidate> candidates) {
    var choice = candidates.getFirst();
    for (var candidate : candidates) {
      if (candidate.score > choice.score * WORTH_IT) {
        choice = candidate;
      }
    }
    var simplest = candidates.getFirst();
    var figures =
        candidates.stream()
            .map(candidate ->
                "%s %s".formatted(candidate.layout, Words.times(candidate.score / simplest.score)))
            .toList();
    return new Recommendation(
        use.words,
        choice.layout,
        List.of(
            "relative to %s: %s".formatted(simplest.layout, String.join(", ", figures)),
            WORTH_KNOWING.getOrDefault(choice.layout, "")));
  }
}
