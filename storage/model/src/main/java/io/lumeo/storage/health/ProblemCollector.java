package io.lumeo.storage.health;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.util.ArrayList;
import java.util.List;

/// Collects the problems that health checks find in one inventory. A problem has the default
/// severity of its code, or [Severity#INFO] if `isNote` is set. Not thread-safe.
public final class ProblemCollector {
  private final Inventory inventory;
  private final List<Problem> problems = new ArrayList<>();
  private final List<HealthCheckResult.Exemption> exemptions = new ArrayList<>();

  public ProblemCollector(Inventory inventory) {
    this.inventory = inventory;
  }

  /// Adds a problem of a pool.
  public void add(ProblemCode code, Pool pool, String detail, List<Remedy> remedies) {
    add(code, pool, false, detail, remedies);
  }

  public void add(
      ProblemCode code, Pool pool, boolean isNote, String detail, List<Remedy> remedies) {
    add(problem(code, isNote, detail, remedies).withSubject(inventory.nameOf(pool), pool.uuid()));
  }

  /// Adds a problem of a volume.
  public void add(ProblemCode code, Volume volume, String detail, List<Remedy> remedies) {
    add(code, volume, false, detail, remedies);
  }

  public void add(
      ProblemCode code, Volume volume, boolean isNote, String detail, List<Remedy> remedies) {
    add(
        problem(code, isNote, detail, remedies)
            .withSubject(inventory.nameOf(volume), volume.uuid()));
  }

  /// Adds a problem of a device, a directory or the whole system.
  public void add(ProblemCode code, String subject, String detail, List<Remedy> remedies) {
    add(code, subject, false, detail, remedies);
  }

  public void add(
      ProblemCode code, String subject, boolean isNote, String detail, List<Remedy> remedies) {
    add(problem(code, isNote, detail, remedies).withSubject(subject, ""));
  }

  public void add(Problem problem) {
    problems.add(problem);
  }

  /// Adds an [exemption][HealthCheckResult.Exemption].
  public void exempt(ProblemCode code, String uuid) {
    exemptions.add(new HealthCheckResult.Exemption(code, uuid));
  }

  /// Everything collected, in order.
  public HealthCheckResult result() {
    return new HealthCheckResult(inventory, problems, exemptions);
  }

  private static Problem problem(
      ProblemCode code, boolean isNote, String detail, List<Remedy> remedies) {
    return Problem.of(code, "", detail)
        .withSeverity(isNote ? Severity.INFO : code.severity())
        .withRemedies(remedies);
  }
}
