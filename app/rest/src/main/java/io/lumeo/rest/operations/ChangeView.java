package io.lumeo.rest.operations;

import io.lumeo.common.json.Records;
import io.lumeo.http.Caller;
import io.lumeo.service.ChangeReport;
import io.lumeo.storage.plan.PlanView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// The result of a change to a system, or of its dry run.
///
/// @param plan the steps with their exact commands, what takes them back, and what is lost; the
///   same as the command line's `--dry-run` prints
/// @param volumes the uuids of what was made or changed
/// @param created those of them that are new
/// @param effects what is different now
/// @param pending what will only happen later, and what brings it about
public record ChangeView(
    PlanView plan,
    Result result,
    List<String> volumes,
    List<String> created,
    List<String> effects,
    List<String> pending) {

  /// How it went.
  public enum Result {
    /// It was only asked what would be done.
    WOULD,
    DONE,
    /// It was so already.
    UNCHANGED,
    /// Done as far as can be: the rest waits for something.
    DELAYED,
    /// Begun, and taken back.
    UNDONE
  }

  static ChangeView of(ChangeReport report, Caller caller, Instant begunAt) {
    var ended = report.results().getFirst();
    var plan = ended.view();
    // A token for some volumes learns nothing of policies.
    if (!report.deselections().isEmpty() && caller.reaches(List.of("policies"))) {
      var notes = new ArrayList<>(plan.notes());
      for (var lost : report.deselections()) {
        notes.add(
            "policy '%s' selects by name, and takes no snapshots of '%s'; change the volumes of that policy"
                .formatted(lost.policy(), lost.newName()));
      }
      plan = Records.with(plan, "notes", notes);
    }
    if (ended.outcome().isEmpty()) {
      return new ChangeView(plan, Result.WOULD, List.of(), List.of(), List.of(), List.of());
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
    return new ChangeView(
        plan.appliedAt(begunAt),
        result,
        outcome.volumes(),
        created,
        outcome.effects(),
        outcome.pending());
  }
}
