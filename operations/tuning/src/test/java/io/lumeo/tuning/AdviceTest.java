package io.lumeo.tuning;

import static io.lumeo.common.text.HumanFormat.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.forecasts.TuningResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Tests recommendations from fixed measurements.
class AdviceTest {

  private static TuningResult result(
      String kind, Map<String, String> parameters, Map<String, Double> figures) {
    var all = new TreeMap<>(figures);
    double iops = figures.getOrDefault("write_iops", figures.getOrDefault("read_iops", 0.0));
    all.put(TuningResult.LOW_IOPS, iops * 0.99);
    all.put(TuningResult.HIGH_IOPS, iops * 1.01);
    return new TuningResult(kind, new TreeMap<>(parameters), all, "here", Instant.EPOCH);
  }

  private static List<TuningRecommendation> conclusive(List<TuningVerdict> verdicts) {
    var report = TuningReport.of("any", List.of(), verdicts);
    assertThat(report.inconclusive()).isEmpty();
    return report.recommendations();
  }

  // --- chunks

  private static void chunk(
      List<TuningResult> results, String chunk, double after, double first, double sequential) {
    results.add(
        result(
            "chunk-size",
            Map.of("chunk", chunk, "workload", "write-after-snapshot"),
            Map.of("write_iops", after)));
    results.add(
        result(
            "chunk-size",
            Map.of("chunk", chunk, "workload", "first-write-random"),
            Map.of(
                "write_iops",
                first,
                "space_ratio",
                TuningResultFormatter.parseChunk(chunk) / 4096.0)));
    results.add(
        result(
            "chunk-size",
            Map.of("chunk", chunk, "workload", "first-write-sequential"),
            Map.of("write_iops", sequential / (256 << 10))));
  }

  @Test
  void smallChunksForScatteredWritesAndLargeOnesForSequentialOnes() {
    var results = new ArrayList<TuningResult>();
    chunk(results, "1m", 200, 2400, 99e6);
    chunk(results, "64k", 950, 2500, 50e6);
    chunk(results, "256k", 1000, 2450, 100e6);
    var advice = conclusive(ChunkSizeAdvisor.recommend(results));
    assertThat(advice).extracting(TuningRecommendation::choice).containsExactly("64k", "64k", "1m");
    assertThat(advice.getFirst().use()).contains("databases");
    assertThat(advice.getFirst().reasons())
        .containsExactly(
            "write-after-snapshot: 64k 950/s (941/s to 960/s), 256k 1000/s (990/s to 1010/s), 1m 200/s (198/s to 202/s)",
            "64k is within 10 % of 256k, the fastest, and wastes less space",
            "scattered 4 KiB writes allocate 16 times their size",
            "each TiB needs 1 GiB of metadata, which limits a pool to 15.8 TiB");
    assertThat(advice.getLast().reasons())
        .contains("1m is within 10 % of 256k, the fastest, and needs less metadata")
        .anyMatch(line ->
            line.startsWith(
                "first-write-sequential: 64k 47.6 MiB/s (47.2 MiB/s to 48.1 MiB/s), 256k 95.3"));
  }

  @Test
  void theFastestIsTakenWhereNoOtherIsNearIt() {
    var results = new ArrayList<TuningResult>();
    chunk(results, "64k", 100, 100, 100);
    chunk(results, "512k", 1000, 1000, 10);
    var advice = conclusive(ChunkSizeAdvisor.recommend(results));
    assertThat(advice)
        .extracting(TuningRecommendation::choice)
        .containsExactly("512k", "512k", "64k");
    assertThat(advice.getFirst().reasons()).contains("512k is the fastest");
  }

  @Test
  void nothingIsRecommendedFromNothing() {
    assertThat(ChunkSizeAdvisor.recommend(List.of())).isEmpty();
    assertThat(SnapshotCostAdvisor.recommend(List.of())).isEmpty();
    assertThat(VolumeLayoutAdvisor.of(List.of())).isEmpty();
  }

  // --- snapshots

  private static void writes(
      List<TuningResult> results, String kind, int snapshots, double first, double again) {
    for (var workload : Map.of("write-after-snapshot", first, "write-again", again).entrySet()) {
      results.add(
          result(
              "snapshot-cost",
              Map.of(
                  "snapshot",
                  kind,
                  "snapshots",
                  Integer.toString(snapshots),
                  "workload",
                  workload.getKey()),
              Map.of("write_iops", workload.getValue())));
    }
  }

  @Test
  void theKindOfSnapshotThatCostsLessIsRecommended() {
    var results = new ArrayList<TuningResult>();
    writes(results, "classic", 0, 1000, 1000);
    writes(results, "classic", 1, 250, 900);
    writes(results, "classic", 2, 100, 800);
    writes(results, "thin", 0, 900, 900);
    writes(results, "thin", 1, 450, 900);
    writes(results, "thin", 2, 450, 900);
    var advice = conclusive(SnapshotCostAdvisor.recommend(results));
    assertThat(advice).extracting(TuningRecommendation::choice).containsExactly("thin", "thin");
    assertThat(advice.getFirst().reasons())
        .contains(
            "with 1 classic snapshot, random first writes run at 0.25× (0.25× to 0.26×) the baseline rate,"
                + " and rewrites at 0.90× (0.88× to 0.92×)",
            "with 1 thin snapshot, random first writes run at 0.50× (0.49× to 0.51×) the baseline rate, and"
                + " rewrites at 1.00× (0.98× to 1.02×)");
    assertThat(advice.getLast().reasons().getFirst()).startsWith("with 2 thin snapshots");
  }

  @Test
  void aClassicOneIsAsGoodWhereItCostsNoMore() {
    var results = new ArrayList<TuningResult>();
    writes(results, "classic", 0, 1000, 1000);
    writes(results, "classic", 1, 800, 900);
    writes(results, "thin", 0, 1000, 900);
    writes(results, "thin", 1, 400, 900);
    assertThat(conclusive(SnapshotCostAdvisor.recommend(results)))
        .extracting(TuningRecommendation::choice)
        .containsExactly("classic");
  }

  @Test
  void singleKindGivesNoRecommendation() {
    var results = new ArrayList<TuningResult>();
    writes(results, "thin", 0, 1000, 900);
    writes(results, "thin", 1, 400, 900);
    assertThat(conclusive(SnapshotCostAdvisor.recommend(results))).isEmpty();
  }

  // --- layouts

  private static void layout(List<TuningResult> results, String layout, double read, double write) {
    results.add(
        result(
            "layout",
            Map.of("layout", layout, "workload", "read-random"),
            Map.of("read_iops", read)));
    results.add(
        result(
            "layout",
            Map.of("layout", layout, "workload", "overwrite-random"),
            Map.of("write_iops", write)));
  }

  @Test
  void aLayoutIsChosenWhenItIsWorthIt() {
    var results = new ArrayList<TuningResult>();
    layout(results, "mirrored", 2100, 700);
    layout(results, "striped", 2050, 1020);
    layout(results, "linear", 1000, 1000);
    layout(results, "thin", 900, 800);
    var advice = conclusive(VolumeLayoutAdvisor.of(results));
    assertThat(advice)
        .extracting(TuningRecommendation::use)
        .containsExactly("random reads", "random writes");
    assertThat(advice)
        .extracting(TuningRecommendation::choice)
        .containsExactly("striped", "linear");
    assertThat(advice.getFirst().reasons())
        .containsExactly(
            "relative to linear: linear 1.00× (0.99× to 1.01×), thin 0.90× (0.89× to 0.91×), striped 2.05× (2.03× to 2.07×), mirrored 2.10× (2.08× to 2.12×)",
            "a striped volume is lost if any of its devices fails, and needs space on all"
                + " of them to grow");
  }

  @Test
  void formatsNumbers() {
    assertThat(bytes(1536)).isEqualTo("1.5 KiB");
    assertThat(bytes(64L << 10)).isEqualTo("64 KiB");
    assertThat(TuningResultFormatter.chunk(64 << 10)).isEqualTo("64k");
    assertThat(TuningResultFormatter.chunk(1 << 20)).isEqualTo("1m");
    assertThat(TuningResultFormatter.parseChunk("1m")).isEqualTo(1 << 20);
    assertThat(TuningResultFormatter.parseChunk("192k")).isEqualTo(192 << 10);
    assertThat(TuningBenchmarkRun.median(new double[] {3, 1, 2})).isEqualTo(2);
    assertThat(TuningBenchmarkRun.median(new double[] {4, 1, 2, 3})).isEqualTo(2.5);
  }
}
