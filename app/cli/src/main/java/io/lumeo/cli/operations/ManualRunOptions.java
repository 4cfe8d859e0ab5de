package io.lumeo.cli.operations;

import io.lumeo.cli.HostOptions;
import picocli.CommandLine.Option;

/// The options of a command that runs the agent's work by hand.
class ManualRunOptions extends HostOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Show the changes without applying them.")
  boolean dryRun;

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
