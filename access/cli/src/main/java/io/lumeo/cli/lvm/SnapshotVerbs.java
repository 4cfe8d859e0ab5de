package io.lumeo.cli.lvm;

import io.lumeo.cli.SizeChange;
import io.lumeo.cli.storage.ChangeOptions;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo lvm snapshot …`
@Command(
    name = "snapshot",
    description = "Extend the store of a classic snapshot.",
    synopsisSubcommandLabel = "COMMAND")
final class SnapshotVerbs {
  private final StorageSession session;

  SnapshotVerbs(StorageSession session) {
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
    return session.change(
        options,
        snapshot,
        found -> {
          var volume = found.snapshot(snapshot.path());
          return new Change.ExtendSnapshotStore(volume.uuid(), size.applyTo(storeBytes(volume)));
        });
  }

  private static long storeBytes(Volume snapshot) {
    @Nullable Usage store = snapshot.data();
    return store == null ? snapshot.sizeBytes() : store.sizeBytes();
  }
}
