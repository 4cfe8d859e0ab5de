package io.lumeo.cli;

import picocli.CommandLine.Mixin;

/// The options of a command that prints something of a pool.
class ReadOptions extends PoolLocation {
  @Mixin Output output = new Output();
}
