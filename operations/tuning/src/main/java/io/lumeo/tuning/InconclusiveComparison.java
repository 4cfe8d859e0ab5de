package io.lumeo.tuning;

import java.util.List;

/// A use case for which the rounds of a benchmark support no recommendation.
///
/// @param use the use case: `sequential writes`
/// @param reasons the figures, why they do not suffice, and what to do
public record InconclusiveComparison(String use, List<String> reasons) implements TuningVerdict {
  public InconclusiveComparison {
    reasons = List.copyOf(reasons);
  }
}
