package io.lumeo.tuning;

import io.lumeo.forecasts.TuningResult;
import java.util.List;

/// The results and recommendations of one benchmark.
///
/// @param kind `chunk-size`, `snapshot-cost`, `layout`
/// @param results as stored in the baseline database
public record Study(String kind, List<TuningResult> results, List<Recommendation> recommendations) {
  public Study {
    results = List.copyOf(results);
    recommendations = List.copyOf(recommendations);
  }
}
