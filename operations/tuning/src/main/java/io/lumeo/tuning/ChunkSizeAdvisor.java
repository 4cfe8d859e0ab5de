package io.lumeo.tuning;

import static io.lumeo.common.text.HumanFormat.bytes;

import io.lumeo.forecasts.TuningResult;
import io.lumeo.tuning.CandidateComparison.Candidate;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Recommends a thin pool's chunk size from measurements. Pure, so it also works on stored results.
///
/// Small chunks waste less when writes are scattered and snapshots many; large ones need less
/// metadata and are provisioned less often. Of the candidates within a tenth of the best, the
/// smallest is taken for scattered writes and the largest for sequential ones.
final class ChunkSizeAdvisor {
  private static final double NEAR_BEST_RATIO = 0.9;
  private static final int METADATA_BYTES_PER_CHUNK = 64;
  private static final double MAX_METADATA_BYTES = 15.81 * (1L << 30);

  /// A pool's intended workload.
  private enum UseCase {
    SNAPSHOTS(
        "random writes with snapshots (databases, virtual machines)",
        FioWorkload.WRITE_AFTER_SNAPSHOT,
        false),
    RANDOM("random writes without snapshots", FioWorkload.FIRST_WRITE_RANDOM, false),
    SEQUENTIAL("sequential writes (backups, media)", FioWorkload.FIRST_WRITE_SEQUENTIAL, true);

    private final String description;
    private final FioWorkload workload;
    private final boolean prefersLarge;

    UseCase(String description, FioWorkload workload, boolean prefersLarge) {
      this.description = description;
      this.workload = workload;
      this.prefersLarge = prefersLarge;
    }
  }

  private ChunkSizeAdvisor() {}

  static List<TuningVerdict> recommend(List<TuningResult> results) {
    return List.of(UseCase.values()).stream()
        .flatMap(use -> recommend(use, results).stream())
        .toList();
  }

  private static Optional<TuningVerdict> recommend(UseCase use, List<TuningResult> results) {
    var candidates =
        results.stream()
            .filter(result -> isOf(result, use.workload))
            .map(result -> Candidate.of(result.parameters().getOrDefault("chunk", "0k"), result))
            .sorted(Comparator.comparingLong(one -> TuningResultFormatter.parseChunk(one.name())))
            .toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    var figures =
        candidates.stream()
            .map(one ->
                one.name() + " " + TuningResultFormatter.withInterval(one, iops -> rate(use, iops)))
            .toList();
    var comparison =
        new CandidateComparison(
            use.prefersLarge ? candidates.reversed() : candidates, NEAR_BEST_RATIO);
    return Optional.of(
        comparison.verdict(
            use.description,
            List.of("%s: %s".formatted(use.workload.label(), String.join(", ", figures))),
            choice -> reasons(use, choice.name(), comparison.fastest().name(), results)));
  }

  private static boolean isOf(TuningResult result, FioWorkload workload) {
    return workload.label().equals(result.parameters().get("workload"));
  }

  private static List<String> reasons(
      UseCase use, String choice, String fastest, List<TuningResult> results) {
    long chunkBytes = TuningResultFormatter.parseChunk(choice);
    return List.of(
        choice.equals(fastest)
            ? "%s is the fastest".formatted(choice)
            : "%s is within 10 %% of %s, the fastest, and %s"
                .formatted(
                    choice,
                    fastest,
                    use.prefersLarge ? "needs less metadata" : "wastes less space"),
        "scattered 4 KiB writes allocate %s times their size"
            .formatted(TuningResultFormatter.number(spaceRatio(choice, results))),
        String.format(
            Locale.ROOT,
            "each TiB needs %s of metadata, which limits a pool to %s",
            bytes((double) (1L << 40) / chunkBytes * METADATA_BYTES_PER_CHUNK),
            bytes(MAX_METADATA_BYTES / METADATA_BYTES_PER_CHUNK * chunkBytes)));
  }

  private static double spaceRatio(String chunk, List<TuningResult> results) {
    return results.stream()
        .filter(result -> isOf(result, FioWorkload.FIRST_WRITE_RANDOM))
        .filter(result -> chunk.equals(result.parameters().get("chunk")))
        .mapToDouble(result -> result.figures().getOrDefault("space_ratio", 0.0))
        .findFirst()
        .orElse(0);
  }

  private static String rate(UseCase use, double iops) {
    return use == UseCase.SEQUENTIAL
        ? bytes(iops * use.workload.blockBytes()) + "/s"
        : TuningResultFormatter.number(iops) + "/s";
  }
}
