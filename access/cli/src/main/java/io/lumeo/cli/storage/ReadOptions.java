package io.lumeo.cli.storage;

import io.lumeo.cli.Output;
import io.lumeo.cli.SystemOptions;
import picocli.CommandLine.Mixin;

/// The options of every storage command: which system, and how to print.

public class ReadOptions {
  @Mixin SystemOptions system = new SystemOptions();

  final Output output = system.output();

  /// Made by picocli, which then fills it.
  public ReadOptions() {}
}
