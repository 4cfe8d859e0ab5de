package io.lumeo.cli;

import picocli.CommandLine.Option;

/// The options of a command that can lose data, and then asks first.

public class DestroyOptions extends ChangeOptions {
  @Option(
      names = {"-y", "--yes"},
      description = "Do it without asking.")
  private boolean yes;

  /// Made by picocli, which then fills it.
  public DestroyOptions() {}

  @Override
  boolean isConfirmed() {
    return yes;
  }
}
