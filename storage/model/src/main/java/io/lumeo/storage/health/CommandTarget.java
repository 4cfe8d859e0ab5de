package io.lumeo.storage.health;

import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.List;

/// What a command line needs to reach one system from any directory. A driver writes its commands
/// without knowing that.
///
/// @param options by which a command of Lumeo's finds the system
/// @param shell how any other program is run on the system's host
public record CommandTarget(List<String> options, HostShell shell) {

  public CommandTarget {
    options = List.copyOf(options);
  }

  /// A copy of the remedy whose command reaches this system.
  public Remedy applyTo(Remedy remedy) {
    return remedy.action() == RemedyAction.RUN_PROGRAM
        ? remedy.mapArguments(shell::line)
        : remedy.withOptions(options);
  }

  /// The [message][Health#message] of a health, with commands that reach this system.
  public String reasonOf(Health health) {
    return Remedy.appendTo(health.reason(), health.remedies().stream().map(this::applyTo).toList());
  }
}
