package io.lumeo.cli.lvm;

import io.lumeo.cli.ChangeOptions;
import io.lumeo.service.SizeChange;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo lvm snapshot …`
@Command(
    name = "snapshot",
    description = "Extend the store of a classic snapshot.",
    synopsisSubcommandLabel = "COMMAND")
final class SnapshotVerbs {
  private final LvmSession session;

  SnapshotVerbs(LvmSession session) {
    this.session = session;
  }

  @Command(
      name = "extend",
      description = "Makes the store of a classic snapshot larger, before it is full.")
  int extend(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "SNAPSHOT", description = "The snapshot: GROUP/NAME.")
          Address snapshot,
      @Parameters(
              paramLabel = "SIZE",
              description = "The store's new size, or with a plus how much is added.")
          SizeChange size)
      throws StorageFailure, IOException {
    return session.run(
        options,
        snapshot,
        SnapshotService::new,
        (snapshots, at) -> snapshots.extendStore(at, size));
  }
}
