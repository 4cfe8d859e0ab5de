package io.lumeo.cli.operations;

import io.lumeo.cli.Output;
import picocli.CommandLine.Mixin;

/// The configuration and output options of an operations command.
class ConfigurationOptions {
  @Mixin ConfigurationChoice choice = new ConfigurationChoice();

  @Mixin Output output = new Output();
}
