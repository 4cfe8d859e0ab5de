package io.lumeo.storage.plan;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of applying a plan.
///
/// @param volumes the UUIDs of the created or changed volumes
/// @param effects descriptions of the changes
/// @param pending descriptions of deferred effects and their triggers; empty if there are none
/// @param backup the host path of the metadata backup taken before the change, or null
/// @param difference the effects as numbers, for the audit log
public record PlanOutcome(
    String plan,
    Result result,
    List<String> volumes,
    List<String> effects,
    List<String> pending,
    @Nullable String backup,
    SizeDiff difference) {

  private static final String WARNING = "warning: ";

  /// An outcome without a backup or measurements.
  public PlanOutcome(
      String plan,
      Result result,
      List<String> volumes,
      List<String> effects,
      List<String> pending) {
    this(plan, result, volumes, effects, pending, null, SizeDiff.NONE);
  }

  /// The outcome of resuming or undoing a plan that had already finished.
  public static PlanOutcome alreadyFinished(String plan) {
    return new PlanOutcome(
        plan, Result.UNCHANGED, List.of(), List.of("the plan has already finished"), List.of());
  }

  /// A copy with an additional effect.
  public PlanOutcome withEffect(String effect) {
    var all = new ArrayList<>(effects);
    all.add(effect);
    return new PlanOutcome(plan, result, volumes, all, pending, backup, difference);
  }

  /// A copy with an effect that is shown even where a summary replaces the others.
  public PlanOutcome withWarning(String warning) {
    return withEffect(WARNING + warning);
  }

  /// The effects that are [warnings][#withWarning].
  public List<String> warnings() {
    return effects.stream()
        .filter(effect -> effect.startsWith(WARNING))
        .map(effect -> effect.substring(WARNING.length()))
        .toList();
  }

  public enum Result {
    DONE,
    /// There was nothing to do.
    UNCHANGED,
    /// Applied, but some effects are deferred; see `pending`.
    DELAYED,
    /// Started, could not be finished, and was rolled back.
    UNDONE
  }

  /// Returns a copy with other effects.
  public PlanOutcome withEffects(List<String> effects) {
    return new PlanOutcome(plan, result, volumes, effects, pending, backup, difference);
  }
}
