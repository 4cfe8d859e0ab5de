package io.lumeo.cli.operations;

import io.lumeo.cli.ConfigurationOptions;
import picocli.CommandLine.Option;

/// The options of a command that edits the configuration.
class EditOptions extends ConfigurationOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Say what would be done, and do nothing.")
  boolean dryRun;

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "Why, for the history.",
      defaultValue = "")
  String reason = "";

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
