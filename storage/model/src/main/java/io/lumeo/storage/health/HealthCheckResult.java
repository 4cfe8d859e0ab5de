package io.lumeo.storage.health;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import java.util.List;

/// The result of a system's health checks.
///
/// @param inventory the inventory that was checked
public record HealthCheckResult(
    Inventory inventory, List<Problem> problems, List<Exemption> exemptions) {
  /// States that a pool or volume does not have a problem, although its figures suggest it.
  public record Exemption(ProblemCode code, String subjectId) {}

  public HealthCheckResult {
    problems = List.copyOf(problems);
    exemptions = List.copyOf(exemptions);
  }

  public HealthCheckResult(Inventory inventory, List<Problem> problems) {
    this(inventory, problems, List.of());
  }
}
