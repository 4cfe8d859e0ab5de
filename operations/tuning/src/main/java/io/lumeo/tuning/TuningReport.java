package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import java.util.ArrayList;
import java.util.List;

/// The results and recommendations of one benchmark.
///
/// @param kind `chunk-size`, `snapshot-cost`, `layout`
/// @param results as stored in the baseline database
/// @param inconclusive the use cases that have no recommendation
public record TuningReport(
    String kind,
    List<TuningResult> results,
    List<TuningRecommendation> recommendations,
    List<InconclusiveComparison> inconclusive) {
  public TuningReport {
    results = List.copyOf(results);
    recommendations = List.copyOf(recommendations);
    inconclusive = List.copyOf(inconclusive);
  }

  static TuningReport of(String kind, List<TuningResult> results, List<TuningVerdict> verdicts) {
    var recommendations = new ArrayList<TuningRecommendation>();
    var inconclusive = new ArrayList<InconclusiveComparison>();
    for (var verdict : verdicts) {
      switch (verdict) {
        case TuningRecommendation recommendation -> recommendations.add(recommendation);
        case InconclusiveComparison comparison -> inconclusive.add(comparison);
      }
    }
    return new TuningReport(kind, results, recommendations, inconclusive);
  }
}
