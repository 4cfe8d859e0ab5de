package io.lumeo.storage.health;

import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.List;

/// The options and shell that direct a remedy's command at one system, from any working directory.
/// Drivers create remedies without this information.
///
/// @param options the options that select the system in a Lumeo command
/// @param shell runs other programs on the system's host
public record RemedyCommandTarget(List<String> options, HostShell shell) {

  public RemedyCommandTarget {
    options = List.copyOf(options);
  }

  /// A copy of the remedy whose command reaches this system.
  public Remedy applyTo(Remedy remedy) {
    if (remedy.action() == RemedyAction.ISSUE_CREDENTIALS) {
      return remedy; // it runs on a master, and selects no system
    }
    return remedy.action() == RemedyAction.RUN_PROGRAM
        ? remedy.mapArguments(shell::wrap)
        : remedy.withOptions(options);
  }

  /// The [health message][HealthStatus#message], with commands that target this system.
  public String reasonOf(HealthStatus health) {
    return Remedy.appendTo(health.reason(), health.remedies().stream().map(this::applyTo).toList());
  }
}
