package io.lumeo.rest.operations;

import io.lumeo.changes.ChangeResult;
import io.lumeo.http.CallerIdentity;
import io.lumeo.problem.Message;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.storage.plan.DataLossWarning;
import io.lumeo.storage.plan.PlanView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The result of a change to a system, or of its dry run.
///
/// @param plan the steps with their commands, undo steps and data loss, as printed by `--dry-run`
/// @param volumes the UUIDs of the created or changed volumes
/// @param created the UUIDs of the new volumes
/// @param effects the completed effects
/// @param pending the deferred effects and their triggers
/// @param messages the texts of the plan with their templates, in any order, for translation
public record ChangeResultView(
    PlanView plan,
    Result result,
    List<String> volumes,
    List<String> created,
    List<String> effects,
    List<String> pending,
    List<Message> messages) {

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
    var described = ended.plan();
    // A token restricted to some volumes must not see policies.
    if (!report.deselections().isEmpty() && caller.canAccess(List.of("policies"))) {

      for (var lost : report.deselections()) {
        described =
            described.withNote(
                Message.of(
                    "policy '%s' selects volumes by name and will not snapshot '%s'; update the"
                        + " policy's volumes",
                    lost.policy(), lost.newName()));
      }
    }
    var plan = new ChangeResult(described, ended.inventory(), ended.outcome()).view();
    var loss = ended.inventory().flatMap(seen -> DataLossWarning.of(ended.plan().change(), seen));
    var messages =
        Stream.concat(Stream.ofNullable(described.messages()).flatMap(List::stream), loss.stream())
            .toList();
    if (ended.outcome().isEmpty()) {
      return new ChangeResultView(
          plan, Result.DRY_RUN, List.of(), List.of(), List.of(), List.of(), messages);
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
        outcome.pending(),
        messages);
  }
}
