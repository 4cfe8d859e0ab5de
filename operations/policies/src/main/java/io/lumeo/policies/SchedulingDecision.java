package io.lumeo.policies;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The scheduler's decision: the run to start now, the runs to skip, and the next due time.
///
/// @param run the scheduled instant of the run to start, or null if none is due
/// @param skips the skipped runs, to be logged and counted
/// @param handledUpTo the last instant that this decision covers; pass it to the next call
/// @param nextDueAt when the next run is due
public record SchedulingDecision(
    @Nullable Instant run, List<SkippedRuns> skips, Instant handledUpTo, Instant nextDueAt) {

  public SchedulingDecision {
    skips = List.copyOf(skips);
  }

  /// A range of skipped runs.
  ///
  /// @param count their number, at least 1; a lower bound if `more` is set
  /// @param reason one sentence
  public record SkippedRuns(Instant first, Instant last, int count, boolean more, String reason) {}
}
