package io.lumeo.policies;

import java.util.List;

/// The snapshots to keep and to delete, with reasons. A dry run shows the plan and a run executes
/// it.
///
/// @param verdicts one per snapshot, by volume and newest first
/// @param warnings messages for the operator, one sentence each
public record RetentionPlan(List<Verdict> verdicts, List<String> warnings) {

  public RetentionPlan {
    verdicts = List.copyOf(verdicts);
    warnings = List.copyOf(warnings);
  }

  /// The verdict on one snapshot.
  ///
  /// @param reasons at least one, each a sentence without its full stop
  public record Verdict(RetentionCandidate snapshot, boolean keep, List<String> reasons) {

    public Verdict {
      reasons = List.copyOf(reasons);
    }
  }

  /// The snapshots to delete, oldest first, so that an interruption does the least harm.
  public List<RetentionCandidate> deletions() {
    return verdicts.reversed().stream()
        .filter(verdict -> !verdict.keep())
        .map(Verdict::snapshot)
        .toList();
  }

  /// The snapshots to keep.
  public List<RetentionCandidate> kept() {
    return verdicts.stream().filter(Verdict::keep).map(Verdict::snapshot).toList();
  }
}
