package io.lumeo.service;

import io.lumeo.changes.ChangeResult;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PlanView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The plans of a request and, unless it was a dry run, their outcomes.
///
/// @param summary one sentence about the result, or null
/// @param hints what the caller may want to do next
/// @param idlePolicies the policies whose last volume on this system was deleted
/// @param deselections the policies that no longer select a renamed volume
public record ChangeSetResult(
    List<ChangeResult> results,
    @Nullable String summary,
    List<Remedy> hints,
    List<String> idlePolicies,
    List<Deselection> deselections) {
  /// A policy that selects by name and does not match the new name of a volume.
  public record Deselection(String policy, String newName, Remedy remedy) {}

  public ChangeSetResult(List<ChangeResult> results) {
    this(results, null, List.of(), List.of(), List.of());
  }

  public List<PlanView> plans() {
    return results.stream().map(ChangeResult::view).toList();
  }

  /// Returns the outcomes of the applied plans; empty in a dry run.
  public List<PlanOutcome> outcomes() {
    return results.stream().flatMap(result -> result.outcome().stream()).toList();
  }

  /// Returns a copy with other deselections.
  public ChangeSetResult withDeselections(List<Deselection> deselections) {
    return new ChangeSetResult(results, summary, hints, idlePolicies, deselections);
  }
}
