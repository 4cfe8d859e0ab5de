package io.lumeo.cli.operations;

import io.lumeo.cli.CliConfigurationOptions;
import picocli.CommandLine.Option;

/// The options of a command that edits the configuration.
class ConfigEditOptions extends CliConfigurationOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Show the changes without applying them.")
  boolean dryRun;

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "Reason to record in the history.",
      defaultValue = "")
  String reason = "";

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
