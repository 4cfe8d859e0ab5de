package io.lumeo.policies;

import io.lumeo.problem.Message;
import java.util.List;
import java.util.function.Supplier;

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
  /// @param grounds at least one. They are formatted on demand, because a preview needs half a
  ///   million verdicts and shows few
  public record Verdict(
      RetentionCandidate snapshot, boolean keep, List<Supplier<Message>> grounds) {
    public Verdict {
      grounds = List.copyOf(grounds);
    }

    /// Returns the reasons, each a sentence without its full stop.
    public List<Message> messages() {
      return grounds.stream().map(Supplier::get).toList();
    }

    /// Returns the English texts of the [#messages].
    public List<String> reasons() {
      return Message.texts(messages());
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
