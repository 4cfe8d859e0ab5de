package io.lumeo.cli;

import picocli.CommandLine.Option;

/// The options of a command that destroys something, or asks first for another reason.
class DestroyOptions extends ChangeOptions {
  @Option(
      names = {"-y", "--yes"},
      description = "Do it without asking.")
  boolean yes;
}
