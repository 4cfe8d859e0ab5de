package io.lumeo.cli.operations;

import io.lumeo.cli.AddressOption;
import io.lumeo.cli.Output;
import io.lumeo.cli.SystemOptions;
import io.lumeo.storage.Address;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The address and the common options of a command about one snapshot.
final class SnapshotOptions {
  @Parameters(
      index = "0",
      paramLabel = "ADDRESS",
      converter = AddressOption.class,
      description =
          "[SYSTEM:][POOL/]VOLUME@SNAPSHOT, or the snapshot's name alone. SNAPSHOT may be 'latest',"
              + " 'yesterday' or a day such as 2026-12-24: the newest one up to then.")
  Address address = new Address("", "");

  @Mixin SystemOptions system = new SystemOptions();

  @Mixin Output output = new Output();

  @Option(
      names = {"-n", "--dry-run"},
      description = "Decide as for real, say what would be done, and do nothing.")
  boolean dryRun;
}
