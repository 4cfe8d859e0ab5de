package io.lumeo.cli.replica;

import io.lumeo.cli.CliConfigurationOptions;
import picocli.CommandLine.Option;

/// The options of the commands that edit the configuration of replicas.
class ReplicaEditOptions extends CliConfigurationOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Show the changes without applying them.")
  private boolean dryRun;

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
