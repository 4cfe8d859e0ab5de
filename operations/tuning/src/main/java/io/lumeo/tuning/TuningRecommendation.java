package io.lumeo.tuning;

import java.util.List;

/// A recommended setting with its reasons.
///
/// @param use the use case: `sequential writes`
/// @param choice the setting: `256k`, `striped`
/// @param reasons one sentence each, with figures
public record TuningRecommendation(String use, String choice, List<String> reasons)
    implements TuningVerdict {
  public TuningRecommendation {
    reasons = List.copyOf(reasons);
  }
}
