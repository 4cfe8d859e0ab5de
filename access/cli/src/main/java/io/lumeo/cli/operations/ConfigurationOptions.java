package io.lumeo.cli.operations;

import io.lumeo.cli.Output;
import picocli.CommandLine.Mixin;

/// The options of a command about operations: by which configuration, and how to print.
class ConfigurationOptions {
  @Mixin ConfigurationChoice choice = new ConfigurationChoice();

  @Mixin Output output = new Output();
}
