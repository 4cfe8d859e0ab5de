package io.lumeo.cli.operations;

import io.lumeo.cli.AddressOption;
import io.lumeo.storage.Address;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The options of a command about a snapshot on a host of the configuration.
class SnapshotOptions extends HostWork {
  @Parameters(
      index = "0",
      paramLabel = "SNAPSHOT",
      converter = AddressOption.class,
      description = "[SYSTEM:][POOL/]VOLUME@SNAPSHOT, the snapshot's name alone, or its uuid.")
  Address snapshot = new Address("", "");

  /// One that asks before it destroys.
  static final class Destructive extends SnapshotOptions {
    @Option(
        names = {"-y", "--yes"},
        description = "Do it without asking.")
    boolean yes;
  }
}
