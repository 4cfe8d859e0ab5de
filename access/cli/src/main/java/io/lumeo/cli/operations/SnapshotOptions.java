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

  /// Takes the SYSTEM of the address as if it stood behind `--dir` or `--host`.
  void takeSystem() {
    var folder = Address.folderOf(snapshot.system());
    if (folder.isPresent()) {
      choice.directory = folder.get();
      host = null;
    } else if (!snapshot.system().isEmpty()) {
      host = snapshot.system();
    }
  }

  /// One that asks before it destroys.
  static final class Destructive extends SnapshotOptions {
    @Option(
        names = {"-y", "--yes"},
        description = "Do it without asking.")
    boolean yes;
  }
}
