package io.lumeo.storage.plan;

import java.util.List;
import java.util.SortedSet;

/// An executable plan: the public [Plan] and the driver's steps behind it.
///
/// @param <S> the driver's step type
/// @param volumes the UUIDs of the existing volumes that it changes
/// @param steps one per step of the plan
public record ExecutablePlan<S>(Plan plan, SortedSet<String> volumes, List<S> steps) {

  /// Keeps a copy of the steps.
  public ExecutablePlan {
    steps = List.copyOf(steps);
  }

  /// Whether `other` has the same pool and the same steps.
  public boolean hasSameSteps(Plan other) {
    return plan.pool().equals(other.pool()) && plan.steps().equals(other.steps());
  }
}
