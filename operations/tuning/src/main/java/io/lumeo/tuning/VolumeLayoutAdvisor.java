package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import io.lumeo.tuning.CandidateComparison.Candidate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/// Recommends a volume layout from measurements. Pure. A more complex layout must be more than 5 %
/// faster.
final class VolumeLayoutAdvisor {
  private static final double NEAR_BEST_RATIO = 0.95;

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

  private record UseCase(String description, FioWorkload workload) {}

  private static final List<UseCase> USES =
      List.of(
          new UseCase("sequential reads", FioWorkload.READ_SEQUENTIAL),
          new UseCase("sequential writes", FioWorkload.WRITE_SEQUENTIAL),
          new UseCase("random reads", FioWorkload.READ_RANDOM),
          new UseCase("random writes", FioWorkload.OVERWRITE_RANDOM));

  private VolumeLayoutAdvisor() {}

  static List<TuningVerdict> of(List<TuningResult> results) {
    var recommendations = new ArrayList<TuningVerdict>();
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
        .map(result -> Candidate.of(result.parameters().getOrDefault("layout", ""), result))
        .sorted(Comparator.comparingInt(candidate -> SIMPLEST_FIRST.indexOf(candidate.name())))
        .toList();
  }

  private static TuningVerdict recommend(UseCase use, List<Candidate> candidates) {
    var simplest = candidates.getFirst();
    var figures =
        candidates.stream()
            .map(one ->
                one.name()
                    + " "
                    + TuningResultFormatter.withInterval(
                        one, iops -> TuningResultFormatter.times(iops / simplest.rate())))
            .toList();
    return new CandidateComparison(candidates, NEAR_BEST_RATIO)
        .verdict(
            use.description,
            List.of("relative to %s: %s".formatted(simplest.name(), String.join(", ", figures))),
            choice -> List.of(CAVEATS.getOrDefault(choice.name(), "")));
  }
}
