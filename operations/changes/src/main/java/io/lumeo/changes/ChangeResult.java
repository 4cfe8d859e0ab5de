package io.lumeo.changes;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PlanView;
import java.util.Optional;

/// The plan of a [ChangeRequest] and its outcome.
///
/// @param inventory the inventory that the plan is based on, if the request had a change factory
/// @param outcome empty in a dry run
public record ChangeResult(
    Plan plan, Optional<Inventory> inventory, Optional<PlanOutcome> outcome) {
  /// The plan as a dry run prints it. What it takes away is known only with an inventory.
  public PlanView view() {
    return inventory.map(seen -> PlanView.of(plan, seen)).orElseGet(() -> PlanView.of(plan));
  }
}
