package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import java.util.List;

/// The results and recommendations of one benchmark.
///
/// @param kind `chunk-size`, `snapshot-cost`, `layout`
/// @param results as stored in the baseline database
public record TuningReport(
    String kind, List<TuningResult> results, List<TuningRecommendation> recommendations) {
  public TuningReport {
    results = List.copyOf(results);
    recommendations = List.copyOf(recommendations);
  }
}
