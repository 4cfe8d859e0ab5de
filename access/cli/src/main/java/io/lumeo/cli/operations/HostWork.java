package io.lumeo.cli.operations;

import picocli.CommandLine.Option;

/// The options of a command that runs the agent's work by hand.
class HostWork extends HostChoice {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Decide as for real, say what would be done, and do nothing.")
  boolean dryRun;
}
