package io.lumeo.cli.operations;

import io.lumeo.cli.CliHostOptions;
import picocli.CommandLine.Option;

/// The options of a command that runs the agent's work by hand.
class ManualJobOptions extends CliHostOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Show the changes without applying them.")
  boolean dryRun;

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
