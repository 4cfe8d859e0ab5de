package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/// Recommends a volume layout from measurements. Pure. A more complex layout must be more than 5 %
/// faster.
final class VolumeLayoutAdvisor {
  private static final double MIN_SPEEDUP = 1.05;

  private static final List<String> SIMPLEST_FIRST =
      List.of("linear", "thin", "striped", "mirrored", "thin-fast-metadata");

  private static final Map<String, String> CAVEATS =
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

  private record UseCase(String description, FioWorkload workload, String figure) {}

  private static final List<UseCase> USES =
      List.of(
          new UseCase("sequential reads", FioWorkload.READ_SEQUENTIAL, "read_bytes_per_second"),
          new UseCase("sequential writes", FioWorkload.WRITE_SEQUENTIAL, "write_bytes_per_second"),
          new UseCase("random reads", FioWorkload.READ_RANDOM, "read_iops"),
          new UseCase("random writes", FioWorkload.OVERWRITE_RANDOM, "write_iops"));

  private record Candidate(String layout, double score) {}

  private VolumeLayoutAdvisor() {}

  static List<TuningRecommendation> of(List<TuningResult> results) {
    var recommendations = new ArrayList<TuningRecommendation>();
    for (var use : USES) {
      var candidates = candidates(results, use);
      if (candidates.size() > 1) {
        recommendations.add(recommend(use, candidates));
      }
    }
    return recommendations;
  }

  private static List<Candidate> candidates(List<TuningResult> results, UseCase use) {
    return results.stream()
        .filter(result -> use.workload.label().equals(result.parameters().get("workload")))
        .map(result ->
            new Candidate(
                result.parameters().getOrDefault("layout", ""),
                result.figures().getOrDefault(use.figure, 0.0)))
        .sorted(Comparator.comparingInt(candidate -> SIMPLEST_FIRST.indexOf(candidate.layout)))
        .toList();
  }

  private static TuningRecommendation recommend(UseCase use, List<Candidate> candidates) {
    var choice = candidates.getFirst();
    for (var candidate : candidates) {
      if (candidate.score > choice.score * MIN_SPEEDUP) {
        choice = candidate;
      }
    }
    var simplest = candidates.getFirst();
    var figures =
        candidates.stream()
            .map(candidate ->
                "%s %s"
                    .formatted(
                        candidate.layout,
                        TuningResultFormatter.times(candidate.score / simplest.score)))
            .toList();
    return new TuningRecommendation(
        use.description,
        choice.layout,
        List.of(
            "relative to %s: %s".formatted(simplest.layout, String.join(", ", figures)),
            CAVEATS.getOrDefault(choice.layout, "")));
  }
}
