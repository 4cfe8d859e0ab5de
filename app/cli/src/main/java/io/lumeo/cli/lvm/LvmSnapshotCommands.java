package io.lumeo.cli.lvm;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.service.SizeChange;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo lvm snapshot`: manages classic (non-thin) snapshots.
@Command(
    name = "snapshot",
    description = "Manage classic (non-thin) snapshots.",
    synopsisSubcommandLabel = "COMMAND")
final class LvmSnapshotCommands {
  private final LvmCliSession session;

  LvmSnapshotCommands(LvmCliSession session) {
    this.session = session;
  }

  @Command(name = "extend", description = "Extend the copy-on-write store of a classic snapshot.")
  int extend(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "SNAPSHOT", description = "The snapshot: GROUP/NAME.")
          StorageAddress snapshot,
      @Parameters(paramLabel = "SIZE", description = "New size, or +SIZE to add.") SizeChange size)
      throws IOException {
    return session.run(
        options,
        snapshot,
        SnapshotService::new,
        (snapshots, at) -> snapshots.extendStore(at, size));
  }
}
