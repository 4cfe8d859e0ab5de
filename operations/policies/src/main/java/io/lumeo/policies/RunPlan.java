package io.lumeo.policies;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The scheduler's decision: the run to start now, the runs to skip, and when to ask again.
///
/// @param run the scheduled instant of the run to begin, or null when none is due
/// @param skips what was scheduled and will not run, each to be noted and counted
/// @param handledUpTo everything scheduled up to here is settled by this plan: what the next call
///   is to be given
/// @param lookAgainAt when the next run is due
public record RunPlan(
    @Nullable Instant run, List<Skip> skips, Instant handledUpTo, Instant lookAgainAt) {

  public RunPlan {
    skips = List.copyOf(skips);
  }

  /// Scheduled instants that pass without a run.
  ///
  /// @param count how many they are, at least 1; when `more`, there are others in between
  /// @param reason why, in one sentence
  public record Skip(Instant first, Instant last, int count, boolean more, String reason) {}
}
