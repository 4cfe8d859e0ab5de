package io.lumeo.tuning;

import static io.lumeo.common.text.HumanFormat.approximateBytes;

import io.lumeo.forecasts.TuningResult;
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
        "write_iops",
        false),
    RANDOM("random writes without snapshots", FioWorkload.FIRST_WRITE_RANDOM, "write_iops", false),
    SEQUENTIAL(
        "sequential writes (backups, media)",
        FioWorkload.FIRST_WRITE_SEQUENTIAL,
        "write_bytes_per_second",
        true);

    private final String description;
    private final FioWorkload workload;
    private final String figure;
    private final boolean prefersLarge;

    UseCase(String description, FioWorkload workload, String figure, boolean prefersLarge) {
      this.description = description;
      this.workload = workload;
      this.figure = figure;
      this.prefersLarge = prefersLarge;
    }
  }

  private record Candidate(String chunk, long bytes, double score, double spaceRatio) {}

  private ChunkSizeAdvisor() {}

  static List<TuningRecommendation> recommend(List<TuningResult> results) {
    return List.of(UseCase.values()).stream()
        .flatMap(use -> recommend(use, results).stream())
        .toList();
  }

  private static Optional<TuningRecommendation> recommend(UseCase use, List<TuningResult> results) {
    var candidates =
        results.stream()
            .filter(result -> isOf(result, use.workload))
            .map(result -> candidate(result, use, results))
            .sorted(Comparator.comparingLong(Candidate::bytes))
            .toList();
    var best = candidates.stream().max(Comparator.comparingDouble(Candidate::score));
    if (best.isEmpty()) {
      return Optional.empty();
    }
    var good =
        candidates.stream()
            .filter(candidate -> candidate.score >= NEAR_BEST_RATIO * best.get().score)
            .toList();
    var choice = use.prefersLarge ? good.getLast() : good.getFirst();
    return Optional.of(
        new TuningRecommendation(
            use.description, choice.chunk, reasons(use, choice, best.get(), candidates)));
  }

  private static boolean isOf(TuningResult result, FioWorkload workload) {
    return workload.label().equals(result.parameters().get("workload"));
  }

  private static Candidate candidate(TuningResult result, UseCase use, List<TuningResult> all) {
    var chunk = result.parameters().getOrDefault("chunk", "0k");
    var space =
        all.stream()
            .filter(other -> isOf(other, FioWorkload.FIRST_WRITE_RANDOM))
            .filter(other -> chunk.equals(other.parameters().get("chunk")))
            .mapToDouble(other -> other.figures().getOrDefault("space_ratio", 0.0))
            .findFirst()
            .orElse(0);
    return new Candidate(
        chunk,
        TuningResultFormatter.parseChunk(chunk),
        result.figures().getOrDefault(use.figure, 0.0),
        space);
  }

  private static List<String> reasons(
      UseCase use, Candidate choice, Candidate best, List<Candidate> all) {
    var figures =
        all.stream()
            .map(candidate -> candidate.chunk + " " + figure(use, candidate.score))
            .toList();
    return List.of(
        "%s: %s".formatted(use.workload.label(), String.join(", ", figures)),
        choice.equals(best)
            ? "%s is the fastest".formatted(choice.chunk)
            : "%s is within 10 %% of %s, the fastest, and %s"
                .formatted(
                    choice.chunk,
                    best.chunk,
                    use.prefersLarge ? "needs less metadata" : "wastes less space"),
        "scattered 4 KiB writes allocate %s times their size"
            .formatted(TuningResultFormatter.number(choice.spaceRatio)),
        String.format(
            Locale.ROOT,
            "each TiB needs %s of metadata, which limits a pool to %s",
            approximateBytes((double) (1L << 40) / choice.bytes * METADATA_BYTES_PER_CHUNK),
            approximateBytes(MAX_METADATA_BYTES / METADATA_BYTES_PER_CHUNK * choice.bytes)));
  }

  private static String figure(UseCase use, double score) {
    return use.figure.endsWith("iops")
        ? TuningResultFormatter.number(score) + "/s"
        : approximateBytes(score) + "/s";
  }
}
