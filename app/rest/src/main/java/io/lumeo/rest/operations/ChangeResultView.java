package io.lumeo.rest.operations;

import io.lumeo.http.CallerIdentity;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.storage.plan.PlanView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// The result of a change to a system, or of its dry run.
///
/// @param plan the steps with their commands, undo steps and data loss, as printed by `--dry-run`
/// @param volumes the UUIDs of the created or changed volumes
/// @param created the UUIDs of the new volumes
/// @param effects the completed effects
/// @param pending the deferred effects and their triggers
public record ChangeResultView(
    PlanView plan,
    Result result,
    List<String> volumes,
    List<String> created,
    List<String> effects,
    List<String> pending) {

  /// The outcome of a change.
  public enum Result {
    /// The change was only planned.
    DRY_RUN,
    DONE,
    /// The system was already in the requested state.
    UNCHANGED,
    /// Part of the change is deferred.
    DELAYED,
    /// The change was rolled back.
    UNDONE
  }

  static ChangeResultView of(ChangeSetResult report, CallerIdentity caller, Instant begunAt) {
    var ended = report.results().getFirst();
    var plan = ended.view();
    // A token restricted to some volumes must not see policies.
    if (!report.deselections().isEmpty() && caller.canAccess(List.of("policies"))) {
      var notes = new ArrayList<>(plan.notes());
      for (var lost : report.deselections()) {
        notes.add(
            ("policy '%s' selects volumes by name and will not snapshot '%s'; update the"
                    + " policy's volumes")
                .formatted(lost.policy(), lost.newName()));
      }
      plan = plan.withNotes(notes);
    }
    if (ended.outcome().isEmpty()) {
      return new ChangeResultView(plan, Result.DRY_RUN, List.of(), List.of(), List.of(), List.of());
    }
    var outcome = ended.outcome().get();
    var created = new ArrayList<>(outcome.volumes());
    ended
        .inventory()
        .ifPresent(before -> before.volumes().forEach(old -> created.remove(old.uuid())));
    var result =
        switch (outcome.result()) {
          case DONE -> Result.DONE;
          case UNCHANGED -> Result.UNCHANGED;
          case DELAYED -> Result.DELAYED;
          case UNDONE -> Result.UNDONE;
        };
    return new ChangeResultView(
        plan.appliedAt(begunAt),
        result,
        outcome.volumes(),
        created,
        outcome.effects(),
        outcome.pending());
  }
}
