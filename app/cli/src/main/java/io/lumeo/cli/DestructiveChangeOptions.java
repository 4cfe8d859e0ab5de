package io.lumeo.cli;

import picocli.CommandLine.Option;

/// The options of a command that can lose data, and then asks first.

public class DestructiveChangeOptions extends CliChangeOptions {
  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  private boolean yes;

  /// Called by picocli.
  public DestructiveChangeOptions() {}

  @Override
  boolean isConfirmed() {
    return yes;
  }
}
